{{- with .Values.metrics.prometheusRule }}
{{- if and .enabled (not $.Values.paused) }}
# Alerts on metrics of the nodes (/prometheus), the Prometheus operator and kube-state-metrics. Each
# runbook is a section of docs/operations.md.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "replog.fullname" $ | toYaml }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "replog.labels" $ | nindent 4 }}
    app.kubernetes.io/component: monitoring
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ include "replog.fullname" $ | toYaml }}
      rules:
        - alert: ReplogNoMaster
          expr: kube_deployment_status_replicas_available{namespace={{ $.Release.Namespace | quote }},deployment="{{ include "replog.fullname" $ }}-master"} == 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: No master of {{ include "replog.fullname" $ }} is ready; appends fail
            runbook: docs/operations.md#no-master-leads
        - alert: ReplogSecondaryNotReady
          expr: kube_statefulset_status_replicas_ready{namespace={{ $.Release.Namespace | quote }},statefulset={{ include "replog.secondary" $ | quote }}} < kube_statefulset_replicas{namespace={{ $.Release.Namespace | quote }},statefulset={{ include "replog.secondary" $ | quote }}}
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: A secondary of {{ include "replog.fullname" $ }} is not ready; appends with w=all wait
            runbook: docs/operations.md#on-kubernetes
        - alert: ReplogDiskFillsUp
          expr: kubelet_volume_stats_available_bytes{namespace={{ $.Release.Namespace | quote }},persistentvolumeclaim=~"(data-)?{{ include "replog.fullname" $ }}-(master|secondary).*"} / kubelet_volume_stats_capacity_bytes < 0.1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Less than 10 % of a disk of {{ include "replog.fullname" $ }} is free; a full one refuses appends
            runbook: docs/operations.md#a-disk-is-full
        - alert: ReplogNotWritable
          expr: (sum(replog_writable{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) or vector(0)) < 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: {{ include "replog.fullname" $ }} takes no appends
            description: No node takes appends, so every append is refused. Reads work.
            runbook: docs/operations.md#appends-are-refused-with-503-reads-work
        - alert: ReplogTwoWritable
          expr: sum(replog_writable{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 1
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: Two masters of {{ include "replog.fullname" $ }} take appends
            description: This must not be in one cluster; after a recovery it means that nodes of before it came back.
            runbook: docs/operations.md#a-majority-of-the-disks-is-gone
        - alert: ReplogNoSpareCopy
          expr: max by (namespace) (replog_copies_available{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) <= max by (namespace) (replog_copies_majority{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) and max by (namespace) (replog_copies{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 2
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: {{ include "replog.fullname" $ }} bears no further loss
            description: Just a majority of the copies answers. One less, and appends are refused.
            runbook: docs/operations.md#a-node-is-down
        - alert: ReplogSecondaryNotHealthy
          expr: replog_secondary_status{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*",status="HEALTHY"} == 0 and on (pod) replog_writable{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"} == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The master does not hear {{ "{{ $labels.secondary }}" }}
            description: Appends that want all copies wait for it. It catches up by itself once it is started.
            runbook: docs/operations.md#a-node-is-down
        - alert: ReplogSecondaryFallsBehind
          expr: min_over_time(replog_secondary_lag{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}[10m]) > 1000 and on (pod) replog_writable{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"} == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Secondary {{ "{{ $labels.secondary }}" }} does not catch up
            description: It has been more than 1000 entries behind for ten minutes; its disk or its network is slower than the appends come.
            runbook: docs/operations.md#a-node-is-down
        - alert: ReplogStandbyFallsBehind
          expr: min_over_time(replog_standby_lag{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}[10m]) > 1000 and on (pod) replog_writable{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"} == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: A standby of replog does not catch up
            description: It has been more than 1000 entries behind for ten minutes. In a takeover, appends wait until it has copied them. replog status names the standby.
            runbook: docs/operations.md#a-standby-falls-behind
        - alert: ReplogAppendsWait
          expr: max(replog_appends_waiting{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 1000
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Appends of {{ include "replog.fullname" $ }} wait for their copies
            description: More than 1000 wait. A node that they want is away or slow.
            runbook: docs/operations.md#appends-hang-or-get-202
        - alert: ReplogAppendsRefused
          expr: sum by (reason) (rate(replog_append_refusals_total{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*",reason=~"no-quorum|not-active|overloaded|disk-full|disk-failed"}[5m])) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Appends are refused for {{ "{{ $labels.reason }}" }}
            description: Not for what was asked, but for what the cluster lacks.
            runbook: docs/operations.md#appends-are-refused-with-503-reads-work
        - alert: ReplogAppendsSlow
          expr: histogram_quantile(0.99, sum by (le) (rate(replog_append_seconds_bucket{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*",outcome="satisfied"}[5m]))) > 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: One of a hundred appends of {{ include "replog.fullname" $ }} takes over 1 s
            description: Look at the slowest secondary that they want, and at replog_log_sync_seconds.
            runbook: docs/operations.md#appends-hang-or-get-202
        - alert: ReplogDiskTakesNoEntries
          expr: replog_disk_writable{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"} == 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: The disk of node {{ "{{ $labels.pod }}" }} takes no entries
            description: The disk is full or has failed. The node stores no copies, and accepts no appends if it is the master.
            runbook: docs/operations.md#a-disk-is-full
        - alert: ReplogDiskStalled
          expr: replog_condition{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*",condition="DISK_STALLED"} == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: The disk of node {{ "{{ $labels.pod }}" }} is stalled
            description: The node answers, but its fsyncs take 5 s or longer. Appends that need its copy wait.
            runbook: docs/operations.md#a-node-is-sick
        - alert: ReplogNodeSlow
          expr: max without (condition) (replog_condition{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*",condition=~"DISK_STALLED|DISK_SLOW|SLOW"}) == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} is slow
            description: Its disk, processor or network delays appends. replog status names the condition and its remedy.
            runbook: docs/operations.md#a-node-is-sick
        - alert: ReplogDamageFound
          expr: increase(replog_damage_found_total{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}[1h]) > 0
          for: 0m
          labels:
            severity: warning
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} found damage in its log
            description: The node repairs its log from the other copies. Check its disk.
            runbook: docs/operations.md#a-log-is-damaged
        - alert: ReplogEntriesRolledBack
          expr: increase(replog_rolled_back_entries_total{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}[1h]) > 0
          for: 0m
          labels:
            severity: warning
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} has cut entries that were never committed
            description: They are in rolled-back-*.ndjson of its data directory.
            runbook: docs/operations.md#the-master-is-gone
        - alert: ReplogArchiveBehind
          expr: max(replog_archive_lag_seconds{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 300
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The archive of {{ include "replog.fullname" $ }} is behind
            description: A restore would lack the newest entries, and retention cannot remove them from the disks.
            runbook: docs/operations.md#the-archive-is-behind
        - alert: ReplogArchiveHasGap
          expr: max(replog_archive_missing_entries{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 0
          for: 0m
          labels:
            severity: critical
          annotations:
            summary: The archive of {{ include "replog.fullname" $ }} lacks entries
            description: No restore can cross the gap, and retention waits until somebody fills or accepts it.
            runbook: docs/operations.md#the-archive-has-a-gap
        - alert: ReplogArchiveFails
          expr: max(replog_archive_error{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The archive of {{ include "replog.fullname" $ }} has an error
            description: The object storage fails, has vanished or has a gap, or a master lacks the URL. That master trims nothing.
            runbook: docs/operations.md#the-archive-is-behind
        - alert: ReplogStreamHoldsRetention
          expr: max by (stream) (replog_stream_holds_retention{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The stream {{ "{{ $labels.stream }}" }} holds the retention of {{ include "replog.fullname" $ }} back
            description: The log grows beyond its retention while this stream needs its oldest entries. replog.compaction.enabled ends that.
            runbook: docs/operations.md#a-stream-holds-retention-back
        - alert: ReplogDiskNearsReserve
          expr: replog_streams_disk_free_bytes{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"} < replog_streams_disk_warning_bytes{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: The disk of node {{ "{{ $labels.pod }}" }} nears its reserve
            description: At the reserve, appends get 507. Enlarge the disk, or delete the oldest streams and trim the log.
            runbook: docs/operations.md#a-disk-nears-its-reserve
        - alert: ReplogStreamTableFillsUp
          expr: max(replog_streams_memory_bytes{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"} / replog_streams_memory_limit_bytes{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 0.9
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The table of streams of {{ include "replog.fullname" $ }} is almost full
            description: At the limit, new streams, producers and readers get 507.
            runbook: docs/operations.md#the-table-of-streams-fills-up
        - alert: ReplogCompactionWaits
          expr: max(replog_compaction_held{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 0 and (max(replog_compaction_dead_bytes{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 2^30 or max(replog_compaction_state{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) == 1)
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: The compaction of {{ include "replog.fullname" $ }} waits
            description: It cannot start, or cannot free over 1 GiB. replog status names the cause.
            runbook: docs/operations.md#compaction-waits
        - alert: ReplogErasureOverdue
          expr: max(replog_erasure_pending_age_seconds{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 30 * 3600
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: An erasure of {{ include "replog.fullname" $ }} is overdue
            description: It has not ended within 30 hours. replog status names the cause.
            runbook: docs/operations.md#an-erasure-is-overdue
        {{- if ($.Values.erase).schedule }}
        - alert: ReplogScheduledErasureMissed
          expr: max(replog_erasure_completed_age_seconds{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > {{ include "replog.eraseMaxAge" $ }}
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: No erasure of {{ include "replog.fullname" $ }} has ended on schedule
            description: The job {{ include "replog.fullname" $ }}-erase fails or does not run. Its log or replog status names the cause.
            runbook: docs/operations.md#an-erasure-is-overdue
        {{- end }}
        - alert: ReplogKeptFileMissing
          expr: max(replog_compaction_missing_files{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: A node of {{ include "replog.fullname" $ }} lacks kept files
            description: These files have fewer copies, and compaction may wait for them.
            runbook: docs/operations.md#a-kept-file-is-missing
        - alert: ReplogWorkWaits
          expr: max by (reader, prefix) (replog_pool_oldest_wait_seconds{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 900
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: Work in a pool of {{ include "replog.fullname" $ }} waits too long
            description: The oldest work of the reader {{ "{{ $labels.reader }}" }} has been unfinished for over 15 minutes. Its workers are dead, hang, fail or are too few.
            runbook: docs/operations.md#work-waits-or-keeps-failing
        - alert: ReplogPoolVanished
          # The gauge is also missing while nobody leads, and while the scrapes of the active master fail.
          expr: last_over_time((max by (reader, prefix) (replog_pool_backlog_streams{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}))[1d:1m]) > 0 unless max by (reader, prefix) (replog_pool_backlog_streams{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) and on () replog_writable{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"} == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: A pool of {{ include "replog.fullname" $ }} with a backlog has no workers
            description: The reader {{ "{{ $labels.reader }}" }} had unfinished work, and no worker has claimed at the present master. Its workers are probably dead.
            runbook: docs/operations.md#work-waits-or-keeps-failing
        - alert: ReplogWorkKeepsFailing
          expr: max by (reader, prefix) (replog_pool_failing_streams{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}) > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Work in a pool of {{ include "replog.fullname" $ }} keeps failing
            description: The reader {{ "{{ $labels.reader }}" }} has had failing streams for 10 minutes. replog pool show names them and their errors.
            runbook: docs/operations.md#work-waits-or-keeps-failing
        - alert: ReplogCertificateExpires
          # Prometheus cannot scrape a node whose certificate has expired, so the alert keeps the last value.
          expr: last_over_time(replog_certificate_expiring{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}[1d]) == 1 and on (pod, instance) up{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}
          for: 0m
          labels:
            severity: warning
          annotations:
            summary: The certificate of node {{ "{{ $labels.pod }}" }} expires
            description: The certificate or its authority has less than a tenth of its validity left. After its end, nodes and clients reject this node. replog status has the date.
            runbook: docs/operations.md#a-certificate-expires
        - alert: ReplogManyTakeovers
          expr: sum(increase(replog_takeovers_total{namespace={{ $.Release.Namespace | quote }},pod=~"{{ include "replog.fullname" $ }}-.*"}[1h])) > 3
          for: 0m
          labels:
            severity: warning
          annotations:
            summary: The master of {{ include "replog.fullname" $ }} changes often
            description: More than three takeovers in an hour; masters restart, or do not hear the secondaries.
            runbook: docs/operations.md#no-master-leads
{{- end }}
{{- end }}
