# Tests of rules.yml. Each series has a sample a minute, and is healthy for the
# first 20 minutes. In each test, exactly one alert fires after that.

rule_files:
  - rules.yml
evaluation_interval: 1m

tests:
  - interval: 1m
    input_series:
      - series: up{job="mesos-agent"}
        values: 1x19 0x60
    promql_expr_test:
      - &quiet
        expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples: []
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="ProgramDown"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_master_problems_by_severity_kind_subject{kind="app_down"}
        values: _x20 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="ClusterProblem"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_master_problems_unknown
        values: _x20 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="ProblemsUnknown"}', value: 1}]

  - interval: 1m
    input_series:
      - series: up{job="mesos-master"}
        values: 1x80
      - series: mesos_log_leading{job="mesos-master"}
        values: 1x19 0x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="NoLeader"}', value: 1}]

  - interval: 1m
    input_series:
      - series: chronos_subscribed{job="chronos"}
        values: 1x19 0x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="FrameworkNotSubscribed"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_slave_registered{job="mesos-agent"}
        values: 1x19 0x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AgentNotRegistered"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_master_slave_unreachable_completed{job="mesos-master"}
        values: 0x19 1+1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AgentsBecameUnreachable"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_master_recovery_slaves_withheld{job="mesos-master"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AgentsMissingAfterFailover"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_master_operator_event_stream_disconnections{job="mesos-master"}
        values: 0x19 1+1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="SlowReaderCutOff"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_registrar_state_store_ms{job="mesos-master", quantile="0.99"}
        values: 20x19 1500x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="RegistrySlow"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_tls_certificate_expiry_time_secs{job="mesos-master"}
        values: 2593500x80
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="CertificateExpiresSoon"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_members_silent{job="mesos-master"}
        values: 0x19 1x60
      - series: mesos_log_leading{job="mesos-master"}
        values: 1x80
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogMemberSilent"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_ensemble_size{job="mesos-master"}
        values: 1x19 2x60
      - series: up{job="mesos-master"}
        values: 1x80
      - series: mesos_log_leading{job="mesos-master"}
        values: 1x80
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogSizeUnexpected"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_quorum_mismatch{job="mesos-master"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogQuorumMismatch"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_log_voting{job="marathon"}
        values: 1x19 0x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogNotVoting"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_quarantined{job="mesos-master"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogQuarantined"}', value: 1}]

  - interval: 1m
    input_series:
      - series: chronos_log_disk_full{job="chronos"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogDiskFull"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_damaged{job="mesos-master"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogDamaged"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_damaged_found{job="mesos-master"}
        values: 0x19 1+1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogDiskLosesData"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_foreign_messages{job="mesos-master"}
        values: 0x19 1+1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogForeignMessages"}', value: 1}]

  - interval: 1m
    input_series:
      - series: mesos_log_elections{job="mesos-master"}
        values: 0x19 1+1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="LogElectionsFrequent"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_app_failures_total{job="marathon", app="/web"}
        values: 0x9 1x9 2+1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AppFailing"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_app_instances_available{job="marathon", app="/web"}
        values: 0x2 1x16 0x60
      - series: marathon_app_instances_wanted{job="marathon", app="/web"}
        values: 1x80
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AppDown"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_app_instances_available{job="marathon", app="/web"}
        values: 2x19 1x60
      - series: marathon_app_instances_wanted{job="marathon", app="/web"}
        values: 2x80
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AppDegraded"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_app_suspended{job="marathon", app="/web"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="AppSuspended"}', value: 1}]

  - interval: 1m
    input_series:
      - series: chronos_job_consecutive_failures{job="chronos", job_name="backup"}
        values: 0x19 1x60
      - series: chronos_job_disabled{job="chronos", job_name="backup"}
        values: 0x19 1x60
      - series: chronos_job_failing{job="chronos", job_name="backup"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="JobFailing"}', value: 1}]

  - interval: 1m
    input_series:
      - series: chronos_job_misses_total{job="chronos", job_name="backup"}
        values: 0x19 1+1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="JobMissedRuns"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_apps_omitted{job="marathon"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="SeriesOmitted"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_dns_following_marathon{job="marathon-dns"}
        values: 1x19 0x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="BridgeLostMarathon"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_volume_backup_age_seconds{volume="/db"}
        values: 0+60x60
      - series: marathon_volume_backup_period_seconds{volume="/db"}
        values: 1200x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="VolumeBackupOverdue"}', value: 1}]

  - interval: 1m
    input_series:
      - series: marathon_haproxy_stale{job="marathon-haproxy"}
        values: 0x19 1x60
    promql_expr_test:
      - *quiet
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="BridgeStale"}', value: 1}]
