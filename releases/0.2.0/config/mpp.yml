# Uses every key except those in pair.yml and dnssec.yml. Tests read this file, but never start a node with it.
deployment: test-only
site: site1
instance: first
data-dir: data/{site}
mode: quorum
read-lag-limit: 20s
dashboard: true
routing-clients: [127.0.135.0/24]
tokens: tokens
journal: {keep: 30d, size: 64MB}
tls: {certificate: "tls/{site}.crt", key: "tls/{site}.key", ca: tls/ca.crt}
denied-operators:
  - {name: former}
  - {name: ann, serial: 1a2b}
https:
  port: 8443
  certificate: tls/site1.crt
  key: tls/site1.key
  openid:
    issuer: https://login.example.com/
    client-id: mpp
    client-secret-file: secrets/password
    ca: tls/ca.crt
    name-claim: email
    role-claim: realm_access.roles
    admin: [dba]
    operator: [sre]
    viewer: [staff]
sites:
  - name: site1
    priority: 200
    region: west
    instances: [{name: first, address: 127.0.135.1}, {name: second, address: 127.0.135.11}]
  - {name: site2, address: 127.0.135.2, region: east, paths: [127.0.135.12], ports: {http: 8481}}
  - {name: witness, address: 127.0.135.3, witness: true}
ports: {exchange: 8400, lease-store: 8401, operator: 8402, instance: 8403, http: 8480, dns: 5353}
lease:
  profile: wan
  duration: 15s
  renew: 900ms
  fence-budget: 2500ms
  drift: 0.002
  stagger: 500ms
  restart-grace: 40s
election: {min: 1500ms, max: 3s}
dead-man: {timeout: 5s, period: 2s, kill-budget: 1500ms}

services:
  - name: orders.example.com
    rpo: zero
    recovery: manual
    hold-down: 90s
    logic: failover
    server-failback: auto
    site-failback: auto
    failover-budget: 20s
    switchover-pause: 5s
    switchover-drain: 4s
    failure-thresholds: 2,3,4,5
    fail-at: OK_CRITICAL
    lag-limit: 45s
    require-reachability: wan
    checkpoint-policy: classic
    semi-sync: true
    semi-sync-strict: true
    failsafe: true
    failsafe-takeover-delay: 90s
    observe: true
    replication: managed
    outside-channels: [import]
    allow-untested-series: ["99.1"]
    poll: {interval: 2s, retry-interval: 400ms, timeout: 1500ms, fast-crash-detection: false}
    address-probe: {interval: 5s, write-port: 4306, read-port: 4308}
    heartbeat: {interval: 3s, on-stall: fail}
    replication-account:
      user: repl
      password-file: secrets/password
      tls: true
      tls-ca: /etc/mysql/ca.pem
      tls-verify-identity: false
      tls-cert: /etc/mysql/client.pem
      tls-key: /etc/mysql/client.key
    readiness: {admin-accounts: [backup@localhost], ignore: [ENGINE]}
    auto-rejoin: {user: mpp_rejoin, password-file: secrets/password}
    fence:
      block-accounts: ["app@%"]
      offline-mode: true
      hooks:
        - {command: [/bin/sh, -c, "exit 0"], deadline: 20s, when: always, unreachable-is-fenced: true}
    mysql:
      user: mpp
      password-file: secrets/password
      previous-password-file: secrets/password
      schema: mpp
      tls: verify-ca
      ca: tls/ca.crt
      known-servers: known-servers
    sites:
      - site: site1
        addresses: [127.0.135.100, "2001:db8::1"]
        external-replicas: ["127.0.135.34:3306"]
        pool:
          name: site1
          primary: 127.0.135.31:3306
          secondary: [127.0.135.32]
          read-only: [127.0.135.33]
      - {site: site2, addresses: servers, pool: "name:site2;primary:127.0.135.41;secondary:127.0.135.42"}
  - name: reports.example.com
    rpo: {bounded: {seconds: 30, transactions: 1000}}
    # PATH is a variable that every test host has.
    mysql: {user: mpp, password-env: PATH, tls: disabled, server-public-key-file: server-key.pem}
    sites:
      - {site: site1, addresses: servers, pool: "name:site1;primary:127.0.135.51"}
      - {site: site2, addresses: servers, pool: "name:site2;primary:127.0.135.52"}
  - name: galera.example.com
    logic: cluster
    active: 1..2
    mysql: {user: mpp, password-command: [/bin/sh, -c, echo test-only], insecure-server-key: true}
    sites:
      - {site: site1, addresses: servers, pool: "name:site1;primary:127.0.135.61;secondary:127.0.135.62"}
      - {site: site2, addresses: servers, pool: "name:site2;primary:127.0.135.63"}

checkpoints:
  - site: site1
    interval: 3s
    concurrency: 32
    probes:
      - external:https:127.0.135.9:web
      - external:dns:127.0.135.9:resolver
      - edge:grpc:127.0.135.9:health
      - internal:mysql:127.0.135.9:database
  - {site: site2, probes: ["external:simple:127.0.135.9:22", "edge:http:127.0.135.9:default"]}
profiles:
  web: {port: 8080, path: /ok, expect: 2xx, timeout: 3s, interval: 5s, failure-thresholds: "2,4,6,8"}
  resolver: {name: www.example.com, type: AAAA, expect: NOERROR}
  health: {port: 9000, service: shop, tls: true}
  database:
    user: probe
    password-file: secrets/password
    query: SELECT 2
    certificate: "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

dns:
  zone: example.com
  ttl: 2s
  name-servers: [{name: ns1.example.com, address: 127.0.135.1}, {name: ns2.example.com, address: 127.0.135.2}]
  stale: refused
  contact: dba.example.com
  state-readers: [127.0.135.0/24]
  records: records.zone
  listen: [{site: site2, addresses: [127.0.135.12]}]
  rate-limit: 100
  rate-limit-exempt: [192.0.2.0/24]
  identify: true
  version: hidden
  read-only:
    label: read
    near: [{site: site2, networks: [198.51.100.0/24]}]
  secondaries:
    expire: 60s
    serial-offset: 5
    transfers: 4
    servers:
      - {networks: [127.0.135.9/32], notify: ["127.0.135.9:53"], key-file: secrets/tsig}
  push:
    - server: 127.0.135.9:53
      zone: example.org
      service: orders.example.com
      name: db.example.org
      ttl: 5s
      withdraw: true
      key-file: secrets/tsig

publish:
  - name: haproxy
    kind: haproxy
    service: orders.example.com
    sites: [site1]
    socket: haproxy.sock
    drain: false
    backend: writers
    frontend: clients
  - name: proxysql
    kind: proxysql
    service: orders.example.com
    address: 127.0.135.9:6032
    user: admin
    password-file: secrets/password
    writer-hostgroup: 10
    reader-hostgroup: 20
  - name: consul
    kind: consul
    service: orders.example.com
    address: ["127.0.135.8:8501", "127.0.135.9:8501"]
    route-to: addresses
    deadline: 3s
    token-file: secrets/password
    key: databases/orders
    datacenter: west
    tls: {ca: tls/ca.crt, certificate: tls/site1.crt, key: tls/site1.key}
  - {name: etcd, kind: etcd, service: orders.example.com, address: "127.0.135.9:2379", tls: {}}
  - {name: redis, kind: redis, service: orders.example.com, address: "127.0.135.9:6379", channel: moves, database: 2}

notify:
  - {name: script, kind: command, command: [/bin/sh, -c, "exit 0"], events: [failover, down], deadline: 8s}
  - name: webhook
    kind: webhook
    services: [orders.example.com]
    url: https://hooks.example.com/mpp
    key-file: secrets/password
    ca: tls/ca.crt
  - {name: slack, kind: slack, url-file: secrets/url}
  - {name: teams, kind: teams, url-file: secrets/url}
  - {name: pager, kind: pagerduty, url: "https://events.example.com/v2/enqueue", key-file: secrets/password}
  - name: mail
    kind: email
    encryption: tls
    host: mail.example.com
    port: 2465
    from: mpp@example.com
    to: [dba@example.com]
    user: mpp
    password-file: secrets/password

hooks:
  - {when: before-switchover, command: [/bin/sh, -c, "exit 0"], deadline: 5s, services: [orders.example.com]}
  - {when: archive-binary-logs, command: [/bin/sh, -c, "exit 0"]}
