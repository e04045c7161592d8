# Made-up series for the alerts that take long to provoke. alerts_test.py runs this file, and tests the others on a real shop.
rule_files: [../../etc/alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - {series: 'up{job="bookstored", instance="a:3211"}', values: '1 1 0x20'}
      - {series: 'bookstored_raft_leader{group="catalog", instance="a:3211"}', values: '1 0x20'}
      - {series: 'bookstored_raft_leader{group="catalog", instance="b:3211"}', values: '0 0 1x20'}
      - {series: 'bookstored_raft_leader{group="order", instance="a:3212"}', values: '0x20'}
      - {series: 'bookstored_raft_slots_without_voter{group="order", instance="a:3212"}', values: '1x20'}
      - {series: 'bookstored_disk_free_bytes{group="order", instance="a:3212"}', values: '100x20'}
      - {series: 'bookstored_disk_reserve_bytes{group="order", instance="a:3212"}', values: '64x20'}
      - {series: 'bookstored_disk_free_bytes{group="order", instance="b:3212"}', values: '200x20'}
      - {series: 'bookstored_disk_reserve_bytes{group="order", instance="b:3212"}', values: '64x20'}
      - {series: 'bookstored_state_blocked{group="order", instance="b:3212"}', values: '1x20'}
      - {series: 'bookstored_state_blocked{group="order", instance="a:3212"}', values: '0x18 1 1 0'}
      - {series: 'bookstored_scrub_damaged{group="order", instance="b:3212"}', values: '0 0 1x20'}
      - {series: 'bookstored_http_rejected_total{reason="evicted", instance="a:3213"}', values: '0+60x30'}
      - {series: 'bookstored_http_rejected_total{reason="evicted", instance="b:3213"}', values: '0+1x30'}
      - {series: 'process_start_time_seconds{job="bookstored", instance="a:3211"}', values: '1+1x20'}
      - {series: 'process_start_time_seconds{job="bookstored", instance="b:3211"}', values: '1x5 2x20'}
      - {series: 'bookstored_time_seconds{instance="a:3211"}', values: '5+30x20'}
      - {series: 'bookstored_time_seconds{instance="b:3211"}', values: '0.5+30x20'}
      - {series: 'bookstored_clock_error_seconds{instance="a:3211"}', values: '-5x20'}
      - {series: 'bookstored_clock_error_seconds{instance="c:3211"}', values: '-5x20'}
      - {series: 'bookstored_clock_majority{instance="c:3211"}', values: '1x20'}
      - {series: 'bookstored_clock_error_seconds{instance="b:3211"}', values: '0.5x20'}
      - {series: 'bookstored_clock_majority{instance="a:3211"}', values: '0x20'}
      - {series: 'bookstored_deadline_pause_seconds{instance="a:3211"}', values: '86400x20'}
      - {series: 'bookstored_certificate_expires_timestamp_seconds{file="cert-file", instance="a:3211"}', values: '1000000x20'}
      - {series: 'bookstored_certificate_expires_timestamp_seconds{file="cert-file", instance="b:3211"}', values: '2000000x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BookstoredShopDown"}', value: 1}    # no frontend answers
          - {labels: '{alertname="BookstoredStateBlocked"}', value: 1}
          - {labels: '{alertname="BookstoredProcessDown"}', value: 1}
          - {labels: '{alertname="BookstoredNoLeader"}', value: 1}
          - {labels: '{alertname="BookstoredVoterMissing"}', value: 1}
          - {labels: '{alertname="BookstoredDiskFull"}', value: 1}
          - {labels: '{alertname="BookstoredDataDamaged"}', value: 1}
          - {labels: '{alertname="BookstoredRejectsRequests"}', value: 1}
          - {labels: '{alertname="BookstoredRestarts"}', value: 1}
          - {labels: '{alertname="BookstoredClockDiffers"}', value: 1}
          - {labels: '{alertname="BookstoredClockOutvoted"}', value: 1}
          - {labels: '{alertname="BookstoredClocksDisagree"}', value: 1}
          - {labels: '{alertname="BookstoredDeadlinesPause"}', value: 1}
          - {labels: '{alertname="BookstoredCertificateExpires"}', value: 1}
  - interval: 4m
    input_series:
      - {series: 'bookstored_config_info{key="http.idle-ms", value="1", source="file", instance="a:3211"}', values: '1x400'}
      - {series: 'bookstored_config_info{key="http.idle-ms", value="2", source="file", instance="b:3211"}', values: '1x400'}
      - {series: 'bookstored_config_info{key="http.idle-ms", value="3", source="environment", instance="c:3211"}', values: '1x400'}
      - {series: 'bookstored_config_info{key="shop.name", value="x", source="file", instance="a:3211"}', values: '1x400'}
      - {series: 'bookstored_config_info{key="shop.name", value="y", source="command line", instance="b:3211"}', values: '1x400'}
      - {series: 'bookstored_backup_timestamp_seconds{group="catalog", instance="a:3211"}', values: '-900000x400'}
      - {series: 'bookstored_backup_timestamp_seconds{group="catalog", instance="b:3211"}', values: '-43200x400'}
      - {series: 'bookstored_backup_timestamp_seconds{group="order", instance="a:3212"}', values: '-3600x400'}
      - {series: 'bookstored_backup_timestamp_seconds{group="new", instance="c:3212"}', values: '0x400'}
      - {series: 'bookstored_purchase_seconds_count{instance="a:3213"}', values: '0x400'}
      - {series: 'bookstored_damage_timestamp_seconds{group="order", instance="a:3212"}', values: '0 100x400'}
      - {series: 'bookstored_key_memory_ratio{instance="a:3211"}', values: '0.9x400'}
    promql_expr_test:
      - expr: count by (alertname, key, group) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - {labels: '{alertname="BookstoredConfigurationDiffers", key="http.idle-ms"}', value: 1}
          - {labels: '{alertname="BookstoredBackupOld", group="catalog"}', value: 1}
          - {labels: '{alertname="BookstoredBackupMissing", group="new"}', value: 1}
          - {labels: '{alertname="BookstoredKeyMemoryFull"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'bookstored_backup_followed_timestamp_seconds{instance="a:3212"}', values: '0x5 360+60x4 600x10'}
      - {series: 'bookstored_backup_followed_timestamp_seconds{instance="b:3212"}', values: '0x5 360x15'}
    promql_expr_test:
      - expr: count(last_over_time(ALERTS{alertname="BookstoredBackupBehind"}[10m]))
        eval_time: 10m       # no follower, and then one that reaches only one replica
        exp_samples: []
      - expr: count(ALERTS{alertname="BookstoredBackupBehind", alertstate="firing"})
        eval_time: 14m
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 30s
    input_series:
      - {series: 'bookstored_journal_backlog_ratio{instance="a:3211"}', values: '0.6 0.1 0.4x4 0.6x10'}
      - {series: 'bookstored_journal_backlog_ratio{instance="b:3211"}', values: '0x16'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname="BookstoredJournalBacklog", alertstate="firing"})
        eval_time: 30s      # a short peak
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertname="BookstoredJournalBacklog", alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertname="BookstoredJournalBacklog", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="BookstoredJournalBacklog"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'bookstored_unsent_mails{status="failed", instance="a:3212"}', values: '1x9 0x10'}
      - {series: 'bookstored_unsent_mails{status="failed", instance="b:3212"}', values: '0x9 1x10'}
      - {series: 'bookstored_unsent_mails{status="waiting", instance="b:3212"}', values: '0x9 1x10'}
    promql_expr_test:
      - expr: count by (status) (ALERTS{alertname="BookstoredMailNotSent", alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{status="failed"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'bookstored_stuck_seconds{work="mail", instance="a:3212"}', values: '0+60x8 0x2'}
      - {series: 'bookstored_stuck_seconds{work="mail", instance="b:3212"}', values: '0x11'}
      - {series: 'bookstored_stuck_seconds{work="refunds", instance="a:3212"}', values: '0+60x3 0+60x3 0x3'}
    promql_expr_test:
      - expr: count by (work) (ALERTS{alertname="BookstoredWorkStuck", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (work) (ALERTS{alertname="BookstoredWorkStuck", alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{work="mail"}', value: 1}
      - expr: count by (work) (ALERTS{alertname="BookstoredWorkStuck", alertstate="firing"})
        eval_time: 10m
        exp_samples: []
  - interval: 15s
    input_series:
      - {series: 'bookstored_detours{instance="a:3211"}', values: '1x3 0x3 1x20'}
      - {series: 'bookstored_frontends_on_probation{instance="a:3211"}', values: '1 0x7 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname=~"Bookstored(Detour|FrontendOnProbation)", alertstate="firing"})
        eval_time: 3m       # both were short at first
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertname=~"Bookstored(Detour|FrontendOnProbation)", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="BookstoredDetour"}', value: 1}
          - {labels: '{alertname="BookstoredFrontendOnProbation"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'bookstored_catalog_behind_total{instance="a:3211"}', values: '0x4 1x70'}
      - {series: 'bookstored_catalog_behind_total{instance="b:3211"}', values: '_x5 1x70'}      # just started
      - {series: 'process_start_time_seconds{instance="b:3211"}', values: '_x5 290x70'}
      - {series: 'bookstored_catalog_behind_total{instance="c:3211"}', values: '0x75'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BookstoredCatalogWasBehind", alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{instance="a:3211"}', value: 1}
          - {labels: '{instance="b:3211"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="BookstoredCatalogWasBehind", alertstate="firing"})
        eval_time: 70m
        exp_samples: []
  - interval: 1m
    input_series:
      - {series: 'bookstored_orders_behind_total{instance="a:3211"}', values: '0x4 1x70'}
      - {series: 'bookstored_orders_behind_total{instance="b:3211"}', values: '_x5 1x70'}      # just started
      - {series: 'process_start_time_seconds{instance="b:3211"}', values: '_x5 290x70'}
      - {series: 'bookstored_orders_behind_total{instance="c:3211"}', values: '0x75'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BookstoredOrdersWereBehind", alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{instance="a:3211"}', value: 1}
          - {labels: '{instance="b:3211"}', value: 1}
      - expr: count by (instance) (ALERTS{alertname="BookstoredOrdersWereBehind", alertstate="firing"})
        eval_time: 70m
        exp_samples: []
