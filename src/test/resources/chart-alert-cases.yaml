# Cases for `promtool test rules`. AlertsTest renders the rules of three releases in one namespace beside this file.
rule_files: ["*.rules"]
tests:
  - name: the other releases neither raise nor hide an alert of replog
    interval: 1m
    input_series:
      - {series: 'replog_writable{namespace="replog",pod="replog-master-7c9b6d5d8f-aaaaa"}', values: 1x19 stale}
      - {series: 'replog_writable{namespace="replog",pod="replog-audit-master-5d8f7c9b6d-x2k4p"}', values: 1x60}
      - {series: 'replog_writable{namespace="replog",pod="replog-master-master-5d8f7c9b6d-x2k4p"}', values: 1x60}
      - {series: 'replog_disk_writable{namespace="replog",pod="replog-master-secondary-0"}', values: 1x19 0x20}
      - {series: 'kubelet_volume_stats_available_bytes{namespace="replog",persistentvolumeclaim="replog-master-master"}', values: 50x19 5x20}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="replog",persistentvolumeclaim="replog-master-master"}', values: 100x40}
    promql_expr_test:
      - {expr: &releases 'group by (alertname, namespace, release) (max_over_time(ALERTS{alertstate="firing"}[1d]))', eval_time: 19m, exp_samples: []}
      - expr: *releases
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ReplogNotWritable",namespace="replog",release="replog"}', value: 1}
          - {labels: '{alertname="ReplogDiskTakesNoEntries",namespace="replog",release="replog-master"}', value: 1}
          - {labels: '{alertname="ReplogDiskFillsUp",namespace="replog",release="replog-master"}', value: 1}
  - name: a standby's machine dies, and Kubernetes still shows its container as running
    interval: 1m
    input_series:
      - &writable {series: 'replog_writable{namespace="replog",pod="replog-master-7c9b6d5d8f-aaaaa"}', values: 1x60}
      - &epoch {series: 'replog_epoch{namespace="replog",pod="replog-master-7c9b6d5d8f-aaaaa",job="replog"}', values: 1x60}
      - {series: 'kube_deployment_status_replicas_available{namespace="replog",deployment="replog-master"}', values: 2x9 1x50}
      - {series: 'kube_deployment_spec_replicas{namespace="replog",deployment="replog-master"}', values: 2x60}
      - {series: 'up{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",job="replog"}', values: 1x9 0x50}
      - {series: 'process_start_time_seconds{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",job="replog"}', values: 101x9 stale}
      - {series: 'kube_pod_container_state_started{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",container="replog"}', values: 100x60}
      - {series: 'kube_pod_container_status_running{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",container="replog"}', values: 1x60}
      - {series: 'kube_pod_status_ready{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",condition="true"}', values: 1x9 0x50}
    promql_expr_test:
      - expr: &ever 'group by (alertname, pod, deployment, persistentvolumeclaim) (max_over_time(ALERTS{alertstate="firing",release="replog"}[1d]))'
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogNodeDown",pod="replog-master-7c9b6d5d8f-bbbbb"}', value: 1}
  - name: a standby restarts, and repairs its log for 40 minutes
    interval: 1m
    input_series:
      - *writable
      - *epoch
      - {series: 'kube_deployment_status_replicas_available{namespace="replog",deployment="replog-master"}', values: 2x9 1x50}
      - {series: 'kube_deployment_spec_replicas{namespace="replog",deployment="replog-master"}', values: 2x60}
      - {series: 'up{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",job="replog"}', values: 1x9 0x50}
      - {series: 'process_start_time_seconds{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",job="replog"}', values: 101x9 stale}
      - {series: 'kube_pod_container_state_started{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",container="replog"}', values: 100x9 700x50}
      - {series: 'kube_pod_container_status_running{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",container="replog"}', values: 1x60}
      - {series: 'kube_pod_status_ready{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",condition="true"}', values: 1x9 0x50}
      - {series: 'kube_pod_container_status_restarts_total{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",container="replog"}', values: 0x9 1x50}
    promql_expr_test:
      - {expr: *ever, eval_time: 50m, exp_samples: []}
  - name: a container crashes before each first scrape
    interval: 1m
    input_series:
      - *writable
      - *epoch
      - {series: 'kube_pod_container_status_restarts_total{namespace="replog",pod="replog-secondary-0",container="replog"}', values: 0x9 1 2 2 3x20}
    promql_expr_test:
      - expr: *ever
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogNodeRestarts",pod="replog-secondary-0"}', value: 1}
  - name: a new master and a new secondary copy for 25 minutes beside an evicted pod, and then stall
    interval: 1m
    input_series:
      - *writable
      - *epoch
      - {series: 'kube_pod_status_ready{namespace="replog",pod="replog-master-7c9b6d5d8f-ccccc",condition="true"}', values: 0x60}
      - {series: 'kube_pod_status_phase{namespace="replog",pod="replog-master-7c9b6d5d8f-ccccc",phase="Failed"}', values: 1x60}
      - {series: 'kube_deployment_status_replicas_available{namespace="replog",deployment="replog-master"}', values: 1x60}
      - {series: 'kube_deployment_spec_replicas{namespace="replog",deployment="replog-master"}', values: 1x9 2x50}
      - {series: 'up{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",job="replog"}', values: _x10 1x50}
      - {series: 'kube_pod_status_ready{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",condition="true"}', values: _x10 0x50}
      - {series: 'replog_last_sequence{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb"}', values: _x10 0+1000x25 25000x25}
      - {series: 'kube_statefulset_status_replicas_ready{namespace="replog",statefulset="replog-secondary"}', values: 2x60}
      - {series: 'kube_statefulset_replicas{namespace="replog",statefulset="replog-secondary"}', values: 2x9 3x50}
      - {series: 'replog_ready{namespace="replog",pod="replog-secondary-0"}', values: _x10 0x50}
      - {series: 'replog_role{namespace="replog",pod="replog-secondary-0",role="SECONDARY"}', values: _x10 1x50}
      - {series: 'replog_last_sequence{namespace="replog",pod="replog-secondary-0"}', values: _x10 0+1000x10 10000x40}
      - {series: 'replog_kept_bytes{namespace="replog",pod="replog-secondary-0"}', values: _x10 0x9 0+1000x15 15000x25}
    promql_expr_test:
      - {expr: *ever, eval_time: 35m, exp_samples: []}
      - expr: *ever
        eval_time: 46m
        exp_samples:
          - {labels: '{alertname="ReplogNodeDown",pod="replog-master-7c9b6d5d8f-bbbbb"}', value: 1}
          - {labels: '{alertname="ReplogSecondaryNotReady"}', value: 1}
  - name: no machine has room for a master
    interval: 1m
    input_series:
      - *writable
      - *epoch
      - {series: 'kube_deployment_status_replicas_available{namespace="replog",deployment="replog-master"}', values: 2x9 1x50}
      - {series: 'kube_deployment_spec_replicas{namespace="replog",deployment="replog-master"}', values: 2x60}
      - {series: 'kube_pod_status_ready{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",condition="true"}', values: _x10 0x50}
    promql_expr_test:
      - expr: *ever
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogNodeDown",pod="replog-master-7c9b6d5d8f-bbbbb"}', value: 1}
  - name: a quota forbids a further master
    interval: 1m
    input_series:
      - *writable
      - *epoch
      - {series: 'kube_deployment_status_replicas_available{namespace="replog",deployment="replog-master"}', values: 2x9 1x50}
      - {series: 'kube_deployment_spec_replicas{namespace="replog",deployment="replog-master"}', values: 2x60}
    promql_expr_test:
      - expr: *ever
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogNodeDown",deployment="replog-master"}', value: 1}
  - name: an autoscaler adds and removes a master, and an evicted pod lingers
    interval: 1m
    input_series:
      - *writable
      - *epoch
      - {series: 'kube_deployment_spec_replicas{namespace="replog",deployment="replog-master"}', values: 2x9 3x9 2x20}
      - {series: 'kube_deployment_status_replicas_available{namespace="replog",deployment="replog-master"}', values: 2x11 3x8 2x20}
      - {series: 'kube_pod_status_ready{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",condition="true"}', values: _x10 0 0 1x7 0 stale}
      - {series: 'up{namespace="replog",pod="replog-master-7c9b6d5d8f-bbbbb",job="replog"}', values: _x10 0 1x8 0 stale}
      - {series: 'kube_pod_status_ready{namespace="replog",pod="replog-master-7c9b6d5d8f-ccccc",condition="true"}', values: 0x40}
    promql_expr_test:
      - {expr: *ever, eval_time: 40m, exp_samples: []}
  - name: a secondary's claim fills up and raises one alert, and so does a master without a claim
    interval: 1m
    input_series:
      - *writable
      - *epoch
      - {series: 'kubelet_volume_stats_available_bytes{namespace="replog",persistentvolumeclaim="data-replog-secondary-0"}', values: 50x9 5x20}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="replog",persistentvolumeclaim="data-replog-secondary-0"}', values: 100x30}
      - {series: 'replog_disk_free_bytes{namespace="replog",pod="replog-secondary-0"}', values: 5x30}
      - {series: 'replog_disk_free_bytes{namespace="replog",pod="replog-master-7c9b6d5d8f-aaaaa"}', values: 5x30}
    promql_expr_test:
      - expr: *ever
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ReplogDiskFillsUp",persistentvolumeclaim="data-replog-secondary-0"}', value: 1}
          - {labels: '{alertname="ReplogDiskFillsUp",pod="replog-master-7c9b6d5d8f-aaaaa"}', value: 1}
