# Preview with `mkdocs serve`; check with `mkdocs build --strict`. Needs mkdocs-material and mkdocs-redirects.
site_name: MPP
site_description: Multi-site high availability for MySQL and MariaDB

theme:
  name: material
  font: false
  icon:
    logo: material/database-sync
  features:
    - navigation.tabs
    - navigation.indexes
    - navigation.top
    - search.highlight

markdown_extensions:
  - tables
  - toc:
      permalink: true
      toc_depth: 3
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

plugins:
  - search
  # Former pages, whose paths earlier releases print. scripts/release.sh packages a pointer for each.
  - redirects:
      redirect_maps:
        concepts/address-probes.md: concepts/isolation.md#address-probes
        concepts/checkpoints.md: concepts/isolation.md#checkpoints
        concepts/dns.md: concepts/routing.md
        concepts/failsafe.md: concepts/lease-and-fencing.md#failsafe-mode
        concepts/fencing.md: concepts/lease-and-fencing.md#fencing
        concepts/glossary.md: reference/glossary.md
        concepts/lease-and-quorum.md: concepts/lease-and-fencing.md#lease-and-quorum
        concepts/publishers.md: concepts/routing.md#publishers
        concepts/sites-and-pools.md: concepts/deployments.md
        concepts/topologies.md: concepts/deployments.md#topologies
        concepts/traffic-drain.md: concepts/failover.md#traffic-drain
        how-to/add-server.md: how-to/servers.md#add-a-database-server
        how-to/add-site.md: how-to/nodes-and-sites.md#add-a-site-or-witness
        how-to/automatic-rejoin.md: how-to/rejoin-server.md#automatic-rejoin
        how-to/certificates.md: how-to/certificates-and-passwords.md#set-up-tls-certificates
        how-to/database-certificates.md: how-to/certificates-and-passwords.md#trust-database-server-certificates
        how-to/delegate-dns.md: how-to/dns.md#delegate-a-zone
        how-to/dns-resolvers.md: how-to/dns.md#configure-resolvers
        how-to/dns-secondaries.md: how-to/dns.md#add-secondary-name-servers
        how-to/dns-updates.md: how-to/dns.md#update-a-record-on-an-existing-name-server
        how-to/dnssec.md: how-to/dns.md#sign-the-zone-with-dnssec
        how-to/external-replicas.md: how-to/configure-replication.md#add-an-external-replica
        how-to/f5.md: how-to/load-balancers.md#f5-big-ip
        how-to/failover-drill.md: how-to/switchover.md#run-a-failover-drill
        how-to/independent-paths.md: how-to/nodes-and-sites.md#configure-independent-paths
        how-to/java-client.md: how-to/java.md#use-the-client-library
        how-to/java-srv.md: how-to/java.md#use-the-srv-record
        how-to/logging.md: how-to/monitoring.md#configure-logging
        how-to/lvs.md: how-to/load-balancers.md#lvs
        how-to/managed-replication.md: how-to/configure-replication.md#enable-managed-replication
        how-to/migrate-from-maxscale.md: how-to/migrate.md#migrate-from-maxscale
        how-to/migrate-from-mha.md: how-to/migrate.md#migrate-from-mha
        how-to/migrate-from-mmm.md: how-to/migrate.md#migrate-from-mmm
        how-to/migrate-from-orchestrator.md: how-to/migrate.md#migrate-from-orchestrator
        how-to/notifications.md: how-to/monitoring.md#send-notifications
        how-to/patch-host.md: how-to/maintenance.md#patch-or-reboot-a-database-host
        how-to/remove-server.md: how-to/servers.md#remove-a-database-server
        how-to/remove-site.md: how-to/nodes-and-sites.md#remove-a-site-or-witness
        how-to/replace-node.md: how-to/nodes-and-sites.md#replace-a-node
        how-to/replace-smart-dns.md: how-to/migrate.md#replace-a-smart-dns-service
        how-to/restart-node.md: how-to/nodes-and-sites.md#restart-a-node
        how-to/rotate-passwords.md: how-to/certificates-and-passwords.md#rotate-database-passwords
        how-to/standby-instance.md: how-to/nodes-and-sites.md#add-a-standby-instance
        how-to/strict-mode.md: how-to/configure-replication.md#enable-strict-mode
        how-to/test-applications.md: how-to/java.md#test-an-application-against-failovers
        how-to/untested-versions.md: how-to/upgrade.md#test-and-accept-a-newer-server-version
        how-to/upgrade-database.md: how-to/upgrade.md#upgrade-the-database-servers
        how-to/virtual-ip.md: how-to/load-balancers.md#virtual-ip-address

# The pages for contributors, such as architecture.md, are left out. index.md links to them.
nav:
  - Home: index.md
  - Getting started:
      - getting-started/demo.md
      - getting-started/install.md
      - getting-started/production-checklist.md
      - faq.md
  - Concepts:
      - concepts/deployments.md
      - concepts/lease-and-fencing.md
      - concepts/failover.md
      - concepts/replication.md
      - concepts/isolation.md
      - concepts/routing.md
      - concepts/status.md
      - concepts/guarantees.md
      - concepts/performance.md
      - concepts/security.md
  - How-to guides:
      - how-to/index.md
      - Daily operation:
          - how-to/check-status.md
          - how-to/switchover.md
          - how-to/maintenance.md
          - how-to/change-configuration.md
          - how-to/upgrade.md
          - how-to/uninstall.md
      - Applications:
          - how-to/connect-applications.md
          - how-to/router.md
          - how-to/java.md
          - how-to/other-tools.md
      - Routing:
          - how-to/dns.md
          - how-to/haproxy.md
          - how-to/proxysql.md
          - how-to/load-balancers.md
          - how-to/key-value-stores.md
          - how-to/galera.md
      - Servers and sites:
          - how-to/servers.md
          - how-to/configure-replication.md
          - how-to/outside-channels.md
          - how-to/nodes-and-sites.md
          - how-to/regions.md
      - Recovery:
          - how-to/backup-and-restore.md
          - how-to/rejoin-server.md
          - how-to/compare.md
          - how-to/keep-writing.md
      - Monitoring:
          - how-to/dashboard.md
          - how-to/monitoring.md
      - Automation:
          - how-to/ansible.md
          - how-to/containers.md
          - how-to/hooks.md
      - Security:
          - how-to/certificates-and-passwords.md
          - how-to/operator-access.md
      - how-to/migrate.md
  - Runbooks:
      - runbooks/index.md
      - Service and quorum:
          - runbooks/no-active-site.md
          - runbooks/quorum-lost.md
          - runbooks/failsafe-mode.md
          - runbooks/fence-failed.md
          - runbooks/commits.md
          - runbooks/readiness.md
          - runbooks/data-loss.md
          - runbooks/operations.md
      - Sites and MPP nodes:
          - runbooks/nodes.md
          - runbooks/site-isolated.md
          - runbooks/address-failing.md
          - runbooks/target-out-of-date.md
          - runbooks/pair-mode.md
      - Servers and replication:
          - runbooks/servers.md
          - runbooks/replication-stopped.md
          - runbooks/replication-lag.md
          - runbooks/errant-transactions.md
          - runbooks/replica-data.md
          - runbooks/galera.md
      - Recovery procedures and other symptoms:
          - runbooks/forced-takeover.md
          - runbooks/permanent-quorum-loss.md
          - runbooks/client-errors.md
          - runbooks/router.md
          - runbooks/node-warnings.md
      - runbooks/promotion-blockers.md
  - Reference:
      - reference/cli.md
      - reference/configuration.md
      - reference/router.md
      - reference/grpc-api.md
      - reference/http-api.md
      - reference/routing-api.md
      - reference/metrics.md
      - reference/events.md
      - reference/supported-versions.md
      - reference/compatibility.md
      - reference/limitations.md
      - reference/limits.md
      - reference/glossary.md
