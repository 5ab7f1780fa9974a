# The deployment whose data directories are in data/SITE. No database server runs at these addresses.
deployment: test-only
mode: pair
sites:
  - {name: site1, address: 127.0.135.1}
  - {name: site2, address: 127.0.135.2}
ports: {exchange: 19410, lease-store: 19411, operator: 19412, instance: 19413, http: 19490}
services:
  - name: orders.example.com
    mysql: {user: mpp, password-file: secrets/password}
    replication-account: {user: repl, password-file: secrets/password}
    sites:
      - site: site1
        addresses: servers
        pool: {name: site1, primary: "127.0.135.1:19306", secondary: ["127.0.135.1:19307"]}
        external-replicas: ["127.0.135.1:19309"]
      - {site: site2, addresses: servers, pool: {name: site2, primary: "127.0.135.2:19306"}}
