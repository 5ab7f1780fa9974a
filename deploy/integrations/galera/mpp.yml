# A Galera cluster with two members at each of two sites. A third site runs garbd and an MPP witness.
# See docs/how-to/galera.md. mpp init writes such a file, with its certificates, for a running cluster.
deployment: galera
tls: {certificate: "tls/{site}.crt", key: "tls/{site}.key", ca: tls/ca.crt}

sites:
  - {name: site1, address: 10.1.0.1, priority: 100}
  - {name: site2, address: 10.2.0.1, priority: 50}
  - {name: witness, address: 10.3.0.1, witness: true}

services:
  - name: db.example.com
    logic: cluster
    active: 1..1 # the number of members that receive writes, counted across all sites
    mysql: {user: mpp, password-file: secrets/mpp}
    sites:
      - site: site1
        addresses: servers
        pool: {name: site1, primary: "10.1.0.1:3306", secondary: ["10.1.0.2:3306"]}
      - site: site2
        addresses: servers
        pool: {name: site2, primary: "10.2.0.1:3306", secondary: ["10.2.0.2:3306"]}

dns:
  zone: db.example.com
  name-servers:
    - {name: ns1.db.example.com, address: 10.1.0.1}
    - {name: ns2.db.example.com, address: 10.2.0.1}
