# Configuration for the demo and the lab. Only `site` differs between nodes.
deployment: ${deployment}
site: ${site}
data-dir: data
insecure: ${insecure}
sites:
${sites}
ports: {exchange: ${exchange}, lease-store: ${raft}, operator: ${operator}, http: ${http}, dns: ${dns}}
lease: {profile: ${profile}}
services:
${services}${extra}
checkpoints:${checkpoints}
dns:
  zone: ${zone}
  ttl: ${ttl}s
  stale: ${stale}
  name-servers:
${name.servers}
