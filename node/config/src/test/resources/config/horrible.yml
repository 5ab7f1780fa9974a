deployment: Demo Deployment
site: sitel
insecure: yep
sites:
  - {name: site1, address: 127.0.1.1, priority: high}
  - {name: site2, address: 127.0.1.1, witnes: true}
  - {name: site2, address: 10.0.2.300}
  - {name: witness, address: 192.0.2.7, witness: true}
ports: {exchange: 7400, lease-store: 7400, http: 74800}
lease: {duration: 3s, renew: 1s, fence-budget: 1500ms, drift: 2}
election: {min: 3s, max: 2s}
dead-man: {timeout: 2}
services:
  - name: db.example.com
    poll: {interval: 1s, retry-interval: 2s, timout: 100ms}
    recovery: automatic
    recovery: manual
    fail-at: OK
    hold-down: 1 moment
    mysql: {user: mpp, password: hunter2}
    sites:
      - {site: site1, addresses: [db1.example.com], pool: "name:p1;primary:127.0.1.1:7401;secondary:2001:db8::1"}
      - {site: witness, addresses: [127.0.3.1], pool: "name:p2;secondary:127.0.3.1"}
      - {site: site9, addresses: [127.0.3.1], pool: {name: p3, primary: 127.0.1.5, slave: 127.0.1.6}}
  - name: mysql.elsewhere.test
    rpo: none
    mysql: {user: mpp}
    sites:
checkpoints:
  - {site: site1, probes: ["extern:http:127.0.9.1:80", "external:smtp:127.0.9.1:25", "edge:http:127.0.9.1:webb", "external:http"]}
  - {site: site3, interval: often, probes: {a: b}}
profiles:
  web: {port: 8080, path: ok, expect: 20}
dns: {zone: example.com, ttl: 1500ms, name-servers: [], stale: server-fail}
alerts: {mail: ops@example.com}
