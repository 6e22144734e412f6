# Prometheus alert rules for zkfsd. Scrape /metrics of every member in a job named zkfs.
# zkfsd-operations(7) has the scrape configuration.
groups:
  - name: zkfs
    rules:
      - alert: ZkfsServerDown
        expr: up{job="zkfs"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: "Run zkcli status, and read the server's log."

      - alert: ZkfsEnsembleNotServing
        expr: >-
          max by (job) (zkfs_has_leader) == 0 or max by (job) (up{job="zkfs"}) == 0
          or min by (job) (zkfs_ensemble_grade{grade="not_serving"}) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No server that Prometheus can reach has a leader with a working quorum."
          description: "zkcli status shows the reason, and what to do."

      - alert: ZkfsServerHasNoLeader
        expr: zkfs_has_leader == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no leader and accepts no writes."
          description: "The server's status page shows the reason."

      - alert: ZkfsEnsembleDegraded
        expr: max by (job) (zkfs_ensemble_grade{grade="degraded"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The ensemble serves, but a member is down or out of sync."
          description: "zkcli status names the member, and says how many more may fail."

      # Every member reports the warnings of all, so this also covers members that are not scraped.
      - alert: ZkfsMemberWarning
        expr: max by (job, member, kind) (zkfs_member_warning) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} has a warning of the kind {{ $labels.kind }}."
          description: "zkcli status shows the warning, and says what to do."

      - alert: ZkfsMemberLagging
        expr: min by (job, member) (zkfs_member_lag_transactions) > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} lacks {{ $value }} committed transactions."
          description: "Check that member's disk and its network."

      - alert: ZkfsFrequentElections
        expr: increase(looking_count{job="zkfs"}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has begun more than five elections in 15 minutes."
          description: "Look for packet loss, stalled disks and restarts."

      - alert: ZkfsSlowDisk
        expr: rate(fsynctime_sum{job="zkfs"}[5m]) / rate(fsynctime_count{job="zkfs"}[5m]) > 100
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An fsync takes more than 100 ms on {{ $labels.instance }}."
          description: "Every write waits for the disks of a quorum. Give dataLogDir its own disk."

      - alert: ZkfsLowDiskSpace
        expr: zkfs_disk_free_bytes / zkfs_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Less than 10 % of the {{ $labels.disk }} disk of {{ $labels.instance }} is free."
          description: "The server exits when the disk is full."

      # A young ensemble has a short history too, but has neither truncated it nor had a longer one.
      - alert: ZkfsHistoryShort
        expr: >-
          zkfs_history_span_seconds - zkfs_history_gap_seconds < zkfs_history_retain_seconds / 4
          and (zkfs_history_truncated == 1
          or zkfs_history_span_seconds - zkfs_history_gap_seconds < on (job) group_left ()
          max by (job) (max_over_time(zkfs_history_span_seconds[1d])) / 4)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The history of {{ $labels.instance }} covers less than a quarter of history.retain."
          description: "zkcli get /zookeeper/at on that server shows why, and zkcli status what the others have."

      - alert: ZkfsMemoryNearlyFull
        expr: tree_memory_bytes{job="zkfs"} / (tree_memory_limit_bytes{job="zkfs"} > 0) > 0.75
        labels: {severity: warning}
        annotations:
          summary: "The tree of {{ $labels.instance }} takes more than 75 % of the memory that it may use."
          description: "Run zkcli top, and read 'Out of memory' in zkfsd-operations(7)."

      - alert: ZkfsFewFileDescriptors
        expr: >-
          open_file_descriptor_count{job="zkfs"} / max_file_descriptor_count{job="zkfs"} > 0.9
          or client_descriptors{job="zkfs"} / client_descriptors_limit{job="zkfs"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 90 % of its file descriptors, or of those for clients."
          description: "Raise the limit, or find the client that leaks connections."

      - alert: ZkfsCertificateExpiresSoon
        expr: zkfs_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.port }} certificate of {{ $labels.instance }} expires within 14 days."
          description: "Replace the key store."

      # After a long shutdown, the timer may take an hour to catch up.
      - alert: ZkfsBackupOverdue
        expr: zkfs_backup_due_timestamp_seconds < time()
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "The scheduled backup of {{ $labels.instance }} is overdue."
          description: "Check zkfs-backup.timer, and read journalctl -u zkfs-backup."

      - alert: ZkfsLimitReached
        expr: increase(limit_refusals{job="zkfs"}[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing clients at the limit {{ $labels.key }}."
          description: "Its log names the clients and the setting; see LIMITS in zkfsd(8)."

      - alert: ZkfsDataMismatch
        expr: increase(digest_mismatches_count{job="zkfs"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.instance }} differs from its leader's."
          description: "Run zkcli status, and read 'Damaged data' in zkfsd-operations(7)."

      - alert: ZkfsDataDamaged
        expr: zkfs_data_damaged == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The stored data of {{ $labels.instance }} is damaged."
          description: "Before you stop that server, read 'Damaged data' in zkfsd-operations(7)."

      - alert: ZkfsDataRepaired
        expr: zkfs_data_repairs > min_over_time(zkfs_data_repairs[1d])
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged files."
          description: "Check the health of its disk."

      # The age is absent until the first check after a start has passed. A new server is exempt.
      - alert: ZkfsDataCheckOverdue
        expr: >-
          zkfs_data_check_interval_seconds > 0 and zkfs_data_check_interval_seconds offset 30m
          unless zkfs_data_check_age_seconds < zkfs_data_check_interval_seconds + 3600
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "The data check of {{ $labels.instance }} is more than a day overdue."
          description: "Its log says why the check has not passed."
