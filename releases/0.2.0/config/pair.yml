# The keys that mpp.yml cannot have, because they need pair mode or exclude tls.
deployment: test-only
site: site1
mode: pair
insecure: true
lease: {profile: fast}
sites:
  - {name: site1, address: 127.0.135.1, independent-paths: ["simple:127.0.135.21:22"]}
  - {name: site2, address: 127.0.135.2, independent-paths: ["simple:127.0.135.22:22"]}
services:
  - name: orders.example.com
    mysql: {user: mpp, password-file: secrets/password}
    sites:
      - {site: site1, addresses: servers, pool: "name:site1;primary:127.0.135.1"}
      - {site: site2, addresses: servers, pool: "name:site2;primary:127.0.135.2"}
