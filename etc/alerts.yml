# Alert rules for Prometheus, which must scrape /metrics of every process:
#
#     scrape_configs:
#       - job_name: bookstored
#         scrape_interval: 15s    # at most: an outage then raises its alert within a minute
#         scheme: https           # these two lines are for a shop with TLS
#         tls_config: {ca_file: ca.pem}
#         static_configs:
#           - targets: [shop-1:3211, shop-1:3212, shop-1:3213]      # and the other hosts
#     rule_files: [/usr/share/bookstored/alerts.yml]
#
# The shop decides what is wrong, and for how long a finding may last: see docs/operate/monitor.md.
groups:
  - name: bookstored
    interval: 10s
    rules:
      # These two also fire when no frontend is left to report anything.
      - alert: BookstoredShopDown
        expr: max(bookstored_ready{role="frontend"}) == 0 or absent(bookstored_purchase_seconds_count)
        for: 20s
        annotations:
          summary: "No frontend can serve: customers cannot buy. Run bookstorectl doctor."
      - alert: BookstoredProcessDown
        expr: up{job="bookstored"} == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} does not answer. See its log, and start it again."

      - record: code:bookstored_finding:max
        expr: max by (code, severity) (bookstored_finding) > 0
      - alert: BookstoredPurchasesFail
        expr: code:bookstored_finding:max{code="sales-fail"}
        annotations: &finding
          summary: "The shop reports {{ $labels.code }}. bookstorectl doctor names the place and the remedy."
      - alert: BookstoredReplicaFailed
        expr: code:bookstored_finding:max{code="replica-failed"}
        annotations: *finding
      - alert: BookstoredNotReady
        expr: code:bookstored_finding:max{code="replica-not-ready"}
        annotations: *finding
      - alert: BookstoredRestarts
        expr: code:bookstored_finding:max{code="replica-restarts"}
        annotations: *finding
      - alert: BookstoredNoLeader
        expr: code:bookstored_finding:max{code=~"catalog-no-leader|order-no-leader"}
        annotations: *finding
      - alert: BookstoredVoterMissing
        expr: code:bookstored_finding:max{code="votes-missing"}
        annotations: *finding
      - alert: BookstoredDetour
        expr: code:bookstored_finding:max{code="detour"}
        annotations: *finding
      - alert: BookstoredNetwork
        expr: code:bookstored_finding:max{code=~"network-cut|network-slow|network-loses-packets"}
        annotations: *finding
      - alert: BookstoredFrontendOnProbation
        expr: code:bookstored_finding:max{code="frontend-on-probation"}
        annotations: *finding
      - alert: BookstoredCatalogWasBehind
        expr: code:bookstored_finding:max{code="catalog-was-behind"}
        annotations: *finding
      - alert: BookstoredOrdersWereBehind
        expr: code:bookstored_finding:max{code="orders-were-behind"}
        annotations: *finding
      - alert: BookstoredDiskFull
        expr: code:bookstored_finding:max{code=~"disk-low|disk-full"}
        annotations: *finding
      - alert: BookstoredDiskSlow
        expr: code:bookstored_finding:max{code="disk-slow"}
        annotations: *finding
      - alert: BookstoredStateBlocked
        expr: code:bookstored_finding:max{code="state-blocked"}
        annotations: *finding
      - alert: BookstoredKeyMemoryFull
        expr: code:bookstored_finding:max{code=~"memory-near-limit|memory-at-limit"}
        annotations: *finding
      - alert: BookstoredJournalBacklog
        expr: code:bookstored_finding:max{code=~"backlog-near-limit|backlog-at-limit"}
        annotations: *finding
      - alert: BookstoredWorkStuck
        expr: code:bookstored_finding:max{code=~"mail-stuck|stripe-refuses|stripe-unreachable|work-stuck"}
        annotations: *finding
      - alert: BookstoredMailNotSent
        expr: code:bookstored_finding:max{code=~"mails-unsent|mails-waiting"}
        annotations: *finding
      - alert: BookstoredDataDamaged
        expr: code:bookstored_finding:max{code=~"data-damaged|data-repaired"}
        annotations: *finding
      - alert: BookstoredConfigurationDiffers
        expr: code:bookstored_finding:max{code="config-differs"}
        annotations: *finding
      - alert: BookstoredClockDiffers
        expr: code:bookstored_finding:max{code="clock-differs"}
        annotations: *finding
      - alert: BookstoredClocksDisagree
        expr: code:bookstored_finding:max{code="clocks-disagree"}
        annotations: *finding
      - alert: BookstoredDeadlinesPause
        expr: code:bookstored_finding:max{code="deadlines-pause"}
        annotations: *finding
      - alert: BookstoredCardsHeld
        expr: code:bookstored_finding:max{code="cards-held"}
        annotations: *finding
      - alert: BookstoredCertificateExpires
        expr: code:bookstored_finding:max{code=~"certificate-expires|certificate-expired"}
        annotations: *finding
      - alert: BookstoredBackupFailed
        expr: code:bookstored_finding:max{code="backup-failed"}
        annotations: *finding
      - alert: BookstoredBackupOld
        expr: code:bookstored_finding:max{code="backup-old"}
        annotations: *finding
      - alert: BookstoredBackupBehind
        expr: code:bookstored_finding:max{code="follower-behind"}
        annotations: *finding
      - alert: BookstoredBackupMissing
        expr: code:bookstored_finding:max{code="backup-missing"}
        annotations: *finding
      # All findings that have no alert above.
      - alert: BookstoredFinding
        expr: code:bookstored_finding:max unless on (code) ALERTS{alertname=~"Bookstored.*", alertname!="BookstoredFinding"}
        annotations: *finding
