# Alert rules for Prometheus, which must scrape /metrics of every process:
#
#     scrape_configs:
#       - job_name: bookstored
#         scrape_interval: 15s    # at most: an outage then raises its alert within a minute
#         static_configs:
#           - targets: [shop-1:3211, shop-1:3212, shop-1:3213]      # and the other hosts
#     rule_files: [/usr/share/bookstored/alerts.yml]
groups:
  - name: bookstored
    interval: 10s
    rules:
      - alert: BookstoredShopDown
        expr: max(bookstored_ready{role="frontend"}) == 0 or absent(bookstored_purchase_seconds_count)
        for: 20s
        annotations:
          summary: "No frontend can serve: customers cannot buy. Run bookstorectl doctor."
      - alert: BookstoredPurchasesFail
        expr: >
          sum(increase(bookstored_purchases_total{outcome="failed"}[2m])) > 3 and
          sum(rate(bookstored_purchases_total{outcome="failed"}[2m])) > 0.1 * sum(rate(bookstored_purchases_total{outcome!=""}[2m]))
        annotations:
          summary: "More than a tenth of the purchases get 503. Run bookstorectl doctor."
      - alert: BookstoredReplicaFailed
        expr: bookstored_raft_failed == 1
        annotations:
          summary: "The {{ $labels.group }} replica of {{ $labels.instance }} has failed. Its /readyz has the cause. Remove the cause and restart the process."
      - alert: BookstoredNotReady
        expr: bookstored_ready == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} runs, but cannot serve. Its /readyz has the reason."
      - alert: BookstoredProcessDown
        expr: up{job="bookstored"} == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} does not answer. See its log, and start it again."
      - alert: BookstoredRestarts
        expr: changes(process_start_time_seconds{job="bookstored"}[15m]) > 2
        annotations:
          summary: "{{ $labels.instance }} has restarted at least 3 times in 15 minutes. Its log has the reason."
      - alert: BookstoredNoLeader
        expr: sum by (group) (bookstored_raft_leader) == 0
        for: 20s
        annotations:
          summary: "The {{ $labels.group }} group has no leader: it accepts no writes. Start its processes."
      - alert: BookstoredVoterMissing
        expr: max by (group) (bookstored_raft_slots_without_voter) > 0
        for: 5m
        annotations:
          summary: "The {{ $labels.group }} group tolerates fewer failures: a replica is missing or has not joined yet. See bookstorectl status."
      - alert: BookstoredDetour
        expr: bookstored_detours > 0
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} reaches other processes only through a third one. Its log names them. Repair the network or the firewall between their hosts."
      - alert: BookstoredFrontendOnProbation
        # A probation may end and begin again between two scrapes.
        expr: max(max_over_time(bookstored_frontends_on_probation[1m])) > 0
        for: 2m
        annotations:
          summary: "A frontend has delayed writes, and serves no customers. The log of the catalog's leader names it. Check its host, and that the catalog servers can reach its port."
      - alert: BookstoredCatalogWasBehind
        # The first scrape after a start may already see the count, so increase() alone would miss it.
        expr: >
          increase(bookstored_catalog_behind_total[1h]) > 0 or
          (bookstored_catalog_behind_total > 0 and on (instance) time() - process_start_time_seconds < 3600)
        annotations:
          summary: "The catalog had lost changes, and {{ $labels.instance }} has taken them over from the order group. Find the host whose disk went back in time, and run bookstorectl audit."
      - alert: BookstoredOrdersWereBehind
        expr: >
          increase(bookstored_orders_behind_total[1h]) > 0 or
          (bookstored_orders_behind_total > 0 and on (instance) time() - process_start_time_seconds < 3600)
        annotations:
          summary: "The order group at {{ $labels.instance }} had lost changes. Its orders return from the catalog, but without their customers. Run bookstorectl audit, which lists them."
      - alert: BookstoredDiskFull
        expr: bookstored_disk_free_bytes < 2 * bookstored_disk_reserve_bytes
        for: 1m
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full; at the reserve it refuses writes. Free disk space."
      - alert: BookstoredDiskSlow
        expr: bookstored_log_slow == 1
        for: 1m
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow. Look at its other load and its health."
      - alert: BookstoredStateBlocked
        expr: bookstored_state_blocked == 1
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} cannot write its state.db. End the program that holds its lock, or free disk space."
      - alert: BookstoredKeyMemoryFull
        expr: max(bookstored_key_memory_ratio) > 0.8
        annotations:
          summary: "The memory for idempotency keys is nearly full. When it is full, purchases get 503. Raise shop.remembered-mb, or lower shop.sale-retention-hours."
      - alert: BookstoredJournalBacklog
        expr: max(bookstored_journal_backlog_ratio) > 0.5
        for: 1m
        annotations:
          summary: "The order servers do not keep up with the catalog's journal. When its backlog is full, purchases and changes get 503. Run bookstorectl doctor, and repair the order group."
      - alert: BookstoredWorkStuck
        expr: max by (work) (bookstored_stuck_seconds) > 300
        annotations:
          summary: "The shop's work on {{ $labels.work }} has been failing for five minutes. bookstorectl doctor names the cause."
      - alert: BookstoredMailNotSent
        expr: max by (status) (bookstored_unsent_mails) > 0
        for: 15m
        annotations:
          summary: "Mails were not sent ({{ $labels.status }}). bookstorectl mails names their orders and the reasons."
      - alert: BookstoredDataDamaged
        # Most damage is repaired between two scrapes, so the alert lasts for an hour after it was found.
        expr: >
          max without (part) (
            bookstored_scrub_damaged == 1 or bookstored_raft_contents_undecided == 1 or
            time() - (max_over_time(bookstored_damage_timestamp_seconds[1h]) > 0) < 3600
          )
        annotations:
          summary: "{{ $labels.instance }} has found damaged or differing data, and may have repaired it. Check disk and memory of its host."
      - alert: BookstoredRejectsRequests
        expr: sum by (instance, reason) (rate(bookstored_http_rejected_total[5m])) > 1
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} refuses requests: {{ $labels.reason }}. docs/operate/monitor.md explains the reasons."
      - alert: BookstoredConfigurationDiffers
        expr: count by (key) (count by (key, value) (bookstored_config_info{source="file"})) > 1
        for: 15m
        annotations:
          summary: "Processes have different values of {{ $labels.key }}. bookstorectl doctor names them."
      - alert: BookstoredClockDiffers
        expr: abs(bookstored_time_seconds - timestamp(bookstored_time_seconds)) > 1
        for: 5m
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from that of Prometheus. On its host, run timedatectl set-ntp true."
      - alert: BookstoredClockOutvoted
        expr: abs(bookstored_clock_error_seconds) > 2 and bookstored_clock_majority == 1
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} uses the time of the other hosts, because its clock differs. On its host, run timedatectl set-ntp true."
      - alert: BookstoredClocksDisagree
        expr: min(bookstored_clock_majority) == 0
        for: 8m
        annotations:
          summary: "No majority of the hosts agrees on the time, so cancellations and erasures by age wait. Start all hosts, and compare their clocks."
      - alert: BookstoredDeadlinesPause
        expr: max(bookstored_deadline_pause_seconds) > 0
        annotations:
          summary: "Cancellations and erasures by age pause after a jump in time, a long stop or a restore. Check the date, and the overdue orders in the back office."
      - alert: BookstoredCertificateExpires
        expr: bookstored_certificate_expires_timestamp_seconds - time() < 14 * 86400
        annotations:
          summary: "The {{ $labels.file }} of {{ $labels.instance }} expires within two weeks. Renew it, see docs/operate/credentials.md#tls."
      - alert: BookstoredBackupFailed
        # A running backup looks the same. Raise the time if yours takes longer.
        expr: max by (group) (bookstored_backup_attempt_timestamp_seconds) > max by (group) (bookstored_backup_timestamp_seconds)
        for: 15m
        annotations:
          summary: "The last backup of the {{ $labels.group }} group was begun, but not completed. Read journalctl -u bookstored-backup on each host, or run bookstorectl backup FILE."
      - alert: BookstoredBackupOld
        expr: time() - max by (group) (bookstored_backup_timestamp_seconds != 0) > 36 * 3600
        for: 5m
        annotations:
          summary: "The last backup of the {{ $labels.group }} group is older than 36 hours. Run bookstorectl backup FILE, and check bookstored-backup.timer on each host."
      - alert: BookstoredBackupBehind
        expr: time() - max(bookstored_backup_followed_timestamp_seconds > 0) > 60
        for: 2m
        annotations:
          summary: "The following backup is {{ $value | humanizeDuration }} behind. On its machine, read journalctl -u bookstored-follow."
      - alert: BookstoredBackupMissing
        expr: max by (group) (bookstored_backup_timestamp_seconds) == 0
        for: 25h
        annotations:
          summary: "The {{ $labels.group }} group has had no backup. Run bookstorectl backup FILE, and check bookstored-backup.timer on each host."
