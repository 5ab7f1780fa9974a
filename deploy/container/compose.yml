# Two sites with one MariaDB server each and a witness, on one host. See
# docs/concepts/deployments.md#topologies.
#   docker compose -f deploy/container/compose.yml up --detach
x-database: &database
  image: ${MARIADB_IMAGE:-mariadb:11.4}
  environment:
    MARIADB_ROOT_PASSWORD: ${DB_ROOT_PASSWORD:-root-of-the-demo}
  healthcheck:
    test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
    interval: 2s
    timeout: 5s
    retries: 60

x-node: &node
  image: ${MPP_IMAGE:-mpp}
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  # Lets the unprivileged node answer DNS queries on port 53. Docker allows that by default, but Podman does not.
  sysctls: {net.ipv4.ip_unprivileged_port_start: "53"}
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 30s
  environment: &passwords
    MPP_PASSWORD: ${MPP_PASSWORD:-mpp-of-the-demo}
    REPL_PASSWORD: ${REPL_PASSWORD:-repl-of-the-demo}
  depends_on:
    prepare: {condition: service_completed_successfully}

services:
  db1:
    <<: *database
    command: --server-id=1
    networks: {all: {ipv4_address: 172.30.57.11}}
    volumes: ["db1:/var/lib/mysql", "./mariadb.cnf:/etc/mysql/conf.d/mpp.cnf:ro"]

  db2:
    <<: *database
    command: --server-id=2
    networks: {all: {ipv4_address: 172.30.57.21}}
    volumes: ["db2:/var/lib/mysql", "./mariadb.cnf:/etc/mysql/conf.d/mpp.cnf:ro"]

  # Creates MPP's accounts and stored procedures on both servers, then exits. Safe to repeat.
  prepare:
    image: ${MPP_IMAGE:-mpp}
    command: mysql prepare --all --config /etc/mpp/mpp.yml --admin root --admin-password-env DB_ROOT_PASSWORD
    environment:
      <<: *passwords
      DB_ROOT_PASSWORD: ${DB_ROOT_PASSWORD:-root-of-the-demo}
    depends_on:
      db1: {condition: service_healthy}
      db2: {condition: service_healthy}
    networks: [all]
    volumes: ["./mpp.yml:/etc/mpp/mpp.yml:ro"]

  # --bootstrap creates the lease store on all three nodes if it does not exist. In production, pass
  # it only on the first start.
  site1:
    <<: *node
    command: node --config /etc/mpp/mpp.yml --site site1 --bootstrap
    networks: {all: {ipv4_address: 172.30.57.10}}
    volumes: ["./mpp.yml:/etc/mpp/mpp.yml:ro", "site1:/var/lib/mpp"]

  site2:
    <<: *node
    command: node --config /etc/mpp/mpp.yml --site site2 --bootstrap
    networks: {all: {ipv4_address: 172.30.57.20}}
    volumes: ["./mpp.yml:/etc/mpp/mpp.yml:ro", "site2:/var/lib/mpp"]

  witness:
    <<: *node
    command: node --config /etc/mpp/mpp.yml --site witness --bootstrap
    networks: {all: {ipv4_address: 172.30.57.30}}
    volumes: ["./mpp.yml:/etc/mpp/mpp.yml:ro", "witness:/var/lib/mpp"]

networks:
  all:
    ipam: {config: [{subnet: 172.30.57.0/24}]}

volumes: {db1: {}, db2: {}, site1: {}, site2: {}, witness: {}}
