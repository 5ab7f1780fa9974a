# A minimal configuration with only the required keys.
deployment: shop
site: ${site}
data-dir: data
sites:
  - {name: site1, address: ${site1}, priority: ${priority1}}
  - {name: site2, address: ${site2}, priority: ${priority2}}
  - {name: witness, address: ${witness}, witness: true}
ports: {exchange: 7400, lease-store: 7401, operator: 7402, http: 7480, dns: ${dns.port}}
lease: {profile: ${profile}}
services:
  - name: db.example.com
${more}
    mysql: {user: mpp, password-file: ../secrets/mpp, known-servers: ../known-servers}
    sites:
      - {site: site1, addresses: servers, pool: {name: shop1, ${pool1}}}
${second}
dns:
  zone: example.com
  name-servers:
    - {name: ns1.example.com, address: ${site1}}
    - {name: ns2.example.com, address: ${site2}}
