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
              runbook: docs/operations.md#work-waits-or-keeps-failing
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
              runbook: docs/operations.md#a-node-is-sick
      - eval_time: 5m
        alertname: ReplogNodeSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Node a is slow
              description: Its disk, processor or network delays appends. replog status names the condition and its remedy.
              runbook: docs/operations.md#a-node-is-sick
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
              runbook: docs/operations.md#a-certificate-expires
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
      - {eval_time: 14m, alertname: ReplogStandbyFallsBehind, exp_alerts: []}
      - eval_time: 22m
        alertname: ReplogStandbyFallsBehind
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: A standby of replog does not catch up
              description: It has been more than 1000 entries behind for ten minutes. In a takeover, appends wait until it has copied them. replog status names the standby.
              runbook: docs/operations.md#a-standby-falls-behind
      - {eval_time: 27m, alertname: ReplogStandbyFallsBehind, exp_alerts: []}
