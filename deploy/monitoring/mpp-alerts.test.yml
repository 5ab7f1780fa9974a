# Run with: promtool test rules mpp-alerts.test.yml
# Unless a test says otherwise, the fault begins at 5m. Each alert must be silent until its delay has passed,
# fire then, and resolve when the fault ends.
rule_files: [mpp-alerts.yml]
evaluation_interval: 15s
tests:
  - name: MppServiceDown requires all nodes to report the outage
    interval: 1m
    input_series:
      - series: 'mpp_service_status{job="mpp", instance="a", service="db"}'
        values: 2+0x7
      - series: 'mpp_service_status{job="mpp", instance="b", service="db"}'
        values: 1+0x4 2+0x1 1
    alert_rule_test:
      - {alertname: MppServiceDown, eval_time: 5m, exp_alerts: []}
      - alertname: MppServiceDown
        eval_time: 5m15s
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, service: db}
            exp_annotations:
              summary: db does not accept writes. Run mpp status for the cause.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/no-active-site.md
      - {alertname: MppServiceDown, eval_time: 7m, exp_alerts: []}

  - name: MppSplitBrain fires as soon as one node reports it
    interval: 1m
    input_series:
      - series: 'mpp_service_split_brain{job="mpp", instance="a", service="db"}'
        values: 0+0x4 1+0x1 0
      - series: 'mpp_service_split_brain{job="mpp", instance="b", service="db"}'
        values: 0+0x7
    alert_rule_test:
      - {alertname: MppSplitBrain, eval_time: 4m45s, exp_alerts: []}
      - alertname: MppSplitBrain
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, service: db}
            exp_annotations:
              summary: Two servers of db were writable, and their data must be reconciled.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/pair-mode.md#split-brain
      - {alertname: MppSplitBrain, eval_time: 7m, exp_alerts: []}

  - name: MppSingleCopy requires that no node sees a second copy
    interval: 1m
    input_series:
      - series: 'mpp_service_single_copy{job="mpp", instance="a", service="db"}'
        values: 1+0x12
      - series: 'mpp_service_single_copy{job="mpp", instance="b", service="db"}'
        values: 0+0x4 1+0x6 0
    alert_rule_test:
      - {alertname: MppSingleCopy, eval_time: 9m45s, exp_alerts: []}
      - alertname: MppSingleCopy
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, service: db}
            exp_annotations:
              summary: db has only one copy and needs an operator. Run mpp status for the remedy.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/readiness.md#single-copy
      - {alertname: MppSingleCopy, eval_time: 12m, exp_alerts: []}

  - name: MppFailsafeMode needs only one node that sees the heartbeats
    interval: 1m
    input_series:
      - series: 'mpp_service_failsafe{job="mpp", instance="a", service="db"}'
        values: 1+0x4 2+0x1 1
      - series: 'mpp_service_failsafe{job="mpp", instance="b", service="db"}'
        values: 3+0x7
    alert_rule_test:
      - {alertname: MppFailsafeMode, eval_time: 5m15s, exp_alerts: []}
      - alertname: MppFailsafeMode
        eval_time: 5m30s
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db}
            exp_annotations:
              summary: db is running in failsafe mode. Writes stop if its in-sync replica fails.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/failsafe-mode.md
      - {alertname: MppFailsafeMode, eval_time: 7m, exp_alerts: []}

  - name: MppServiceStatusUnknown requires that no node has evidence
    interval: 1m
    input_series:
      - series: 'mpp_service_failsafe{job="mpp", instance="a", service="db"}'
        values: 2+0x4 3+0x1 1
      - series: 'mpp_service_failsafe{job="mpp", instance="b", service="db"}'
        values: 3+0x7
    alert_rule_test:
      - {alertname: MppServiceStatusUnknown, eval_time: 5m15s, exp_alerts: []}
      - alertname: MppServiceStatusUnknown
        eval_time: 5m30s
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, service: db}
            exp_annotations:
              summary: No MPP node can tell whether db accepts writes.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/failsafe-mode.md
      - {alertname: MppServiceStatusUnknown, eval_time: 7m, exp_alerts: []}

  - name: MppNoFailoverTarget ignores observe mode
    interval: 1m
    input_series:
      - series: 'mpp_service_without_standby{job="mpp", instance="a", service="db"}'
        values: 1+0x9
      - series: 'mpp_service_observed{job="mpp", instance="a", service="db"}'
        values: 1+0x4 0+0x3 1
    alert_rule_test:
      - {alertname: MppNoFailoverTarget, eval_time: 6m45s, exp_alerts: []}
      - alertname: MppNoFailoverTarget
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db}
            exp_annotations:
              summary: db cannot fail over. Run mpp ready for the cause.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/readiness.md#no-failover-target
      - {alertname: MppNoFailoverTarget, eval_time: 9m, exp_alerts: []}

  - name: MppServiceDegraded leaves a complete outage to MppServiceDown
    interval: 1m
    input_series:
      - series: 'mpp_service_status{job="mpp", instance="a", service="db"}'
        values: 0+0x4 1+0x11 0
      - series: 'mpp_service_status{job="mpp", instance="a", service="down"}'
        values: 2+0x17
      - series: 'mpp_service_status{job="mpp", instance="a", service="observed"}'
        values: 3+0x17
    alert_rule_test:
      - {alertname: MppServiceDegraded, eval_time: 14m45s, exp_alerts: []}
      - alertname: MppServiceDegraded
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db}
            exp_annotations:
              summary: db is degraded. Run mpp status, which names the runbook.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/index.md
      - {alertname: MppServiceDegraded, eval_time: 17m, exp_alerts: []}

  - name: MppServicePaused allows an hour of maintenance
    interval: 1m
    input_series:
      - series: 'mpp_service_paused{job="mpp", instance="a", service="db"}'
        values: 0+0x4 1+0x61 0
    alert_rule_test:
      - {alertname: MppServicePaused, eval_time: 64m45s, exp_alerts: []}
      - alertname: MppServicePaused
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db}
            exp_annotations:
              summary: Automatic failover of db has been paused for over an hour.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/operations.md#service-paused
      - {alertname: MppServicePaused, eval_time: 67m, exp_alerts: []}

  - name: MppStandbyNotReady also reports differences that do not block a switchover
    interval: 1m
    input_series:
      - series: 'mpp_readiness_blockers{job="mpp", instance="a", service="db"}'
        values: 0+0x17
      - series: 'mpp_standby_differences{job="mpp", instance="a", service="db", site="site2"}'
        values: 0+0x4 2+0x11 0
    alert_rule_test:
      - {alertname: MppStandbyNotReady, eval_time: 14m45s, exp_alerts: []}
      - alertname: MppStandbyNotReady
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db}
            exp_annotations:
              summary: A standby of db fails a readiness check. Run mpp ready.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/readiness.md#readiness-check-failed
      - {alertname: MppStandbyNotReady, eval_time: 17m, exp_alerts: []}

  - name: MppSiteAddressFailing fires once for all nodes
    interval: 1m
    input_series:
      - series: 'mpp_site_address_failing{job="mpp", instance="a", service="db", site="site2"}'
        values: 0+0x4 1+0x1 0
      - series: 'mpp_site_address_failing{job="mpp", instance="b", service="db", site="site2"}'
        values: 0+0x4 1+0x1 0
    alert_rule_test:
      - {alertname: MppSiteAddressFailing, eval_time: 4m45s, exp_alerts: []}
      - alertname: MppSiteAddressFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db, site: site2}
            exp_annotations:
              summary: site2 has a failing service address for db.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/address-failing.md
      - {alertname: MppSiteAddressFailing, eval_time: 7m, exp_alerts: []}

  - name: MppSiteIsolated fires once for all nodes
    interval: 1m
    input_series:
      - series: 'mpp_site_isolated{job="mpp", instance="a", service="db", site="site2"}'
        values: 0+0x4 1+0x1 0
      - series: 'mpp_site_isolated{job="mpp", instance="b", service="db", site="site2"}'
        values: 0+0x4 1+0x1 0
    alert_rule_test:
      - {alertname: MppSiteIsolated, eval_time: 4m45s, exp_alerts: []}
      - alertname: MppSiteIsolated
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db, site: site2}
            exp_annotations:
              summary: site2 is isolated from the clients of db.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/site-isolated.md
      - {alertname: MppSiteIsolated, eval_time: 7m, exp_alerts: []}

  - name: MppServerFailed ignores the other states and servers that are being seeded or recovering
    interval: 1m
    input_series:
      - series: 'mpp_server_state{job="mpp", instance="a", service="db", server="db3:3306", state="FAILED_OFFLINE"}'
        values: 1+0x9
      - series: 'mpp_server_recovering{job="mpp", instance="a", service="db", server="db3:3306"}'
        values: 0 1+0x8
      - series: 'mpp_server_state{job="mpp", instance="a", service="db", server="db2:3306", state="FAILED_ONLINE"}'
        values: 1+0x9
      - series: 'mpp_server_seeding{job="mpp", instance="a", service="db", server="db2:3306"}'
        values: 1+0x9
      - series: 'mpp_server_state{job="mpp", instance="a", service="db", server="db1:3306", state="STANDBY"}'
        values: 1+0x4 0+0x3 1
      - series: 'mpp_server_state{job="mpp", instance="a", service="db", server="db1:3306", state="FAILED_OFFLINE"}'
        values: 0+0x4 1+0x3 0
    alert_rule_test:
      - {alertname: MppServerFailed, eval_time: 6m45s, exp_alerts: []}
      - alertname: MppServerFailed
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db, server: "db1:3306"}
            exp_annotations:
              summary: Server db1:3306 of db has failed or is held out of service.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/servers.md#server-failed
      - {alertname: MppServerFailed, eval_time: 9m, exp_alerts: []}

  - name: MppReplicationLag tolerates 30 seconds
    interval: 1m
    input_series:
      - series: 'mpp_server_lag_seconds{job="mpp", instance="a", service="db", server="db1:3306"}'
        values: 30+0x4 31+0x6 30
    alert_rule_test:
      - {alertname: MppReplicationLag, eval_time: 9m45s, exp_alerts: []}
      - alertname: MppReplicationLag
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db, server: "db1:3306"}
            exp_annotations:
              summary: Server db1:3306 of db has more than 30 seconds of replication lag.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/replication-lag.md
      - {alertname: MppReplicationLag, eval_time: 12m, exp_alerts: []}

  - name: MppSlowFailover fires once for all nodes
    interval: 1m
    input_series:
      - series: 'mpp_node_warnings{job="mpp", instance="a", code="slow-failover", subject="db2:3306"}'
        values: 1+0x11 stale
      - series: 'mpp_node_warnings{job="mpp", instance="b", code="slow-failover", subject="db2:3306"}'
        values: 1+0x11 stale
    alert_rule_test:
      - {alertname: MppSlowFailover, eval_time: 1m45s, exp_alerts: []}
      - alertname: MppSlowFailover
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, subject: "db2:3306"}
            exp_annotations:
              summary: A failover to db2:3306 would be slow because of its relay log backlog. Check its applier, and enable parallel apply.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/node-warnings.md#slow-failover
      - {alertname: MppNodeWarning, eval_time: 11m, exp_alerts: []}
      - {alertname: MppSlowFailover, eval_time: 13m, exp_alerts: []}

  - name: MppDeadManSwitchOff applies only to the ACTIVE server
    interval: 1m
    input_series:
      - series: 'mpp_server_dead_man{job="mpp", instance="a", service="db", server="db1:3306"}'
        values: 0+0x9
      - series: 'mpp_server_state{job="mpp", instance="a", service="db", server="db1:3306", state="ACTIVE"}'
        values: 0+0x4 1+0x3 0
    alert_rule_test:
      - {alertname: MppDeadManSwitchOff, eval_time: 6m45s, exp_alerts: []}
      - alertname: MppDeadManSwitchOff
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, service: db, server: "db1:3306"}
            exp_annotations:
              summary: The ACTIVE server db1:3306 would stay writable if its MPP node failed.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/servers.md#no-dead-man-switch
      - {alertname: MppDeadManSwitchOff, eval_time: 9m, exp_alerts: []}

  - name: MppLoginRefused reports failing logins
    interval: 1m
    input_series:
      - series: 'mpp_server_login{job="mpp", instance="a", service="db", server="db1:3306"}'
        values: 1+0x4 0+0x3 1
    alert_rule_test:
      - {alertname: MppLoginRefused, eval_time: 6m45s, exp_alerts: []}
      - alertname: MppLoginRefused
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, service: db, server: "db1:3306"}
            exp_annotations:
              summary: MPP cannot open new connections to db1:3306.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/servers.md#login-refused
      - {alertname: MppLoginRefused, eval_time: 9m, exp_alerts: []}

  - name: MppNodeDown ignores other jobs
    interval: 1m
    input_series:
      - series: 'up{job="mpp", instance="a"}'
        values: 1+0x4 0+0x2 1
      - series: 'up{job="mysql", instance="a"}'
        values: 0+0x8
    alert_rule_test:
      - {alertname: MppNodeDown, eval_time: 5m45s, exp_alerts: []}
      - alertname: MppNodeDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, instance: a}
            exp_annotations:
              summary: Prometheus cannot scrape the MPP node a.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/nodes.md#site-unreachable
      - {alertname: MppNodeDown, eval_time: 8m, exp_alerts: []}

  - name: MppAllNodesDown is silent while one node answers
    interval: 1m
    input_series:
      - series: 'up{job="mpp", instance="a"}'
        values: 0+0x7
      - series: 'up{job="mpp", instance="b"}'
        values: 1+0x4 0+0x1 1
    alert_rule_test:
      - {alertname: MppAllNodesDown, eval_time: 5m15s, exp_alerts: []}
      - alertname: MppAllNodesDown
        eval_time: 5m30s
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp}
            exp_annotations:
              summary: No MPP node answers. The databases may be read-only.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/nodes.md#site-unreachable
      - {alertname: MppAllNodesDown, eval_time: 7m, exp_alerts: []}

  - name: MppNodeStalled reports a stalled event loop
    interval: 1m
    input_series:
      - series: 'mpp_loop_age_seconds{job="mpp", instance="a"}'
        values: 0.1+0x4 20+0x1 0.1
    alert_rule_test:
      - {alertname: MppNodeStalled, eval_time: 5m, exp_alerts: []}
      - alertname: MppNodeStalled
        eval_time: 5m15s
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, instance: a}
            exp_annotations:
              summary: The event loop of the MPP node a is stalled.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/nodes.md#node-stalled
      - {alertname: MppNodeStalled, eval_time: 7m, exp_alerts: []}

  - name: MppQuorumLost reports an outdated lease store
    interval: 1m
    input_series:
      - series: 'mpp_info{job="mpp", instance="a"}'
        values: 1+0x8
      - series: 'mpp_lease_store_age_seconds{job="mpp", instance="a"}'
        values: 0.5+0x4 40+0x2 0.5
    alert_rule_test:
      - {alertname: MppQuorumLost, eval_time: 5m45s, exp_alerts: []}
      - alertname: MppQuorumLost
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, instance: a}
            exp_annotations:
              summary: The MPP node a has no contact with a quorum.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/quorum-lost.md
      - {alertname: MppQuorumLost, eval_time: 8m, exp_alerts: []}

  - name: MppCertificateExpiring fires at 6 days but not at 8 days
    interval: 1m
    input_series:
      - series: 'mpp_certificate_expiry_timestamp_seconds{job="mpp", instance="a"}'
        values: 691200+0x4 518400+0x1 691200
    alert_rule_test:
      - {alertname: MppCertificateExpiring, eval_time: 4m45s, exp_alerts: []}
      - alertname: MppCertificateExpiring
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, instance: a}
            exp_annotations:
              summary: A certificate of the MPP node a has expired or expires within 7 days.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/nodes.md#certificate-problem
      - {alertname: MppCertificateExpiring, eval_time: 7m, exp_alerts: []}

  - name: MppConfigurationDiffers allows time for a rollout
    interval: 1m
    input_series:
      - series: 'mpp_peer_configuration_differs{job="mpp", instance="a", peer="site2"}'
        values: 0+0x4 1+0x16 0
    alert_rule_test:
      - {alertname: MppConfigurationDiffers, eval_time: 19m45s, exp_alerts: []}
      - alertname: MppConfigurationDiffers
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp}
            exp_annotations:
              summary: The MPP nodes run different configurations. Run mpp reload --all --dry-run.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/node-warnings.md#configuration-differs
      - {alertname: MppConfigurationDiffers, eval_time: 22m, exp_alerts: []}

  - name: MppNodeWarning reports each lasting warning separately
    interval: 1m
    input_series:
      - series: 'mpp_node_warnings{job="mpp", instance="a", code="checkpoint-failing", subject="site1"}'
        values: 0+0x4 1+0x26 stale
      - series: 'mpp_node_warnings{job="mpp", instance="a", code="checkpoint-failing", subject="site2"}'
        values: _x20 1+0x11 stale
      - series: 'mpp_node_warnings{job="mpp", instance="a", code="restart-pending"}'
        values: 0+0x19 1+0x11 0
    alert_rule_test:
      - {alertname: MppNodeWarning, eval_time: 14m45s, exp_alerts: []}
      - alertname: MppNodeWarning
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, instance: a, code: checkpoint-failing, subject: site1}
            exp_annotations:
              summary: The MPP node a has the warning checkpoint-failing for site1. Run mpp status on its host.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/node-warnings.md#checkpoint-failing
      - alertname: MppNodeWarning
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, instance: a, code: checkpoint-failing, subject: site1}
            exp_annotations:
              summary: The MPP node a has the warning checkpoint-failing for site1. Run mpp status on its host.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/node-warnings.md#checkpoint-failing
          - exp_labels: {severity: warning, job: mpp, instance: a, code: checkpoint-failing, subject: site2}
            exp_annotations:
              summary: The MPP node a has the warning checkpoint-failing for site2. Run mpp status on its host.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/node-warnings.md#checkpoint-failing
          - exp_labels: {severity: warning, job: mpp, instance: a, code: restart-pending}
            exp_annotations:
              summary: The MPP node a has the warning restart-pending. Run mpp status on its host.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/node-warnings.md#restart-pending
      - {alertname: MppNodeWarning, eval_time: 32m, exp_alerts: []}

  - name: MppTargetOutOfDate fires after a minute and resolves
    interval: 1m
    input_series:
      - series: 'mpp_publish_out_of_date{job="mpp", instance="a", service="db", target="lb1"}'
        values: 0 1 1 1 0 0
    alert_rule_test:
      - {alertname: MppTargetOutOfDate, eval_time: 1m, exp_alerts: []}
      - alertname: MppTargetOutOfDate
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, instance: a, service: db, target: lb1}
            exp_annotations:
              summary: The MPP node a cannot confirm that lb1 points to the ACTIVE server of db.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/target-out-of-date.md
      - {alertname: MppTargetOutOfDate, eval_time: 5m, exp_alerts: []}

  - name: MppQuorumLost fires for a node that never had a quorum
    interval: 1m
    input_series:
      - series: 'mpp_info{job="mpp", instance="a"}'
        values: 1+0x2
    alert_rule_test:
      - alertname: MppQuorumLost
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: mpp, instance: a}
            exp_annotations:
              summary: The MPP node a has no contact with a quorum.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/quorum-lost.md

  - name: The external label mpp_docs changes the runbook links
    interval: 1m
    external_labels: {mpp_docs: 'https://git.example.com/mpp/docs'}
    input_series:
      - series: 'mpp_service_split_brain{job="mpp", instance="a", service="db"}'
        values: 1+0x2
    alert_rule_test:
      - alertname: MppSplitBrain
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: mpp, service: db}
            exp_annotations:
              summary: Two servers of db were writable, and their data must be reconciled.
              runbook_url: https://git.example.com/mpp/docs/runbooks/pair-mode.md#split-brain

  - name: MppRouterClientsWaiting fires only for the affected router, and not at once
    interval: 1m
    input_series:
      - series: 'mpp_router_waiting_connections{job="router", instance="a", service="db", port="write"}'
        values: 3+0x6
      - series: 'mpp_router_waiting_connections{job="router", instance="b", service="db", port="write"}'
        values: 0+0x6
    alert_rule_test:
      - {alertname: MppRouterClientsWaiting, eval_time: 30s, exp_alerts: []}
      - alertname: MppRouterClientsWaiting
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: router, instance: a, service: db, port: write}
            exp_annotations:
              summary: Clients of db wait at the router a, which has no writable server.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/router.md#clients-wait

  - name: MppRouterUnpinnedServer fires only for the affected router, and not at once
    interval: 1m
    input_series:
      - series: 'mpp_router_unpinned_servers{job="router", instance="a", service="db"}'
        values: 1+0x6
      - series: 'mpp_router_unpinned_servers{job="router", instance="b", service="db"}'
        values: 0+0x6
    alert_rule_test:
      - {alertname: MppRouterUnpinnedServer, eval_time: 30s, exp_alerts: []}
      - alertname: MppRouterUnpinnedServer
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: router, instance: a, service: db}
            exp_annotations:
              summary: The router a may not connect to every server of db. Run mpp router install on its host.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/router.md#a-server-is-not-pinned

  - name: MppRouterWithoutNodes fires only for the affected router, and not at once
    interval: 1m
    input_series:
      - series: 'mpp_router_nodes_reachable{job="router", instance="a", service="db"}'
        values: 0+0x6
      - series: 'mpp_router_nodes_reachable{job="router", instance="b", service="db"}'
        values: 3+0x6
    alert_rule_test:
      - {alertname: MppRouterWithoutNodes, eval_time: 30s, exp_alerts: []}
      - alertname: MppRouterWithoutNodes
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: router, instance: a, service: db}
            exp_annotations:
              summary: The router a reaches no node, so it cannot follow a failover of db.
              runbook_url: file:///usr/lib/mpp/docs/runbooks/router.md#no-node-answers
