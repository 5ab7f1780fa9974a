# Sets almost nothing, so that the hash depends on the defaults, including those derived from other keys.
deployment: test-only
site: witness
sites:
  - {name: site1, address: 127.0.135.1}
  - {name: site2, address: 127.0.135.2}
  - {name: witness, address: 127.0.135.3, witness: true}
services:
  - name: orders.example.com
    mysql: {user: mpp, password-file: secrets/password}
    sites:
      - {site: site1, addresses: servers, pool: "name:site1;primary:127.0.135.1"}
      - {site: site2, addresses: servers, pool: "name:site2;primary:127.0.135.2"}
checkpoints:
  - {site: site1, probes: ["external:http:127.0.135.9:default"]}
dns:
  zone: example.com
  name-servers: [{name: ns1.example.com, address: 127.0.135.1}, {name: ns2.example.com, address: 127.0.135.2}]
  dnssec: {keys: /etc/mpp/dnssec} # A witness does not read the keys.
publish:
  - {name: haproxy, kind: haproxy, service: orders.example.com, address: "127.0.135.9:9999"}
  - {name: redis, kind: redis, service: orders.example.com, address: "127.0.135.9:6379"}
notify:
  - {name: pager, kind: pagerduty, key-file: secrets/password}
  - {name: mail, kind: email, host: mail.example.com, from: mpp@example.com, to: [dba@example.com]}
