# Preview with `mkdocs serve`; check with `mkdocs build --strict`. Needs the package mkdocs-material.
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

nav:
  - Home: index.md
  - Getting started:
      - getting-started/demo.md
      - getting-started/install.md
      - getting-started/production-checklist.md
      - faq.md
  - Concepts:
      - concepts/sites-and-pools.md
      - concepts/topologies.md
      - concepts/checkpoints.md
      - concepts/address-probes.md
      - concepts/lease-and-quorum.md
      - concepts/fencing.md
      - concepts/failsafe.md
      - concepts/replication.md
      - concepts/status.md
      - concepts/dns.md
      - concepts/publishers.md
      - concepts/failover.md
      - concepts/traffic-drain.md
      - concepts/guarantees.md
      - concepts/performance.md
      - concepts/security.md
      - concepts/glossary.md
  - How-to guides:
      - how-to/index.md
      - Daily operation:
          - how-to/check-status.md
          - how-to/switchover.md
          - how-to/maintenance.md
          - how-to/restart-node.md
          - how-to/change-configuration.md
          - how-to/failover-drill.md
          - how-to/upgrade.md
          - how-to/upgrade-database.md
          - how-to/untested-versions.md
          - how-to/uninstall.md
      - Applications and load balancers:
          - how-to/connect-applications.md
          - how-to/java-client.md
          - how-to/java-srv.md
          - how-to/test-applications.md
          - how-to/other-tools.md
          - how-to/haproxy.md
          - how-to/galera.md
          - how-to/lvs.md
          - how-to/virtual-ip.md
          - how-to/proxysql.md
          - how-to/key-value-stores.md
          - how-to/f5.md
      - DNS:
          - how-to/delegate-dns.md
          - how-to/dns-resolvers.md
          - how-to/dns-updates.md
          - how-to/dns-secondaries.md
          - how-to/dnssec.md
      - Servers and sites:
          - how-to/add-server.md
          - how-to/remove-server.md
          - how-to/external-replicas.md
          - how-to/outside-channels.md
          - how-to/managed-replication.md
          - how-to/add-site.md
          - how-to/remove-site.md
          - how-to/replace-node.md
          - how-to/regions.md
          - how-to/standby-instance.md
          - how-to/independent-paths.md
          - how-to/keep-writing.md
          - how-to/containers.md
      - Data protection:
          - how-to/backup-and-restore.md
          - how-to/rejoin-server.md
          - how-to/automatic-rejoin.md
          - how-to/strict-mode.md
          - how-to/patch-host.md
      - Monitoring and automation:
          - how-to/ansible.md
          - how-to/dashboard.md
          - how-to/monitoring.md
          - how-to/notifications.md
          - how-to/logging.md
          - how-to/hooks.md
      - Security:
          - how-to/certificates.md
          - how-to/database-certificates.md
          - how-to/operator-access.md
          - how-to/rotate-passwords.md
      - Migration:
          - how-to/migrate-from-orchestrator.md
          - how-to/migrate-from-mha.md
          - how-to/migrate-from-mmm.md
          - how-to/migrate-from-maxscale.md
          - how-to/replace-smart-dns.md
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
          - runbooks/node-warnings.md
      - runbooks/promotion-blockers.md
  - Reference:
      - reference/cli.md
      - reference/configuration.md
      - reference/grpc-api.md
      - reference/http-api.md
      - reference/routing-api.md
      - reference/metrics.md
      - reference/events.md
      - reference/supported-versions.md
      - reference/compatibility.md
      - reference/limitations.md
      - reference/limits.md
  - Internals:
      - architecture.md
      - safety.md
      - testing.md
      - dependencies.md
      - releasing.md
