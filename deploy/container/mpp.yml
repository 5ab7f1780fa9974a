# Configuration shared by the three nodes in compose.yml. --site identifies each node.
deployment: compose
site: site1 # overridden by --site
data-dir: /var/lib/mpp
insecure: true # single host only; between hosts, use tls (docs/how-to/certificates-and-passwords.md#set-up-tls-certificates)
sites:
  - {name: site1, address: 172.30.57.10, priority: 100}
  - {name: site2, address: 172.30.57.20}
  - {name: witness, address: 172.30.57.30, witness: true}
services:
  - name: db.example.com
    rpo: zero
    hold-down: 10s
    mysql: {user: mpp, password-env: MPP_PASSWORD, known-servers: /var/lib/mpp/known-servers}
    replication: managed
    replication-account: {user: repl, password-env: REPL_PASSWORD, tls: false}
    sites:
      - {site: site1, addresses: [172.30.57.11], pool: "name:site1;primary:172.30.57.11:3306"}
      - {site: site2, addresses: [172.30.57.21], pool: "name:site2;primary:172.30.57.21:3306"}
dns:
  zone: example.com
  name-servers: [{name: ns1.example.com, address: 172.30.57.10}, {name: ns2.example.com, address: 172.30.57.20}]
