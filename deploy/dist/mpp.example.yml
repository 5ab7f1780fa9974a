# Example configuration for two sites and a witness. Copy it to /etc/mpp/mpp.yml and edit the names
# and addresses. Only the `site:` line differs between hosts. To validate the file, run:
#   mpp config check --config /etc/mpp/mpp.yml
# To generate a configuration from running servers instead, run `mpp init --from HOST:3306`.
# All keys are described in docs/reference/configuration.md.
deployment: shop
site: site1

# Create these files with `mpp certs` (docs/how-to/certificates-and-passwords.md#set-up-tls-certificates). On a private network or a
# tunnel, you can disable TLS with `insecure: true`.
tls: {certificate: "tls/{site}.crt", key: "tls/{site}.key", ca: tls/ca.crt}

# The MPP nodes, which run on or near the database hosts. The witness has no database server.
sites:
  - {name: site1, address: 10.1.0.10, priority: 100}
  - {name: site2, address: 10.2.0.10, priority: 50}
  - {name: witness, address: 10.3.0.10, witness: true}

services:
  - name: db.example.com # the name that applications connect to
    rpo: zero # a failover loses no acknowledged commit; alternative: availability
    mysql: {user: mpp, password-file: secrets/mpp}
    replication-account: {user: repl, password-file: secrets/repl} # lets MPP configure replication
    auto-rejoin: {user: mpp_rejoin, password-file: secrets/rejoin} # reverts unacknowledged transactions
    sites:
      - {site: site1, addresses: servers, pool: "name:site1;primary:10.1.0.1:3306"}
      - {site: site2, addresses: servers, pool: "name:site2;primary:10.2.0.1:3306"}

# A reliable external target. A site that reaches neither this checkpoint nor the other sites is
# isolated.
checkpoints:
  - {site: site1, probes: ["external:dns:192.0.2.53:default"]}
  - {site: site2, probes: ["external:dns:192.0.2.53:default"]}

# Delegate the zone to both sites. Omit this section to disable MPP's DNS server.
dns:
  zone: db.example.com
  name-servers: [{name: ns1.db.example.com, address: 10.1.0.10}, {name: ns2.db.example.com, address: 10.2.0.10}]
