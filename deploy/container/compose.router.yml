# Adds an application with the router as its sidecar to compose.yml. See docs/how-to/containers.md.
#   docker compose -f deploy/container/compose.yml -f deploy/container/compose.router.yml up --detach
services:
  router:
    image: ${MPP_IMAGE:-mpp}
    command:
      - router
      - --service=db.example.com
      - --nodes=172.30.57.10,172.30.57.20,172.30.57.30
      - --allow=172.30.57.11:3306,172.30.57.21:3306
      - --data-dir=/var/lib/mpp
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    networks: {all: {ipv4_address: 172.30.57.40}}
    volumes: ["router:/var/lib/mpp"]

  # Shares the router's network namespace, and so its 127.0.0.1. A real application uses an account of its own.
  application:
    image: ${MARIADB_IMAGE:-mariadb:11.4}
    network_mode: service:router
    environment:
      MYSQL_PWD: ${DB_ROOT_PASSWORD:-root-of-the-demo}
    entrypoint: [sh, -c]
    command:
      - while sleep 1; do mariadb --skip-ssl -h 127.0.0.1 -u root -BN -e "SELECT 'served by', @@server_id"; done
    stop_signal: SIGKILL

volumes: {router: {}}
