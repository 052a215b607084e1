# Made from helm/replog; write it again with:
#   mvn -q -Dtest=ChartFilesTest -Dchart.files=write test
groups:
  - name: replog
    rules:
      - alert: ReplogDiskFillsUp
        expr: |
          (replog_disk_free_bytes < (replog_log_bytes + replog_kept_bytes) / 9 or replog_disk_free_bytes < 2^28
          or replog_disk_free_bytes - replog_compaction_backfill_bytes < (replog_disk_eviction_bytes > 0) * 4 / 3)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} fills up
          description: Less than 10 % of its room, or less than 256 MiB, is free, and a full disk refuses appends. Or a master's emptyDir has less than 20 % free after its backfill, of the machine's disk or of its limit for ephemeral-storage, and Kubernetes may soon evict it.
          runbook: docs/operate/troubleshooting.md#a-disk-is-full
      - alert: ReplogNotWritable
        expr: (sum(replog_writable) or vector(0)) < 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: replog takes no appends
          description: No node takes appends, so every append is refused. Reads work.
          runbook: docs/operate/troubleshooting.md#appends-are-refused-with-503-reads-work
      - alert: ReplogTwoWritable
        expr: sum(replog_writable) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Two masters of replog take appends
          description: Prometheus scrapes two clusters as one, or old nodes have continued their log after a recovery.
          runbook: docs/operate/troubleshooting.md#two-masters-accept-appends
      - alert: ReplogRequestsFail
        # The range is shorter than the wait, so one burst of failures does not fire.
        expr: |
          (sum by (job, instance, route) (
            increase(replog_http_responses_total{route!~"probe|dashboard|node",code=~"5.."}[2m])
            or increase(replog_http_aborted_responses_total{route!~"probe|dashboard|node"}[2m])
          ) >= 5) / sum by (job, instance, route) (increase(replog_http_responses_total[2m])) > 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Requests fail on node {{ $labels.instance }}
          description: Over 1 % of its requests of the route {{ $labels.route }} get a 5xx, or break off. Its log names the cause in the line "a request failed".
          runbook: docs/operate/troubleshooting.md#requests-get-a-5xx
      - alert: ReplogRequestsDenied
        expr: |
          (sum by (job, instance, route) (increase(replog_http_responses_total{route!~"probe|dashboard|node",code=~"401|403",problem!="producer-fenced"}[2m])) >= 5)
          / sum by (job, instance, route) (increase(replog_http_responses_total[2m])) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.instance }} denies requests
          description: Over half of its requests of the route {{ $labels.route }} get 401 or 403. Tokens are wrong or have expired, or its clock is wrong.
          runbook: docs/operate/troubleshooting.md#requests-get-401-or-403
      - alert: ReplogLimitNear
        expr: replog_limit_used_ratio > 0.8 or increase(replog_limit_exceeded_total[2m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.instance }} nears its limit of {{ $labels.limit }}
          description: It uses over 80 % of the limit, or has exceeded it. At the limit, clients get 503 or lose their connections.
          runbook: docs/operate/troubleshooting.md#a-limit-is-nearly-reached
      - alert: ReplogNodeDown
        expr: |
          max by (job, instance) (
            up == 0 and on (job) last_over_time(replog_epoch[1d])
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.instance }} is down
          description: It does not serve, or Prometheus cannot scrape it. Until it is back, the cluster survives fewer failures.
          runbook: docs/operate/troubleshooting.md#a-node-is-down
      - alert: ReplogNodeRestarts
        expr: |
          max by (job, instance) (
            changes(process_start_time_seconds[30m]) and on (job, instance) last_over_time(replog_epoch[30m])
          ) >= 3
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.instance }} keeps restarting
          description: It has restarted three times in 30 minutes. The end of its log before each start names the cause.
          runbook: docs/operate/troubleshooting.md#a-node-keeps-restarting
      - alert: ReplogNoSpareCopy
        expr: max by (job) (replog_copies_available) <= max by (job) (replog_copies_majority) and max by (job) (replog_copies) > 2 unless on () (replog_ready == 0 and (changes(replog_last_sequence[5m]) > 0 or changes(replog_kept_bytes[5m]) > 0))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: replog bears no further loss
          description: Just a majority of the copies answers. One less, and appends are refused.
          runbook: docs/operate/troubleshooting.md#a-node-is-down
      - alert: ReplogSecondaryNotHealthy
        expr: replog_secondary_status{status="HEALTHY"} == 0 and on (instance) replog_writable == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The master does not hear {{ $labels.secondary }}
          description: The secondary is down, or cut off from the master. Appends that want all copies wait for it.
          runbook: docs/operate/troubleshooting.md#the-master-does-not-hear-a-secondary
      - alert: ReplogSecondaryFallsBehind
        # A secondary without a vote is joining, and may lag while its copy advances.
        expr: |
          replog_secondary_lag > 0
          and replog_secondary_last_sequence < ignoring (secondary) group_left () replog_last_sequence offset 5m
          and on (instance) replog_writable == 1
          unless (replog_secondary_voting == 0 and changes(replog_secondary_last_sequence[5m]) > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Secondary {{ $labels.secondary }} does not catch up
          description: For five minutes, it has lacked entries that are over five minutes old. Appends that want all copies wait for it.
          runbook: docs/operate/troubleshooting.md#a-secondary-falls-behind
      - alert: ReplogStandbyFallsBehind
        # resets() counts falls. A standby that catches up has a lag that falls and never rises.
        expr: min_over_time(replog_standby_lag[5m]) > 1000 and on (instance) replog_writable == 1 unless resets(replog_standby_lag[5m]) >= clamp_min(changes(replog_standby_lag[5m]), 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A standby of replog does not catch up
          description: It has been more than 1000 entries behind for ten minutes, and its lag does not fall steadily. In a takeover, appends wait until it has copied them. replog status names the standby.
          runbook: docs/operate/troubleshooting.md#a-standby-falls-behind
      - alert: ReplogAppendsWait
        expr: max(replog_appends_waiting) > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Appends of replog wait for their copies
          description: More than 1000 wait. A node that they want is away or slow.
          runbook: docs/operate/troubleshooting.md#appends-hang-or-get-202
      - alert: ReplogAppendsRefused
        expr: sum by (reason) (rate(replog_append_refusals_total{reason=~"no-quorum|not-active|overloaded|disk-full|disk-failed"}[2m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Appends are refused for {{ $labels.reason }}
          description: Not for what was asked, but for what the cluster lacks.
          runbook: docs/operate/troubleshooting.md#appends-are-refused-with-503-reads-work
      - alert: ReplogAppendsSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(replog_append_seconds_bucket{outcome="satisfied"}[5m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: One of a hundred appends of replog takes over 1 s
          description: Look at the slowest secondary that they want, and at replog_log_sync_seconds.
          runbook: docs/operate/troubleshooting.md#appends-hang-or-get-202
      - alert: ReplogDiskTakesNoEntries
        expr: replog_disk_writable == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The disk of node {{ $labels.instance }} takes no entries
          description: The disk is full or has failed. The node stores no copies, and accepts no appends if it is the master.
          runbook: docs/operate/troubleshooting.md#a-disk-is-full
      - alert: ReplogDiskStalled
        expr: replog_condition{condition="DISK_STALLED"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The disk of node {{ $labels.instance }} is stalled
          description: The node answers, but its fsyncs take 5 s or longer. Appends that need its copy wait.
          runbook: docs/operate/troubleshooting.md#a-node-is-sick
      - alert: ReplogNodeSlow
        expr: max without (condition) (replog_condition{condition=~"DISK_STALLED|DISK_SLOW|SLOW"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.instance }} is slow
          description: Its disk, processor or network delays appends. replog status names the condition and its remedy.
          runbook: docs/operate/troubleshooting.md#a-node-is-sick
      - alert: ReplogDamageFound
        # The counter can be above 0 at the first scrape of a process, which increase() does not see.
        expr: |
          increase(replog_damage_found_total[1h]) > 0
          or replog_damage_found_total > 0 and on (job, instance) process_uptime_seconds < 3600
          or replog_damage_found_total > 0 unless last_over_time(replog_damage_found_total[1h] offset 1h)
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.instance }} found damage in its log
          description: The node repairs its log from the other copies. Check its disk.
          runbook: docs/operate/recovery.md#a-log-is-damaged
      - alert: ReplogEntriesRolledBack
        # The counter can be above 0 at the first scrape of a process, which increase() does not see.
        expr: |
          increase(replog_rolled_back_entries_total[1h]) > 0
          or replog_rolled_back_entries_total > 0 and on (job, instance) process_uptime_seconds < 3600
          or replog_rolled_back_entries_total > 0 unless last_over_time(replog_rolled_back_entries_total[1h] offset 1h)
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.instance }} has cut entries that were never committed
          description: They are in rolled-back-*.ndjson of its data directory.
          runbook: docs/operate/troubleshooting.md#entries-were-rolled-back
      - alert: ReplogArchiveBehind
        expr: max(replog_archive_lag_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The archive of replog is behind
          description: A restore would lack the newest entries, and retention cannot remove them from the disks.
          runbook: docs/operate/backup.md#the-archive-is-behind
      - alert: ReplogArchiveHasGap
        expr: max(replog_archive_missing_entries) > 0
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: The archive of replog lacks entries
          description: No restore can cross the gap, and retention waits until somebody fills or accepts it.
          runbook: docs/operate/backup.md#gaps
      - alert: ReplogArchiveFails
        expr: max(replog_archive_error) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The archive of replog has an error
          description: The object storage fails, has vanished or has a gap, or a master lacks the URL. That master trims nothing.
          runbook: docs/operate/backup.md#the-archive-is-behind
      - alert: ReplogStreamHoldsRetention
        expr: max by (stream) (replog_stream_holds_retention) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The stream {{ $labels.stream }} holds the retention of replog back
          description: The log grows beyond its retention while this stream needs its oldest entries. Compaction ends that, unless it is off or waits.
          runbook: docs/operate/disk-space.md#a-stream-holds-retention-back
      - alert: ReplogDiskNearsReserve
        expr: replog_streams_disk_free_bytes < replog_streams_disk_warning_bytes
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The disk of node {{ $labels.instance }} nears its reserve
          description: At the reserve, appends get 507. Enlarge the disk, or remove any other files from it. Only if neither helps, delete the oldest streams and trim the log.
          runbook: docs/operate/troubleshooting.md#a-disk-is-full
      - alert: ReplogStreamTableFillsUp
        expr: max(replog_streams_memory_bytes / replog_streams_memory_limit_bytes) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The table of streams of replog is almost full
          description: At the limit, new streams, producers and readers get 507.
          runbook: docs/operate/troubleshooting.md#a-request-to-a-stream-fails
      - alert: ReplogCompactionWaits
        expr: max(replog_compaction_held) > 0 and (max(replog_compaction_dead_bytes) > 2^30 or max(replog_compaction_state) == 1)
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The compaction of replog waits
          description: It cannot start, or cannot free over 1 GiB. replog status names the cause.
          runbook: docs/operate/disk-space.md#what-compaction-waits-for
      - alert: ReplogCompactionStepRefused
        expr: sum(increase(replog_compaction_refused_steps_total[1h])) > 0
        labels:
          severity: critical
        annotations:
          summary: The audit of replog has refused a step of compaction
          description: A bug would have deleted live data. Nothing is lost, but trims and erasures may wait, and the disks grow.
          runbook: docs/operate/disk-space.md#the-audit-has-refused-a-step
      - alert: ReplogErasureOverdue
        expr: max(replog_erasure_pending_age_seconds) > 30 * 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: An erasure of replog is overdue
          description: It has not ended within 30 hours. replog status names the cause.
          runbook: docs/operate/erasure.md#what-an-erasure-waits-for
      - alert: ReplogKeptFileMissing
        expr: max(replog_compaction_missing_files unless resets(replog_compaction_missing_files[10m]) >= clamp_min(changes(replog_compaction_missing_files[10m]), 1) unless replog_compaction_backfill_bytes > 0) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: A node of replog lacks kept files
          description: These files have fewer copies, and compaction may wait for them.
          runbook: docs/operate/recovery.md#a-kept-file-is-damaged-or-lost
      - alert: ReplogBackfillStalled
        expr: replog_compaction_backfill_bytes > 0 and resets(replog_compaction_backfill_bytes[5m]) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Master {{ $labels.instance }} no longer fetches its kept files
          description: The old data has fewer copies, and that master needs a secondary to read it.
      - alert: ReplogDiscoveryDown
        expr: replog_discovery_down == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Master {{ $labels.instance }} cannot read the Kubernetes API
          description: Appends go on, but secondaries may be unable to join, leave or move. replog status quotes the error. A 403 means that the masters have lost their Role or RoleBinding.
      - alert: ReplogWorkWaits
        expr: max by (reader, prefix) (replog_pool_oldest_wait_seconds) > 900
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Work in a pool of replog waits too long
          description: The oldest work of the reader {{ $labels.reader }} has been unfinished for over 15 minutes. Its workers are dead, hang, fail or are too few.
          runbook: docs/use/workers.md#see-what-is-stuck
      - alert: ReplogPoolVanished
        # The gauge is also missing while nobody leads, and while the scrapes of the active master fail.
        expr: last_over_time((max by (reader, prefix) (replog_pool_backlog_streams))[1d:1m]) > 0 unless max by (reader, prefix) (replog_pool_backlog_streams) and on () replog_writable == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A pool of replog with a backlog has no workers
          description: The reader {{ $labels.reader }} had unfinished work, and no worker has claimed at the present master. Its workers are probably dead.
          runbook: docs/operate/troubleshooting.md#a-pool-has-no-workers
      - alert: ReplogWorkKeepsFailing
        expr: max by (reader, prefix) (replog_pool_failing_streams) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Work in a pool of replog keeps failing
          description: The reader {{ $labels.reader }} has had failing streams for 10 minutes. replog pool show names them and their errors.
          runbook: docs/use/workers.md#see-what-is-stuck
      - alert: ReplogJobsParked
        # A takeover ends no parking, but the gauge is missing until the new master has counted the jobs. So the alert keeps the last value.
        expr: last_over_time((max by (reader, prefix) (replog_pool_parked_streams))[1h:1m]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Jobs in a pool of replog are parked
          description: The reader {{ $labels.reader }} has parked jobs. Each holds back its stream until you retry or skip it.
          runbook: docs/operate/troubleshooting.md#jobs-are-parked
      - alert: ReplogJobsDropped
        # The counter begins anew at a takeover, and can be above 0 at its first scrape, which increase() does not see. Such a count is new only if Prometheus has scraped the node without it.
        expr: |
          max by (reader, prefix) (
            increase(replog_pool_dropped_appends_total[1h]) > 0
            or last_over_time(replog_pool_dropped_appends_total[1h]) > 0 unless last_over_time(replog_pool_dropped_appends_total[1h] offset 1h)
              and count_over_time(replog_pool_dropped_appends_total[1h]) < on (job, instance) group_left () max by (job, instance) (count_over_time(replog_role{role="MASTER"}[1h]))
            or replog_pool_dropped_appends_total > 0 and on (job, instance) process_uptime_seconds < 3600
            or replog_pool_dropped_appends_total > 0 and on (job, instance) min_over_time(replog_role{role="MASTER"}[1h]) == 0
          )
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: A pool of replog has lost jobs undone
          description: An expiry, a deletion, a cap or a cut has taken appends that the reader {{ $labels.reader }} had not finished. No worker will get them.
          runbook: docs/operate/troubleshooting.md#a-pool-has-lost-jobs
      - alert: ReplogCertificateExpires
        # Prometheus cannot scrape a node whose certificate has expired, so the alert keeps the last value.
        expr: last_over_time(replog_certificate_expiring[1d]) == 1 and on (instance) up
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: The certificate of node {{ $labels.instance }} expires
          description: The certificate or its authority has less than a tenth of its validity left. After its end, nodes and clients reject this node. replog status has the date.
          runbook: docs/operate/security.md#a-certificate-expires
      - alert: ReplogManyTakeovers
        # Counts how often a standby became the master. A rolling restart can cause that once for each master.
        expr: |
          sum(changes(replog_role{role="MASTER"}[1h]) - resets(replog_role{role="MASTER"}[1h]))
          > clamp_min(max_over_time(count(replog_role{role="SECONDARY"} == 0)[1h:1m]), 3)
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: The master of replog changes often
          description: It has changed over three times in an hour. Masters restart, are sick, or do not hear the secondaries.
          runbook: docs/operate/troubleshooting.md#the-master-changes-often
