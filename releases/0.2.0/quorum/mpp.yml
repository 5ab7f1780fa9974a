# The deployment whose data directories are in data/SITE. No database server runs at these addresses.
deployment: test-only
sites:
  - {name: site1, address: 127.0.135.1}
  - {name: site2, address: 127.0.135.2}
  - {name: witness, address: 127.0.135.3, witness: true}
ports: {exchange: 19400, lease-store: 19401, operator: 19402, instance: 19403, http: 19480, dns: 19453}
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
dns:
  zone: example.com
  name-servers: [{name: ns1.example.com, address: 127.0.135.1}, {name: ns2.example.com, address: 127.0.135.2}]
