# Add this to mpp.yml on every node, generate and run proxysql.sql, and then run `mpp reload --all`.
# See docs/how-to/proxysql.md.
publish:
  - name: proxysql1
    kind: proxysql
    service: db.example.com
    address: 10.1.0.20:6032
    writer-hostgroup: 3306
    reader-hostgroup: 3307
    user: mpp
    password-file: secrets/proxysql
    tls: {ca: tls/proxysql-ca.pem}
