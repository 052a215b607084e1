# Cases for `promtool test rules`, which AlertsTest runs.
rule_files: [../../../docs/alerts.yaml]
tests:
  - name: the workers are dead, and the master restarts
    interval: 1m
    input_series:
      - series: replog_pool_backlog_streams{instance="a",reader="shipper",prefix="orders/"}
        values: 3x20 stale _x59 3x10
    alert_rule_test:
      - {eval_time: 20m, alertname: ReplogPoolVanished, exp_alerts: []}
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
    alert_rule_test:
      - {eval_time: 12m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 20m, alertname: ReplogPoolVanished, exp_alerts: []}
      - {eval_time: 60m, alertname: ReplogPoolVanished, exp_alerts: []}
