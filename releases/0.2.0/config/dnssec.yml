# Opens the frozen DNSSEC key. This file has no recorded hash, because the hash covers the keys' absolute path.
deployment: test-only
site: site1
sites:
  - {name: site1, address: 127.0.135.1}
services:
  - name: orders.example.com
    mysql: {user: mpp, password-file: secrets/password}
    sites:
      - {site: site1, addresses: servers, pool: "name:site1;primary:127.0.135.1"}
dns:
  zone: example.com
  name-servers: [{name: ns1.example.com, address: 127.0.135.1}]
  dnssec: {keys: dnssec, validity: 14d}
