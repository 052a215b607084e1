{{- /* The annotations that lead to a section of the manual. Takes the root context and the section's path. */}}
{{- define "replog.runbook" -}}
runbook: {{ last . }}
{{- with (first .).Values.metrics.prometheusRule.runbookBaseUrl }}
runbook_url: {{ printf "%s/%s" (trimSuffix "/" .) (last $) | quote }}
{{- end }}
{{- end }}

{{- with .Values.metrics.prometheusRule }}
{{- if and .enabled (not $.Values.paused) }}
{{- $name := include "replog.fullname" $ }}
{{- $namespace := printf "namespace=%q" $.Release.Namespace }}
{{- /* The selectors match no release whose name begins with this one's. A long name of a pod loses its last hyphen. */}}
{{- $master := printf "%s-master-[a-z0-9]+-?[a-z0-9]{5}" $name }}
{{- $secondary := printf "%s-[0-9]+" (include "replog.secondary" $) }}
{{- $nodes := printf "%s,pod=~\"%s|%s\"" $namespace $master $secondary }}
{{- $masters := printf "%s,pod=~\"%s\"" $namespace $master }}
{{- $secondaries := printf "%s,pod=~\"%s\"" $namespace $secondary }}
{{- $masterClaim := printf "%s-master|%s-data" $name $master }}
{{- $claims := printf "%s,persistentvolumeclaim=~\"%s|data-%s\"" $namespace $masterClaim $secondary }}
{{- $unreadyMasters := printf "(kube_pod_status_ready{%s,condition=\"true\"} == 0 unless on (pod) kube_pod_status_phase{%s,phase=~\"Failed|Succeeded\"} == 1)" $masters $masters }}
{{- $deployment := printf "%s,deployment=\"%s-master\"" $namespace $name }}
{{- $tooFewMasters := printf "kube_deployment_status_replicas_available{%s} < kube_deployment_spec_replicas{%s}" $deployment $deployment }}
{{- $advances := printf "(changes(replog_last_sequence{%s}[5m]) > 0 or changes(replog_kept_bytes{%s}[5m]) > 0)" $nodes $nodes }}
{{- $copies := printf "(replog_ready{%s} == 0 and %s)" $nodes $advances }}
{{- /* A rate needs two scrapes in its range, and an alert must wait longer than one burst stays in that range. */}}
{{- $interval := $.Values.metrics.serviceMonitor.interval | default "30s" }}
{{- $millis := mul (regexFind "[0-9]+" $interval | atoi) (get (dict "ms" 1 "s" 1000 "m" 60000 "h" 3600000) (regexFind "[a-z]+" $interval)) }}
{{- $rangeMinutes := ternary (div (add (mul 3 $millis) 59999) 60000) 2 (gt $millis 60000) }}
{{- $routing := toYaml (dict "namespace" $.Release.Namespace "release" $.Release.Name) }}
# Alerts on metrics of the nodes (/prometheus), of Prometheus, of the kubelet and of kube-state-metrics.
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
          expr: kube_deployment_status_replicas_available{ {{- $deployment }}} == 0
          for: 1m
          labels:
            severity: critical
            {{- $routing | nindent 12 }}
          annotations:
            summary: No master of {{ $name }} is ready; appends fail
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#no-master-leads") | nindent 12 }}
        - alert: ReplogSecondaryNotReady
          expr: kube_statefulset_status_replicas_ready{namespace={{ $.Release.Namespace | quote }},statefulset={{ include "replog.secondary" $ | quote }}} + on () group_left () (count({{ $copies }} and on (pod) replog_role{ {{- $nodes }},role="SECONDARY"} == 1) or vector(0)) < kube_statefulset_replicas{namespace={{ $.Release.Namespace | quote }},statefulset={{ include "replog.secondary" $ | quote }}}
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: A secondary of {{ $name }} is not ready; appends with w=all wait
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#on-kubernetes") | nindent 12 }}
        - alert: ReplogDiskFillsUp
          expr: |
            (replog_disk_free_bytes{ {{- $nodes }}} < (replog_log_bytes{ {{- $nodes }}} + replog_kept_bytes{ {{- $nodes }}}) / 9 or replog_disk_free_bytes{ {{- $nodes }}} < 2^28
            or replog_disk_free_bytes{ {{- $nodes }}} - replog_compaction_backfill_bytes{ {{- $nodes }}} < (replog_disk_eviction_bytes{ {{- $nodes }}} > 0) * 4 / 3)
            unless (replog_disk_free_bytes{ {{- $masters }}} and on () kubelet_volume_stats_capacity_bytes{ {{- $namespace }},persistentvolumeclaim=~"{{ $masterClaim }}"})
            unless (replog_disk_free_bytes{ {{- $secondaries }}} and on () kubelet_volume_stats_capacity_bytes{ {{- $namespace }},persistentvolumeclaim=~"data-{{ $secondary }}"})
            or kubelet_volume_stats_available_bytes{ {{- $claims }}} / kubelet_volume_stats_capacity_bytes < 0.1
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The disk of {{ "{{ $labels.pod }}" }}{{ "{{ $labels.persistentvolumeclaim }}" }} fills up
            description: Less than 10 % of its room, or less than 256 MiB, is free, and a full disk refuses appends. Or a master's emptyDir has less than 20 % free after its backfill, of the machine's disk or of its limit for ephemeral-storage, and Kubernetes may soon evict it.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-disk-is-full") | nindent 12 }}
        - alert: ReplogNotWritable
          expr: (sum(replog_writable{ {{- $nodes }}}) or vector(0)) < 1
          for: 1m
          labels:
            severity: critical
            {{- $routing | nindent 12 }}
          annotations:
            summary: {{ $name }} takes no appends
            description: No node takes appends, so every append is refused. Reads work.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#appends-are-refused-with-503-reads-work") | nindent 12 }}
        - alert: ReplogTwoWritable
          expr: sum(replog_writable{ {{- $nodes }}}) > 1
          for: 2m
          labels:
            severity: critical
            {{- $routing | nindent 12 }}
          annotations:
            summary: Two masters of {{ $name }} take appends
            description: Prometheus scrapes two clusters as one, or old nodes have continued their log after a recovery.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#two-masters-accept-appends") | nindent 12 }}
        - alert: ReplogRequestsFail
          # The range is shorter than the wait, so one burst of failures does not fire.
          expr: |
            (sum by (pod, route) (
              increase(replog_http_responses_total{ {{- $nodes }},route!~"probe|dashboard|node",code=~"5.."}[{{ $rangeMinutes }}m])
              or increase(replog_http_aborted_responses_total{ {{- $nodes }},route!~"probe|dashboard|node"}[{{ $rangeMinutes }}m])
            ) >= 5) / sum by (pod, route) (increase(replog_http_responses_total{ {{- $nodes }}}[{{ $rangeMinutes }}m])) > 0.01
          for: {{ add $rangeMinutes 3 }}m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Requests fail on node {{ "{{ $labels.pod }}" }}
            description: Over 1 % of its requests of the route {{ "{{ $labels.route }}" }} get a 5xx, or break off. Its log names the cause in the line "a request failed".
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#requests-get-a-5xx") | nindent 12 }}
        - alert: ReplogRequestsDenied
          expr: |
            (sum by (pod, route) (increase(replog_http_responses_total{ {{- $nodes }},route!~"probe|dashboard|node",code=~"401|403",problem!="producer-fenced"}[{{ $rangeMinutes }}m])) >= 5)
            / sum by (pod, route) (increase(replog_http_responses_total{ {{- $nodes }}}[{{ $rangeMinutes }}m])) > 0.5
          for: {{ add $rangeMinutes 3 }}m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} denies requests
            description: Over half of its requests of the route {{ "{{ $labels.route }}" }} get 401 or 403. Tokens are wrong or have expired, or its clock is wrong.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#requests-get-401-or-403") | nindent 12 }}
        - alert: ReplogLimitNear
          expr: replog_limit_used_ratio{ {{- $nodes }}} > 0.8 or increase(replog_limit_exceeded_total{ {{- $nodes }}}[{{ $rangeMinutes }}m]) > 0
          for: {{ add $rangeMinutes 3 }}m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} nears its limit of {{ "{{ $labels.limit }}" }}
            description: It uses over 80 % of the limit, or has exceeded it. At the limit, clients get 503 or lose their connections.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-limit-is-nearly-reached") | nindent 12 }}
        - alert: ReplogNodeDown
          {{- /*
          A pod is down if its scrapes fail, or if it is a missing master whose copy does not advance. A container that runs, and has not
          been scraped since its start, still checks or repairs its log. The last line finds masters for which there is no pod.
          */}}
          expr: |
            max by (pod) (
              up{ {{- $nodes }}} == 0 and on (job) last_over_time(replog_epoch{ {{- $nodes }}}[1d])
              or {{ $unreadyMasters }} and on () {{ $tooFewMasters }} unless on (pod) {{ $advances }}
            )
            unless on (pod) (kube_pod_container_status_running{ {{- $nodes }},container="replog"} == 1
              and on (pod) kube_pod_status_ready{ {{- $nodes }},condition="true"} == 0
              unless on (pod) max by (pod) (last_over_time(process_start_time_seconds{ {{- $nodes }}}[1d])) > max by (pod) (kube_pod_container_state_started{ {{- $nodes }},container="replog"}) - 5)
            or max by (deployment) ({{ $tooFewMasters }}) unless on () {{ $unreadyMasters }}
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }}{{ "{{ $labels.deployment }}" }} is down
            description: It does not serve, or Prometheus cannot scrape it. Until it is back, the cluster survives fewer failures.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-node-is-down") | nindent 12 }}
        - alert: ReplogNodeRestarts
          expr: |
            max by (pod) (
              changes(process_start_time_seconds{ {{- $nodes }}}[30m]) and on (job, instance) last_over_time(replog_epoch{ {{- $nodes }}}[30m])
              or changes(kube_pod_container_status_restarts_total{ {{- $nodes }},container="replog"}[30m])
            ) >= 3
          for: 0m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} keeps restarting
            description: It has restarted three times in 30 minutes. The end of its log before each start names the cause.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-node-keeps-restarting") | nindent 12 }}
        - alert: ReplogNoSpareCopy
          expr: max by (namespace) (replog_copies_available{ {{- $nodes }}}) <= max by (namespace) (replog_copies_majority{ {{- $nodes }}}) and max by (namespace) (replog_copies{ {{- $nodes }}}) > 2 unless on () {{ $copies }}
          for: 10m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: {{ $name }} bears no further loss
            description: Just a majority of the copies answers. One less, and appends are refused.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-node-is-down") | nindent 12 }}
        - alert: ReplogSecondaryNotHealthy
          expr: replog_secondary_status{ {{- $nodes }},status="HEALTHY"} == 0 and on (pod) replog_writable{ {{- $nodes }}} == 1
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The master does not hear {{ "{{ $labels.secondary }}" }}
            description: The secondary is down, or cut off from the master. Appends that want all copies wait for it.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#the-master-does-not-hear-a-secondary") | nindent 12 }}
        - alert: ReplogSecondaryFallsBehind
          # A secondary without a vote is joining, and may lag while its copy advances.
          expr: |
            replog_secondary_lag{ {{- $nodes }}} > 0
            and replog_secondary_last_sequence{ {{- $nodes }}} < ignoring (secondary) group_left () replog_last_sequence{ {{- $nodes }}} offset 5m
            and on (pod) replog_writable{ {{- $nodes }}} == 1
            unless (replog_secondary_voting{ {{- $nodes }}} == 0 and changes(replog_secondary_last_sequence{ {{- $nodes }}}[5m]) > 0)
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Secondary {{ "{{ $labels.secondary }}" }} does not catch up
            description: For five minutes, it has lacked entries that are over five minutes old. Appends that want all copies wait for it.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-secondary-falls-behind") | nindent 12 }}
        - alert: ReplogStandbyFallsBehind
          # resets() counts falls. A standby that catches up has a lag that falls and never rises.
          expr: min_over_time(replog_standby_lag{ {{- $nodes }}}[5m]) > 1000 and on (pod) replog_writable{ {{- $nodes }}} == 1 unless resets(replog_standby_lag{ {{- $nodes }}}[5m]) >= clamp_min(changes(replog_standby_lag{ {{- $nodes }}}[5m]), 1)
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: A standby of replog does not catch up
            description: It has been more than 1000 entries behind for ten minutes, and its lag does not fall steadily. In a takeover, appends wait until it has copied them. replog status names the standby.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-standby-falls-behind") | nindent 12 }}
        - alert: ReplogAppendsWait
          expr: max(replog_appends_waiting{ {{- $nodes }}}) > 1000
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Appends of {{ $name }} wait for their copies
            description: More than 1000 wait. A node that they want is away or slow.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#appends-hang-or-get-202") | nindent 12 }}
        - alert: ReplogAppendsRefused
          expr: sum by (reason) (rate(replog_append_refusals_total{ {{- $nodes }},reason=~"no-quorum|not-active|overloaded|disk-full|disk-failed"}[{{ $rangeMinutes }}m])) > 0
          for: {{ add $rangeMinutes 3 }}m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Appends are refused for {{ "{{ $labels.reason }}" }}
            description: Not for what was asked, but for what the cluster lacks.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#appends-are-refused-with-503-reads-work") | nindent 12 }}
        - alert: ReplogAppendsSlow
          expr: histogram_quantile(0.99, sum by (le) (rate(replog_append_seconds_bucket{ {{- $nodes }},outcome="satisfied"}[5m]))) > 1
          for: 10m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: One of a hundred appends of {{ $name }} takes over 1 s
            description: Look at the slowest secondary that they want, and at replog_log_sync_seconds.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#appends-hang-or-get-202") | nindent 12 }}
        - alert: ReplogDiskTakesNoEntries
          expr: replog_disk_writable{ {{- $nodes }}} == 0
          for: 1m
          labels:
            severity: critical
            {{- $routing | nindent 12 }}
          annotations:
            summary: The disk of node {{ "{{ $labels.pod }}" }} takes no entries
            description: The disk is full or has failed. The node stores no copies, and accepts no appends if it is the master.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-disk-is-full") | nindent 12 }}
        - alert: ReplogDiskStalled
          expr: replog_condition{ {{- $nodes }},condition="DISK_STALLED"} == 1
          for: 1m
          labels:
            severity: critical
            {{- $routing | nindent 12 }}
          annotations:
            summary: The disk of node {{ "{{ $labels.pod }}" }} is stalled
            description: The node answers, but its fsyncs take 5 s or longer. Appends that need its copy wait.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-node-is-sick") | nindent 12 }}
        - alert: ReplogNodeSlow
          expr: max without (condition) (replog_condition{ {{- $nodes }},condition=~"DISK_STALLED|DISK_SLOW|SLOW"}) == 1
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} is slow
            description: Its disk, processor or network delays appends. replog status names the condition and its remedy.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-node-is-sick") | nindent 12 }}
        - alert: ReplogDamageFound
          # The counter can be above 0 at the first scrape of a process, which increase() does not see.
          expr: |
            increase(replog_damage_found_total{ {{- $nodes }}}[1h]) > 0
            or replog_damage_found_total{ {{- $nodes }}} > 0 and on (job, instance) process_uptime_seconds{ {{- $nodes }}} < 3600
            or replog_damage_found_total{ {{- $nodes }}} > 0 unless last_over_time(replog_damage_found_total{ {{- $nodes }}}[1h] offset 1h)
          for: 0m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} found damage in its log
            description: The node repairs its log from the other copies. Check its disk.
            {{- include "replog.runbook" (list $ "docs/operate/recovery.md#a-log-is-damaged") | nindent 12 }}
        - alert: ReplogEntriesRolledBack
          # The counter can be above 0 at the first scrape of a process, which increase() does not see.
          expr: |
            increase(replog_rolled_back_entries_total{ {{- $nodes }}}[1h]) > 0
            or replog_rolled_back_entries_total{ {{- $nodes }}} > 0 and on (job, instance) process_uptime_seconds{ {{- $nodes }}} < 3600
            or replog_rolled_back_entries_total{ {{- $nodes }}} > 0 unless last_over_time(replog_rolled_back_entries_total{ {{- $nodes }}}[1h] offset 1h)
          for: 0m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Node {{ "{{ $labels.pod }}" }} has cut entries that were never committed
            description: They are in rolled-back-*.ndjson of its data directory.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#entries-were-rolled-back") | nindent 12 }}
        - alert: ReplogArchiveBehind
          expr: max(replog_archive_lag_seconds{ {{- $nodes }}}) > 300
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The archive of {{ $name }} is behind
            description: A restore would lack the newest entries, and retention cannot remove them from the disks.
            {{- include "replog.runbook" (list $ "docs/operate/backup.md#the-archive-is-behind") | nindent 12 }}
        - alert: ReplogArchiveHasGap
          expr: max(replog_archive_missing_entries{ {{- $nodes }}}) > 0
          for: 0m
          labels:
            severity: critical
            {{- $routing | nindent 12 }}
          annotations:
            summary: The archive of {{ $name }} lacks entries
            description: No restore can cross the gap, and retention waits until somebody fills or accepts it.
            {{- include "replog.runbook" (list $ "docs/operate/backup.md#gaps") | nindent 12 }}
        - alert: ReplogArchiveFails
          expr: max(replog_archive_error{ {{- $nodes }}}) > 0
          for: 10m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The archive of {{ $name }} has an error
            description: The object storage fails, has vanished or has a gap, or a master lacks the URL. That master trims nothing.
            {{- include "replog.runbook" (list $ "docs/operate/backup.md#the-archive-is-behind") | nindent 12 }}
        - alert: ReplogStreamHoldsRetention
          expr: max by (stream) (replog_stream_holds_retention{ {{- $nodes }}}) > 0
          for: 15m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The stream {{ "{{ $labels.stream }}" }} holds the retention of {{ $name }} back
            description: The log grows beyond its retention while this stream needs its oldest entries. Compaction ends that, unless it is off or waits.
            {{- include "replog.runbook" (list $ "docs/operate/disk-space.md#a-stream-holds-retention-back") | nindent 12 }}
        - alert: ReplogDiskNearsReserve
          expr: replog_streams_disk_free_bytes{ {{- $nodes }}} < replog_streams_disk_warning_bytes{ {{- $nodes }}}
          for: 1m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The disk of node {{ "{{ $labels.pod }}" }} nears its reserve
            description: At the reserve, appends get 507. Enlarge the disk, or remove any other files from it. Only if neither helps, delete the oldest streams and trim the log.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-disk-is-full") | nindent 12 }}
        - alert: ReplogStreamTableFillsUp
          expr: max(replog_streams_memory_bytes{ {{- $nodes }}} / replog_streams_memory_limit_bytes{ {{- $nodes }}}) > 0.9
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The table of streams of {{ $name }} is almost full
            description: At the limit, new streams, producers and readers get 507.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-request-to-a-stream-fails") | nindent 12 }}
        - alert: ReplogCompactionWaits
          expr: max(replog_compaction_held{ {{- $nodes }}}) > 0 and (max(replog_compaction_dead_bytes{ {{- $nodes }}}) > 2^30 or max(replog_compaction_state{ {{- $nodes }}}) == 1)
          for: 30m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The compaction of {{ $name }} waits
            description: It cannot start, or cannot free over 1 GiB. replog status names the cause.
            {{- include "replog.runbook" (list $ "docs/operate/disk-space.md#what-compaction-waits-for") | nindent 12 }}
        - alert: ReplogCompactionStepRefused
          expr: sum(increase(replog_compaction_refused_steps_total{ {{- $nodes }}}[1h])) > 0
          labels:
            severity: critical
            {{- $routing | nindent 12 }}
          annotations:
            summary: The audit of {{ $name }} has refused a step of compaction
            description: A bug would have deleted live data. Nothing is lost, but trims and erasures may wait, and the disks grow.
            {{- include "replog.runbook" (list $ "docs/operate/disk-space.md#the-audit-has-refused-a-step") | nindent 12 }}
        - alert: ReplogErasureOverdue
          expr: max(replog_erasure_pending_age_seconds{ {{- $nodes }}}) > 30 * 3600
          for: 10m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: An erasure of {{ $name }} is overdue
            description: It has not ended within 30 hours. replog status names the cause.
            {{- include "replog.runbook" (list $ "docs/operate/erasure.md#what-an-erasure-waits-for") | nindent 12 }}
        {{- if ($.Values.erase).schedule }}
        - alert: ReplogScheduledErasureMissed
          expr: max(replog_erasure_completed_age_seconds{ {{- $nodes }}}) > {{ include "replog.eraseMaxAge" $ }}
          for: 10m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: No erasure of {{ $name }} has ended on schedule
            description: The job {{ $name }}-erase fails or does not run. Its log or replog status names the cause.
            {{- include "replog.runbook" (list $ "docs/operate/erasure.md#erase-on-a-schedule") | nindent 12 }}
        {{- end }}
        - alert: ReplogKeptFileMissing
          expr: max(replog_compaction_missing_files{ {{- $nodes }}} unless resets(replog_compaction_missing_files{ {{- $nodes }}}[10m]) >= clamp_min(changes(replog_compaction_missing_files{ {{- $nodes }}}[10m]), 1) unless replog_compaction_backfill_bytes{ {{- $nodes }}} > 0) > 0
          for: 30m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: A node of {{ $name }} lacks kept files
            description: These files have fewer copies, and compaction may wait for them.
            {{- include "replog.runbook" (list $ "docs/operate/recovery.md#a-kept-file-is-damaged-or-lost") | nindent 12 }}
        - alert: ReplogBackfillStalled
          expr: replog_compaction_backfill_bytes{ {{- $nodes }}} > 0 and resets(replog_compaction_backfill_bytes{ {{- $nodes }}}[5m]) == 0
          for: 10m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Master {{ "{{ $labels.pod }}" }} no longer fetches its kept files
            description: The old data has fewer copies, and that master needs a secondary to read it.
            {{- include "replog.runbook" (list $ "docs/operate/kubernetes.md#a-new-master-fetches-the-kept-files") | nindent 12 }}
        - alert: ReplogDiscoveryDown
          expr: replog_discovery_down{ {{- $nodes }}} == 1
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Master {{ "{{ $labels.pod }}" }} cannot read the Kubernetes API
            description: Appends go on, but secondaries may be unable to join, leave or move. replog status quotes the error. A 403 means that the masters have lost their Role or RoleBinding.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#what-the-master-hears-from-the-kubernetes-api") | nindent 12 }}
        - alert: ReplogWorkWaits
          expr: max by (reader, prefix) (replog_pool_oldest_wait_seconds{ {{- $nodes }}}) > 900
          for: 1m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Work in a pool of {{ $name }} waits too long
            description: The oldest work of the reader {{ "{{ $labels.reader }}" }} has been unfinished for over 15 minutes. Its workers are dead, hang, fail or are too few.
            {{- include "replog.runbook" (list $ "docs/use/workers.md#see-what-is-stuck") | nindent 12 }}
        - alert: ReplogPoolVanished
          # The gauge is also missing while nobody leads, and while the scrapes of the active master fail.
          expr: last_over_time((max by (reader, prefix) (replog_pool_backlog_streams{ {{- $nodes }}}))[1d:1m]) > 0 unless max by (reader, prefix) (replog_pool_backlog_streams{ {{- $nodes }}}) and on () replog_writable{ {{- $nodes }}} == 1
          for: 5m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: A pool of {{ $name }} with a backlog has no workers
            description: The reader {{ "{{ $labels.reader }}" }} had unfinished work, and no worker has claimed at the present master. Its workers are probably dead.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-pool-has-no-workers") | nindent 12 }}
        - alert: ReplogWorkKeepsFailing
          expr: max by (reader, prefix) (replog_pool_failing_streams{ {{- $nodes }}}) > 0
          for: 10m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Work in a pool of {{ $name }} keeps failing
            description: The reader {{ "{{ $labels.reader }}" }} has had failing streams for 10 minutes. replog pool show names them and their errors.
            {{- include "replog.runbook" (list $ "docs/use/workers.md#see-what-is-stuck") | nindent 12 }}
        - alert: ReplogJobsParked
          # A takeover ends no parking, but the gauge is missing until the new master has counted the jobs. So the alert keeps the last value.
          expr: last_over_time((max by (reader, prefix) (replog_pool_parked_streams{ {{- $nodes }}}))[1h:1m]) > 0
          for: 1m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: Jobs in a pool of {{ $name }} are parked
            description: The reader {{ "{{ $labels.reader }}" }} has parked jobs. Each holds back its stream until you retry or skip it.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#jobs-are-parked") | nindent 12 }}
        - alert: ReplogJobsDropped
          # The counter begins anew at a takeover, and can be above 0 at its first scrape, which increase() does not see. Such a count is new only if Prometheus has scraped the node without it.
          expr: |
            max by (reader, prefix) (
              increase(replog_pool_dropped_appends_total{ {{- $nodes }}}[1h]) > 0
              or last_over_time(replog_pool_dropped_appends_total{ {{- $nodes }}}[1h]) > 0 unless last_over_time(replog_pool_dropped_appends_total{ {{- $nodes }}}[1h] offset 1h)
                and count_over_time(replog_pool_dropped_appends_total{ {{- $nodes }}}[1h]) < on (job, instance) group_left () max by (job, instance) (count_over_time(replog_role{ {{- $nodes }},role="MASTER"}[1h]))
              or replog_pool_dropped_appends_total{ {{- $nodes }}} > 0 and on (job, instance) process_uptime_seconds{ {{- $nodes }}} < 3600
              or replog_pool_dropped_appends_total{ {{- $nodes }}} > 0 and on (job, instance) min_over_time(replog_role{ {{- $nodes }},role="MASTER"}[1h]) == 0
            )
          for: 0m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: A pool of {{ $name }} has lost jobs undone
            description: An expiry, a deletion, a cap or a cut has taken appends that the reader {{ "{{ $labels.reader }}" }} had not finished. No worker will get them.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#a-pool-has-lost-jobs") | nindent 12 }}
        - alert: ReplogCertificateExpires
          # Prometheus cannot scrape a node whose certificate has expired, so the alert keeps the last value.
          expr: last_over_time(replog_certificate_expiring{ {{- $nodes }}}[1d]) == 1 and on (pod, instance) up{ {{- $nodes }}}
          for: 0m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The certificate of node {{ "{{ $labels.pod }}" }} expires
            description: The certificate or its authority has less than a tenth of its validity left. After its end, nodes and clients reject this node. replog status has the date.
            {{- include "replog.runbook" (list $ "docs/operate/security.md#a-certificate-expires") | nindent 12 }}
        - alert: ReplogManyTakeovers
          # Counts how often a standby became the master. A rolling restart can cause that once for each master.
          expr: |
            sum(changes(replog_role{ {{- $nodes }},role="MASTER"}[1h]) - resets(replog_role{ {{- $nodes }},role="MASTER"}[1h]))
            > clamp_min(max_over_time(count(replog_role{ {{- $nodes }},role="SECONDARY"} == 0)[1h:1m]), 3)
          for: 0m
          labels:
            severity: warning
            {{- $routing | nindent 12 }}
          annotations:
            summary: The master of {{ $name }} changes often
            description: It has changed over three times in an hour. Masters restart, are sick, or do not hear the secondaries.
            {{- include "replog.runbook" (list $ "docs/operate/troubleshooting.md#the-master-changes-often") | nindent 12 }}
{{- end }}
{{- end }}
