# Cases for `promtool test rules`, which AlertsTest runs.
rule_files: [../../../docs/alerts.yaml]
tests:
  - name: the workers are dead, and the master restarts
    interval: 1m
    input_series:
      - series: replog_pool_backlog_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 3x20 stale _x59 3x10
      - series: replog_writable{instance="a"}
        values: 1x20 stale 1x70
    alert_rule_test:
      - {eval_time: 26m, alertname: ReplogPoolVanished, exp_alerts: []}
      - eval_time: 27m
        alertname: ReplogPoolVanished
        exp_alerts: &vanished
          - exp_labels: {severity: warning, reader: shipper, prefix: orders/}
            exp_annotations:
              summary: A pool of replog with a backlog has no workers
              description: The reader shipper had unfinished work, and no worker has claimed at the present master. Its workers are probably dead.
              runbook: docs/operate/troubleshooting.md#a-pool-has-no-workers
      - {eval_time: 80m, alertname: ReplogPoolVanished, exp_alerts: *vanished}
      - {eval_time: 82m, alertname: ReplogPoolVanished, exp_alerts: []} # a worker is back
  - name: the workers move to another master, finish their work there, and leave
    interval: 1m
    input_series:
      - series: replog_pool_backlog_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 3x10 stale
      - series: replog_pool_backlog_streams{instance="b",reader="shipper",prefix="orders/"}
        values: _x13 3x10 0x5 stale
      - series: replog_writable{instance="b"}
        values: 0x10 1x50
    alert_rule_test:
      - {eval_time: 12m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 20m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 60m, alertname: ReplogPoolVanished, exp_alerts: []}
  - name: the scrapes of the active master fail, while its workers go on
    interval: 1m
    input_series:
      - series: replog_pool_backlog_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 3x10 stale _x29 3x10
      - series: replog_writable{instance="a"}
        values: 1x10 stale _x29 1x10
      - series: replog_writable{instance="b"}
        values: 0x51
    alert_rule_test:
      - {eval_time: 20m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 40m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 50m, alertname: ReplogPoolVanished, exp_alerts: []}
  - name: a job is deferred, and later the master restarts without workers
    interval: 1m
    input_series:
      - series: replog_pool_backlog_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 1x4 0x35 stale
      - series: replog_pool_deferred_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 0x4 1x35 stale
      - series: replog_pool_parked_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 0x40 stale
      - series: replog_pool_dropped_appends_total{instance="a",reader="shipper",prefix="orders/"}
        values: 0x40 stale
      - series: replog_pool_failing_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 1x4 0x35 stale
      - series: replog_pool_oldest_wait_seconds{instance="a",reader="shipper",prefix="orders/"}
        values: 0+60x4 0x35 stale
      - series: replog_writable{instance="a"}
        values: 1x60
    alert_rule_test:
      - {eval_time: 30m, alertname: ReplogWorkWaits, exp_alerts: []}
      - {eval_time: 30m, alertname: ReplogWorkKeepsFailing, exp_alerts: []}
      - {eval_time: 30m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 30m, alertname: ReplogJobsParked, exp_alerts: []}
      - {eval_time: 30m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 60m, alertname: ReplogPoolVanished, exp_alerts: []}
  - name: a job is parked, stays so over a takeover, and is retried
    interval: 1m
    input_series:
      - series: replog_pool_backlog_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 1x4 0x15 stale
      - series: replog_pool_parked_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 0x4 1x15 stale
      - series: replog_pool_backlog_streams{instance="b",reader="shipper",prefix="orders/"}
        values: _x40 0x20
      - series: replog_pool_parked_streams{instance="b",reader="shipper",prefix="orders/"}
        values: _x40 1x9 0x10
      - series: replog_writable{instance="a"}
        values: 1x20 0x39
      - series: replog_writable{instance="b"}
        values: 0x20 1x39
    alert_rule_test:
      - {eval_time: 5m, alertname: ReplogJobsParked, exp_alerts: []}
      - eval_time: 6m
        alertname: ReplogJobsParked
        exp_alerts: &parked
          - exp_labels: {severity: warning, reader: shipper, prefix: orders/}
            exp_annotations:
              summary: Jobs in a pool of replog are parked
              description: The reader shipper has parked jobs. Each holds back its stream until you retry or skip it.
              runbook: docs/operate/troubleshooting.md#jobs-are-parked
      - {eval_time: 15m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 35m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 35m, alertname: ReplogJobsParked, exp_alerts: *parked} # no worker has claimed at b
      - {eval_time: 45m, alertname: ReplogJobsParked, exp_alerts: *parked}
      - {eval_time: 51m, alertname: ReplogJobsParked, exp_alerts: []}
  - name: a pool drops appends, and later its scrapes fail for a while
    interval: 1m
    input_series:
      - series: replog_pool_dropped_appends_total{instance="a",reader="shipper",prefix="orders/"}
        values: 0x129 2x69 stale _x9 2x90
      - series: replog_role{instance="a",role="MASTER"}
        values: 1x199 stale _x9 1x90
    alert_rule_test:
      - {eval_time: 129m, alertname: ReplogJobsDropped, exp_alerts: []}
      - eval_time: 130m
        alertname: ReplogJobsDropped
        exp_alerts: &dropped
          - exp_labels: {severity: warning, reader: shipper, prefix: orders/}
            exp_annotations:
              summary: A pool of replog has lost jobs undone
              description: An expiry, a deletion, a cap or a cut has taken appends that the reader shipper had not finished. No worker will get them.
              runbook: docs/operate/troubleshooting.md#a-pool-has-lost-jobs
      - {eval_time: 185m, alertname: ReplogJobsDropped, exp_alerts: *dropped}
      - {eval_time: 191m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 211m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 265m, alertname: ReplogJobsDropped, exp_alerts: []}
  - name: the first scrape of a pool has a drop, and a takeover follows
    interval: 1m
    input_series:
      - series: replog_pool_dropped_appends_total{instance="a",reader="shipper",prefix="orders/"}
        values: _x130 1x4 stale
      - series: replog_role{instance="a",role="MASTER"}
        values: 1x134 0x70
      - series: replog_pool_dropped_appends_total{instance="b",reader="shipper",prefix="orders/"}
        values: _x136 0x70
      - series: replog_role{instance="b",role="MASTER"}
        values: 0x134 1x70
    alert_rule_test:
      - {eval_time: 129m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 130m, alertname: ReplogJobsDropped, exp_alerts: *dropped}
      - {eval_time: 185m, alertname: ReplogJobsDropped, exp_alerts: *dropped}
      - {eval_time: 191m, alertname: ReplogJobsDropped, exp_alerts: []}
  - name: a Prometheus without history finds an old count, and later a drop
    interval: 1m
    input_series:
      - series: replog_pool_dropped_appends_total{instance="a",reader="shipper",prefix="orders/"}
        values: _x10 3x29 4x10
      - series: replog_role{instance="a",role="MASTER"}
        values: _x10 1x40
      - series: process_uptime_seconds{instance="a"}
        values: _x10 86400+60x40
    alert_rule_test:
      - {eval_time: 10m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 39m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 40m, alertname: ReplogJobsDropped, exp_alerts: *dropped}
  - name: a takeover ends an old count, and is no drop
    interval: 1m
    input_series:
      - series: replog_pool_dropped_appends_total{instance="a",reader="shipper",prefix="orders/"}
        values: 3x129 stale
      - series: replog_role{instance="a",role="MASTER"}
        values: 1x129 0x70
      - series: replog_pool_dropped_appends_total{instance="b",reader="shipper",prefix="orders/"}
        values: _x131 0x70
      - series: replog_role{instance="b",role="MASTER"}
        values: 0x129 1x70
    alert_rule_test:
      - {eval_time: 129m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 132m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 195m, alertname: ReplogJobsDropped, exp_alerts: []}
  - name: a master leads again, and its new count begins with the value of its old one
    interval: 1m
    input_series:
      - series: replog_pool_dropped_appends_total{instance="a",reader="shipper",prefix="orders/"}
        values: 1x129 stale _x9 1x70
      - series: replog_role{instance="a",role="MASTER"}
        values: 1x129 0x9 1x70
    alert_rule_test:
      - {eval_time: 139m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 140m, alertname: ReplogJobsDropped, exp_alerts: *dropped}
      - {eval_time: 201m, alertname: ReplogJobsDropped, exp_alerts: []}
  - name: a master restarts between two scrapes, and its new count begins with the value of its old one
    interval: 1m
    input_series:
      - series: replog_pool_dropped_appends_total{instance="a",reader="shipper",prefix="orders/"}
        values: 1x200
      - series: replog_role{instance="a",role="MASTER"}
        values: 1x200
      - series: process_uptime_seconds{instance="a"}
        values: 0+60x129 30+60x70
    alert_rule_test:
      - {eval_time: 129m, alertname: ReplogJobsDropped, exp_alerts: []}
      - {eval_time: 130m, alertname: ReplogJobsDropped, exp_alerts: *dropped}
      - {eval_time: 191m, alertname: ReplogJobsDropped, exp_alerts: []}
  - name: a disk is slow, stalls, and recovers
    interval: 1m
    input_series:
      - series: replog_condition{instance="a",condition="DISK_SLOW"}
        values: 1 1 1 0 0 0 0
      - series: replog_condition{instance="a",condition="DISK_STALLED"}
        values: 0 0 0 1 1 1 0
    alert_rule_test:
      - {eval_time: 3m, alertname: ReplogDiskStalled, exp_alerts: []}
      - eval_time: 4m
        alertname: ReplogDiskStalled
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, condition: DISK_STALLED}
            exp_annotations:
              summary: The disk of node a is stalled
              description: The node answers, but its fsyncs take 5 s or longer. Appends that need its copy wait.
              runbook: docs/operate/troubleshooting.md#a-node-is-sick
      - eval_time: 5m
        alertname: ReplogNodeSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Node a is slow
              description: Its disk, processor or network delays appends. replog status names the condition and its remedy.
              runbook: docs/operate/troubleshooting.md#a-node-is-sick
      - {eval_time: 6m, alertname: ReplogNodeSlow, exp_alerts: []}
  - name: a certificate nears its end, expires, and is replaced; another one is the node's own
    interval: 1m
    input_series:
      - series: replog_certificate_expiring{instance="a"}
        values: 0x9 1x9 stale _x99 0x10
      - series: up{instance="a"}
        values: 1x19 0x99 1x10
      - series: replog_certificate_expiring{instance="b"}
        values: 0x130
      - series: up{instance="b"}
        values: 1x130
    alert_rule_test:
      - {eval_time: 9m, alertname: ReplogCertificateExpires, exp_alerts: []}
      - eval_time: 10m
        alertname: ReplogCertificateExpires
        exp_alerts: &expires
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The certificate of node a expires
              description: The certificate or its authority has less than a tenth of its validity left. After its end, nodes and clients reject this node. replog status has the date.
              runbook: docs/operate/security.md#a-certificate-expires
      - {eval_time: 110m, alertname: ReplogCertificateExpires, exp_alerts: *expires} # the scrapes fail
      - {eval_time: 121m, alertname: ReplogCertificateExpires, exp_alerts: []}
  - name: a node with an expiring certificate is replaced by another one
    interval: 1m
    input_series:
      - series: replog_certificate_expiring{instance="a"}
        values: 1x9 stale
      - series: up{instance="a"}
        values: 1x9 stale
    alert_rule_test:
      - {eval_time: 9m, alertname: ReplogCertificateExpires, exp_alerts: *expires}
      - {eval_time: 11m, alertname: ReplogCertificateExpires, exp_alerts: []}
  - name: a standby stays behind, which another standby sees too, and then catches up
    interval: 1m
    input_series:
      - series: replog_standby_lag{instance="a"}
        values: 0x4 5000x20 3x5
      - series: replog_standby_lag{instance="b"}
        values: 0x4 5000x20 3x5
      - series: replog_writable{instance="a"}
        values: 1x31
      - series: replog_writable{instance="b"}
        values: 0x31
    alert_rule_test:
      - {eval_time: 13m, alertname: ReplogStandbyFallsBehind, exp_alerts: []}
      - eval_time: 15m
        alertname: ReplogStandbyFallsBehind
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: A standby of replog does not catch up
              description: It has been more than 1000 entries behind for ten minutes, and its lag does not fall steadily. In a takeover, appends wait until it has copied them. replog status names the standby.
              runbook: docs/operate/troubleshooting.md#a-standby-falls-behind
      - {eval_time: 27m, alertname: ReplogStandbyFallsBehind, exp_alerts: []}
  # The cases below list all alerts that fire. Their incidents begin at minute 10.
  - name: requests fail on one route, break off, or are denied
    interval: 1m
    input_series:
      - &writable {series: 'replog_writable{instance="a"}', values: 1x240}
      - {series: 'replog_http_responses_total{instance="b",route="stream-read",code="200"}', values: 0+1000x30}
      - {series: 'replog_http_responses_total{instance="b",route="stream-read",code="503",problem="not-active"}', values: _x10 20+20x20}
      - {series: 'replog_http_responses_total{instance="b",route="append",code="201"}', values: 0+100000x30}
      - {series: 'replog_http_responses_total{instance="c",route="read",code="200"}', values: 0+100x30}
      - {series: 'replog_http_aborted_responses_total{instance="c",route="read"}', values: 0x10 10+10x20}
      - {series: 'replog_http_responses_total{instance="d",route="follow",code="200"}', values: 0+10x30}
      - {series: 'replog_http_responses_total{instance="d",route="follow",code="401",problem="unauthenticated"}', values: 0x10 20+20x20}
    promql_expr_test:
      - {expr: &now 'group by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 14m, exp_samples: []}
      - expr: *now
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="ReplogRequestsFail",instance="b"}', value: 1}
          - {labels: '{alertname="ReplogRequestsFail",instance="c"}', value: 1}
          - {labels: '{alertname="ReplogRequestsDenied",instance="d"}', value: 1}
  - name: clients' own errors, probes, rare failures and the bursts of a rollout
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_http_responses_total{instance="a",route="stream-write",code="204"}', values: 0+10x30}
      - {series: 'replog_http_responses_total{instance="a",route="stream-write",code="403",problem="producer-fenced"}', values: 0+100x30}
      - {series: 'replog_http_responses_total{instance="a",route="stream-write",code="404",problem="not-found"}', values: 0+100x30}
      - {series: 'replog_http_responses_total{instance="a",route="stream-write",code="409",problem="conflict"}', values: 0+100x30}
      - {series: 'replog_http_responses_total{instance="a",route="stream-write",code="412",problem="offset-mismatch"}', values: 0+100x30}
      - {series: 'replog_http_responses_total{instance="a",route="probe",code="503"}', values: 0+100x30}
      - {series: 'replog_http_responses_total{instance="a",route="status",code="503",problem="not-active"}', values: 0+1x30}
      - {series: 'replog_http_responses_total{instance="a",route="read",code="200"}', values: 0+10000x30}
      - {series: 'replog_http_responses_total{instance="a",route="read",code="503",problem="behind"}', values: 0+50x30}
      - {series: 'replog_http_responses_total{instance="a",route="append",code="201"}', values: 0+100x30}
      - {series: 'replog_http_responses_total{instance="a",route="append",code="503",problem="not-active"}', values: 0x9 500 500 1000x18}
      - {series: 'replog_append_refusals_total{instance="a",reason="not-active"}', values: 0x9 2 2 4x18}
    promql_expr_test:
      - {expr: &ever 'group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1d]))', eval_time: 30m, exp_samples: []}
  - name: appends stay refused
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_append_refusals_total{instance="a",reason="no-quorum"}', values: 0x10 1+1x20}
    promql_expr_test:
      - expr: *now
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="ReplogAppendsRefused"}', value: 1}
  - name: one limit is near, one keeps being exceeded, and one is reached for a moment
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_limit_used_ratio{instance="a",limit="followers"}', values: 0.5x9 0.9x20}
      - {series: 'replog_limit_exceeded_total{instance="b",limit="memory"}', values: 0x9 1+1x20}
      - {series: 'replog_limit_used_ratio{instance="c",limit="connections"}', values: 0.5x9 1 1 0.5x18}
      - {series: 'replog_limit_exceeded_total{instance="c",limit="connections"}', values: 0x9 50x20}
    promql_expr_test:
      - expr: *now
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogLimitNear",instance="a"}', value: 1}
          - {labels: '{alertname="ReplogLimitNear",instance="b"}', value: 1}
      - expr: *ever
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ReplogLimitNear",instance="a"}', value: 1}
          - {labels: '{alertname="ReplogLimitNear",instance="b"}', value: 1}
  - name: a secondary stores nothing on a quiet log, and is behind for ten minutes
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_last_sequence{instance="a"}', values: 7x9 8x30}
      - {series: 'replog_secondary_last_sequence{instance="a",secondary="s"}', values: 7x40}
      - {series: 'replog_secondary_lag{instance="a",secondary="s"}', values: 0x9 1x30}
      - {series: 'replog_secondary_voting{instance="a",secondary="s"}', values: 1x40}
    promql_expr_test:
      - {expr: *now, eval_time: 19m, exp_samples: []}
      - expr: *now
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ReplogSecondaryFallsBehind",instance="a"}', value: 1}
  - name: a new secondary and a new standby copy for 40 minutes, and then the secondary stalls
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_last_sequence{instance="a"}', values: 9000000x70}
      - {series: 'replog_secondary_last_sequence{instance="a",secondary="s"}', values: _x10 0+100000x40 4000000x20}
      - {series: 'replog_secondary_lag{instance="a",secondary="s"}', values: _x10 9000000-100000x40 5000000x20}
      - {series: 'replog_secondary_voting{instance="a",secondary="s"}', values: _x10 0x60}
      - {series: 'replog_standby_lag{instance="a"}', values: 0x9 4000000-100000x40 0x20}
      - {series: 'replog_copies{instance="a"}', values: 3x9 4x60}
      - {series: 'replog_copies_majority{instance="a"}', values: 2x9 3x60}
      - {series: 'replog_copies_available{instance="a"}', values: 3x70}
      - {series: 'replog_ready{instance="s"}', values: _x10 0x60}
      - {series: 'replog_last_sequence{instance="s"}', values: _x10 0+100000x40 4000000x20}
      - {series: 'replog_compaction_missing_files{instance="s"}', values: _x10 400-10x40 0x20}
    promql_expr_test:
      - {expr: *ever, eval_time: 50m, exp_samples: []}
      - expr: *now
        eval_time: 66m
        exp_samples:
          - {labels: '{alertname="ReplogSecondaryFallsBehind",instance="a"}', value: 1}
          - {labels: '{alertname="ReplogNoSpareCopy"}', value: 1}
  - name: one master fetches its kept files for an hour, and the backfill of another stands still
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_compaction_missing_files{instance="a"}', values: 900-10x20 800-10x20 700-10x20}
      - {series: 'replog_compaction_backfill_bytes{instance="a"}', values: 9000-100x20 8000-100x20 7000-100x20}
      - {series: 'replog_compaction_missing_files{instance="b"}', values: 900-10x10 800x50}
      - {series: 'replog_compaction_backfill_bytes{instance="b"}', values: 9000-100x10 8000x50}
    promql_expr_test:
      - {expr: *ever, eval_time: 20m, exp_samples: []}
      - expr: *now
        eval_time: 55m
        exp_samples:
          - {labels: '{alertname="ReplogBackfillStalled",instance="b"}', value: 1}
  - name: the audit refuses one step, and that master goes on leading
    interval: 1m
    input_series:
      - {series: replog_writable, values: 1x90}
      - {series: 'replog_compaction_refused_steps_total{instance="a"}', values: 0x10 1x80}
    promql_expr_test:
      - {expr: *ever, eval_time: 10m, exp_samples: []}
      - expr: *now
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="ReplogCompactionStepRefused"}', value: 1}
      - {expr: *now, eval_time: 80m, exp_samples: []}
  - name: a standby dies, a node restarts once, and a target of another job is down
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_epoch{instance="a",job="replog"}', values: 1x30}
      - {series: 'up{instance="b",job="replog"}', values: 1x9 0x20}
      - {series: 'up{instance="c",job="replog"}', values: 1x9 0 0 1x18}
      - {series: 'up{instance="d",job="other"}', values: 0x30}
    promql_expr_test:
      - expr: *now
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogNodeDown",instance="b"}', value: 1}
      - expr: *ever
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ReplogNodeDown",instance="b"}', value: 1}
  - name: a single master crashes five times, another node twice, and a target of another job often
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_epoch{instance="a",job="replog"}', values: 1x30}
      - {series: 'replog_epoch{instance="b",job="replog"}', values: 1x30}
      - {series: 'process_start_time_seconds{instance="a",job="replog"}', values: 1x9 stale 2 stale 3 stale 4 stale 5 stale 6x10}
      - {series: 'process_start_time_seconds{instance="b",job="replog"}', values: 1x9 2 3x19}
      - {series: 'process_start_time_seconds{instance="d",job="other"}', values: 0+1x30}
    promql_expr_test:
      - expr: *now
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogNodeRestarts",instance="a"}', value: 1}
      - expr: *ever
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ReplogNodeRestarts",instance="a"}', value: 1}
  - name: a start repairs damage, also a second time, and a new node begins with a rollback
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_damage_found_total{instance="b"}', values: _x10 1x220}
      - {series: 'process_uptime_seconds{instance="b"}', values: _x10 60+60x139 60+60x80}
      - {series: 'replog_rolled_back_entries_total{instance="c"}', values: _x10 3x220}
      - {series: 'process_uptime_seconds{instance="c"}', values: _x10 7200+60x220}
    promql_expr_test:
      - expr: *now
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ReplogDamageFound",instance="b"}', value: 1}
          - {labels: '{alertname="ReplogEntriesRolledBack",instance="c"}', value: 1}
      - {expr: *now, eval_time: 75m, exp_samples: []}
      - expr: *now
        eval_time: 150m
        exp_samples:
          - {labels: '{alertname="ReplogDamageFound",instance="b"}', value: 1}
      - {expr: *now, eval_time: 215m, exp_samples: []}
  - name: one takeover, and three corrections of the clock
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_role{instance="a",role="MASTER"}', values: 0x9 1x40}
      - {series: 'replog_role{instance="b",role="MASTER"}', values: 1x9 0x40}
      - {series: 'replog_role{instance="a",role="SECONDARY"}', values: 0x50}
      - {series: 'replog_role{instance="b",role="SECONDARY"}', values: 0x50}
      - {series: 'replog_takeovers_total{instance="a"}', values: 0x9 1x9 2x9 3x9 4x9}
    promql_expr_test:
      - {expr: *ever, eval_time: 50m, exp_samples: []}
  - name: two masters take turns
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_role{instance="a",role="MASTER"}', values: 0x9 1 0 1 0x20}
      - {series: 'replog_role{instance="b",role="MASTER"}', values: 1x9 0 1 0 1x20}
      - {series: 'replog_role{instance="a",role="SECONDARY"}', values: 0x30}
      - {series: 'replog_role{instance="b",role="SECONDARY"}', values: 0x30}
    promql_expr_test:
      - {expr: *now, eval_time: 12m, exp_samples: []}
      - expr: *now
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="ReplogManyTakeovers"}', value: 1}
  - name: each of four masters leads once during a rolling restart
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_role{instance="a",role="MASTER"}', values: 1x9 0 0 0 1x20}
      - {series: 'replog_role{instance="b",role="MASTER"}', values: 0x9 1 0x20}
      - {series: 'replog_role{instance="c",role="MASTER"}', values: 0x10 1 0x20}
      - {series: 'replog_role{instance="d",role="MASTER"}', values: 0x11 1 0x20}
      - {series: 'replog_role{instance="a",role="SECONDARY"}', values: 0x30}
      - {series: 'replog_role{instance="b",role="SECONDARY"}', values: 0x30}
      - {series: 'replog_role{instance="c",role="SECONDARY"}', values: 0x30}
      - {series: 'replog_role{instance="d",role="SECONDARY"}', values: 0x30}
    promql_expr_test:
      - {expr: *ever, eval_time: 30m, exp_samples: []}
  - name: a log without streams fills its disk, and other files fill another disk
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_disk_free_bytes{instance="a"}', values: 20e9x9 9e9x20}
      - {series: 'replog_log_bytes{instance="a"}', values: 80e9x9 91e9x20}
      - {series: 'replog_kept_bytes{instance="a"}', values: 0x30}
      - {series: 'replog_disk_free_bytes{instance="b"}', values: 20e9x9 1e8x20}
      - {series: 'replog_log_bytes{instance="b"}', values: 1e6x30}
      - {series: 'replog_kept_bytes{instance="b"}', values: 0x30}
      - {series: 'replog_disk_free_bytes{instance="c"}', values: 20e9x30}
      - {series: 'replog_log_bytes{instance="c"}', values: 80e9x30}
      - {series: 'replog_kept_bytes{instance="c"}', values: 0x30}
    promql_expr_test:
      - expr: *now
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogDiskFillsUp",instance="a"}', value: 1}
          - {labels: '{alertname="ReplogDiskFillsUp",instance="b"}', value: 1}
  - name: of three masters with 60 of 100 GB free, one on an emptyDir still fetches 55 GB; a fourth has 19 GB free
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_disk_free_bytes{instance="a"}', values: 60e9x30}
      - {series: 'replog_disk_eviction_bytes{instance="a"}', values: 15e9x30}
      - {series: 'replog_compaction_backfill_bytes{instance="a"}', values: 55e9-1e6x30}
      - {series: 'replog_disk_free_bytes{instance="b"}', values: 60e9x30}
      - {series: 'replog_disk_eviction_bytes{instance="b"}', values: 0x30}
      - {series: 'replog_compaction_backfill_bytes{instance="b"}', values: 55e9-1e6x30}
      - {series: 'replog_disk_free_bytes{instance="c"}', values: 60e9x30}
      - {series: 'replog_disk_eviction_bytes{instance="c"}', values: 15e9x30}
      - {series: 'replog_compaction_backfill_bytes{instance="c"}', values: 0x30}
      - {series: 'replog_disk_free_bytes{instance="d"}', values: 19e9x30}
      - {series: 'replog_disk_eviction_bytes{instance="d"}', values: 15e9x30}
      - {series: 'replog_compaction_backfill_bytes{instance="d"}', values: 0x30}
    promql_expr_test:
      - expr: *now
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ReplogDiskFillsUp",instance="a"}', value: 1}
          - {labels: '{alertname="ReplogDiskFillsUp",instance="d"}', value: 1}
  - name: one master loses its rights in Kubernetes, and another one misses the API server for three minutes
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_discovery_down{instance="a"}', values: 0x4 1x10}
      - {series: 'replog_discovery_down{instance="b"}', values: 0x8 1x2 0x3}
    promql_expr_test:
      - expr: *now
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="ReplogDiscoveryDown",instance="a"}', value: 1}
  - name: a standby's lag stays high, and falls and rises by chance
    interval: 1m
    input_series:
      - *writable
      - {series: 'replog_standby_lag{instance="a"}', values: 0x9 52000 50000 51000 49000 50500 48000 49500 52000 47000 48500 46000 51000 45000}
    promql_expr_test:
      - expr: *now
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ReplogStandbyFallsBehind",instance="a"}', value: 1}
