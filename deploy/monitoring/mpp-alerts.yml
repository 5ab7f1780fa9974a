# Prometheus alert rules for MPP. See docs/how-to/monitoring.md.
# Use one scrape job per deployment, named "mpp" or "mpp-NAME".
# Runbook links point to the installed documentation, or to the URL in the external label mpp_docs.
groups:
  - name: mpp-services
    interval: 15s
    rules:
      # An isolated node reports DOWN even if the service works, so all nodes must agree.
      - alert: MppServiceDown
        expr: min by (job, service) (mpp_service_status % 3) == 2
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.service }} does not accept writes. Run mpp status for the cause.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/no-active-site.md'

      - alert: MppSplitBrain
        expr: max by (job, service) (mpp_service_split_brain) == 1
        labels:
          severity: critical
        annotations:
          summary: 'Two servers of {{ $labels.service }} were writable, and their data must be reconciled.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/pair-mode.md#split-brain'

      # A node that sees a second copy knows more than a node that cannot reach it.
      - alert: MppSingleCopy
        expr: min by (job, service) (mpp_service_single_copy) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.service }} has only one copy and needs an operator. Run mpp status for the remedy.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/readiness.md#single-copy'

      - alert: MppFailsafeMode
        expr: count by (job, service) (mpp_service_failsafe == 2) > 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.service }} is running in failsafe mode. Writes stop if its in-sync replica fails.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/failsafe-mode.md'

      # Such nodes do not report DOWN, so MppServiceDown cannot fire.
      - alert: MppServiceStatusUnknown
        expr: min by (job, service) (mpp_service_failsafe) == 3
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'No MPP node can tell whether {{ $labels.service }} accepts writes.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/failsafe-mode.md'

      - alert: MppNoFailoverTarget
        expr: |
          max by (job, service) (mpp_service_without_standby) == 1
          unless on (job, service) mpp_service_observed == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.service }} cannot fail over. Run mpp ready for the cause.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/readiness.md#no-failover-target'

      # Covers every fault that has no alert of its own. The modulo counts OBSERVING (3) as no fault.
      - alert: MppServiceDegraded
        expr: |
          max by (job, service) (mpp_service_status % 3) > 0
          unless min by (job, service) (mpp_service_status % 3) == 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.service }} is degraded. Run mpp status, which names the runbook.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/index.md'

      - alert: MppServicePaused
        expr: max by (job, service) (mpp_service_paused) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'Automatic failover of {{ $labels.service }} has been paused for over an hour.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/operations.md#service-paused'

      - alert: MppStandbyNotReady
        expr: |
          max by (job, service) (mpp_readiness_blockers) > 0
          or max by (job, service) (mpp_standby_differences) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'A standby of {{ $labels.service }} fails a readiness check. Run mpp ready.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/readiness.md#readiness-check-failed'

      - alert: MppSiteAddressFailing
        expr: max by (job, service, site) (mpp_site_address_failing) == 1
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.site }} has a failing service address for {{ $labels.service }}.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/address-failing.md'

      - alert: MppSiteIsolated
        expr: max by (job, service, site) (mpp_site_isolated) == 1
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.site }} is isolated from the clients of {{ $labels.service }}.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/site-isolated.md'

  - name: mpp-servers
    interval: 15s
    rules:
      - alert: MppServerFailed
        expr: |
          max by (job, service, server) (mpp_server_state{state=~"FAILED_.*"}) == 1
          unless on (job, service, server) mpp_server_seeding == 1
          unless on (job, service, server) mpp_server_recovering == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Server {{ $labels.server }} of {{ $labels.service }} has failed or is held out of service.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/servers.md#server-failed'

      - alert: MppReplicationLag
        expr: max by (job, service, server) (mpp_server_lag_seconds) > 30
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Server {{ $labels.server }} of {{ $labels.service }} has more than 30 seconds of replication lag.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/replication-lag.md'

      # The warning also covers a blocked applier, for which no time can be predicted.
      - alert: MppSlowFailover
        expr: max by (job, subject) (mpp_node_warnings{code="slow-failover"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'A failover to {{ $labels.subject }} would be slow because of its relay log backlog. Check its applier, and enable parallel apply.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/node-warnings.md#slow-failover'

      - alert: MppDeadManSwitchOff
        expr: |
          max by (job, service, server) (mpp_server_dead_man) == 0
          and on (job, service, server) mpp_server_state{state="ACTIVE"} == 1
          unless on (job, service) mpp_service_observed == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'The ACTIVE server {{ $labels.server }} would stay writable if its MPP node failed.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/servers.md#no-dead-man-switch'

      - alert: MppLoginRefused
        expr: min by (job, service, server) (mpp_server_login) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'MPP cannot open new connections to {{ $labels.server }}.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/servers.md#login-refused'

  - name: mpp-nodes
    interval: 15s
    rules:
      - alert: MppNodeDown
        expr: up{job=~"mpp(-.+)?"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Prometheus cannot scrape the MPP node {{ $labels.instance }}.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/nodes.md#site-unreachable'

      # Without any metrics, MppServiceDown cannot fire.
      - alert: MppAllNodesDown
        expr: max by (job) (up{job=~"mpp(-.+)?"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'No MPP node answers. The databases may be read-only.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/nodes.md#site-unreachable'

      - alert: MppNodeStalled
        expr: mpp_loop_age_seconds > 6
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: 'The event loop of the MPP node {{ $labels.instance }} is stalled.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/nodes.md#node-stalled'

      # mpp_lease_store_age_seconds is absent if the node has had no quorum since it started.
      - alert: MppQuorumLost
        expr: |
          max by (job, instance) (mpp_info)
          unless on (job, instance) mpp_lease_store_age_seconds < 15
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The MPP node {{ $labels.instance }} has no contact with a quorum.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/quorum-lost.md'

      # MppNodeWarning gives an earlier warning, 30 days before the certificate expires.
      - alert: MppCertificateExpiring
        expr: mpp_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels:
          severity: critical
        annotations:
          summary: 'A certificate of the MPP node {{ $labels.instance }} has expired or expires within 7 days.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/nodes.md#certificate-problem'

      - alert: MppTargetOutOfDate
        expr: mpp_publish_out_of_date == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The MPP node {{ $labels.instance }} cannot confirm that {{ $labels.target }} points to the ACTIVE server of {{ $labels.service }}.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/target-out-of-date.md'

      - alert: MppConfigurationDiffers
        expr: max by (job) (mpp_peer_configuration_differs) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The MPP nodes run different configurations. Run mpp reload --all --dry-run.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/node-warnings.md#configuration-differs'

      # Each code and subject is a separate alert, so a lasting warning cannot hide the next.
      - alert: MppNodeWarning
        expr: mpp_node_warnings{code!="slow-failover"} > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The MPP node {{ $labels.instance }} has the warning {{ $labels.code }}{{ with $labels.subject }} for {{ . }}{{ end }}. Run mpp status on its host.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/node-warnings.md#{{ $labels.code }}'

  # For routers with a metrics port. Their job must not be named like that of a deployment.
  - name: mpp-routers
    interval: 15s
    rules:
      - alert: MppRouterClientsWaiting
        expr: mpp_router_waiting_connections{port="write"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Clients of {{ $labels.service }} wait at the router {{ $labels.instance }}, which has no writable server.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/router.md#clients-wait'

      - alert: MppRouterUnpinnedServer
        expr: mpp_router_unpinned_servers > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The router {{ $labels.instance }} may not connect to every server of {{ $labels.service }}. Run mpp router install on its host.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/router.md#a-server-is-not-pinned'

      - alert: MppRouterWithoutNodes
        expr: mpp_router_nodes_reachable == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The router {{ $labels.instance }} reaches no node, so it cannot follow a failover of {{ $labels.service }}.'
          runbook_url: '{{ or $externalLabels.mpp_docs "file:///usr/lib/mpp/docs" }}/runbooks/router.md#no-node-answers'
