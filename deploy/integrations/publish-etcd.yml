# Add this to mpp.yml on every node, then run `mpp reload --all`. See docs/how-to/key-value-stores.md#etcd.
publish:
  - name: etcd
    kind: etcd
    service: db.example.com
    address: [10.1.0.30:2379, 10.2.0.30:2379, 10.3.0.30:2379]
    user: mpp
    password-file: secrets/etcd
    tls: {ca: tls/etcd-ca.pem}
    # The default is mysql/master/SERVICE.
    key: mysql/master/orders
