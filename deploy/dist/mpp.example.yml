# A first mpp.yml for two sites and a witness: copy it to /etc/mpp/mpp.yml and change names and addresses. It is the
# same on every host but for the line `site:`. What is wrong with it: mpp node --config /etc/mpp/mpp.yml --check
# From servers that run already, `mpp init --from HOST:3306` writes a better one. Every key: docs/configuration.md.
deployment: shop
site: site1

# Made by `mpp certs` (docs/operate.md). Over a private network or a tunnel `insecure: true` does without.
tls: {certificate: "tls/{site}.crt", key: "tls/{site}.key", authority: tls/authority.crt}

# Where MPP runs: on the hosts of the servers, or beside them. The witness has no server.
sites:
  - {name: site1, address: 10.1.0.10, priority: 100}
  - {name: site2, address: 10.2.0.10, priority: 50}
  - {name: witness, address: 10.3.0.10, witness: true}

services:
  - name: db.example.com # what applications connect to
    rpo: zero # a failover loses no acknowledged write; or: availability
    mysql: {user: mpp, password-file: secrets/mpp}
    replication-account: {user: repl, password-file: secrets/repl} # with it MPP says who follows whom
    sites:
      - {site: site1, addresses: [10.1.0.1], pool: "name:site1;primary:10.1.0.1:3306"}
      - {site: site2, addresses: [10.2.0.1], pool: "name:site2;primary:10.2.0.1:3306"}

# Something far away that always answers: a site that reaches neither it nor the others is cut off itself.
checkpoints:
  - {site: site1, probes: ["external:dns:192.0.2.53:default"]}
  - {site: site2, probes: ["external:dns:192.0.2.53:default"]}

# The zone is delegated to both sites. Without this section MPP answers no DNS.
dns:
  zone: db.example.com
  name-servers: [{name: ns1.db.example.com, address: 10.1.0.10}, {name: ns2.db.example.com, address: 10.2.0.10}]
