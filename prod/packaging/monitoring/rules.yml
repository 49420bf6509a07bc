# Alerts for one Quorate cluster. They need the `job` labels of targets.yml.
# After a change, run: promtool test rules rules_test.yml

groups:
  - name: quorate-cluster
    rules:
      - alert: ClusterProblem
        expr: |
          max by (severity, kind, subject) (mesos_master_problems_by_severity_kind_subject)
        for: 1m
        annotations:
          summary: >-
            {{ $labels.subject }} has the problem {{ $labels.kind }}.
          description: >-
            Run `mesos status` for the cause and the remedy.

      - alert: ProblemsUnknown
        expr: |
          max(mesos_master_problems_unknown) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            A part of the cluster does not report its problems.
          description: >-
            Run `mesos status`, which names it.

      - alert: ProgramDown
        expr: |
          up{job=~"mesos-(master|agent)|marathon(-dns|-haproxy)?|chronos|haproxy"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }} at {{ $labels.instance }} cannot be scraped.
          description: >-
            Start it, or read the error on Prometheus' page of targets.

      - alert: NoLeader
        expr: |
          max by (job) (up{job=~"mesos-master|marathon|chronos"})
          unless on (job)
          {__name__=~"mesos_log_leading|marathon_leader_gauge|chronos_leader"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            No instance of {{ $labels.job }} leads.
          description: >-
            Run `mesos status` and `mesos quorum` for the reason and the remedy.

      - alert: FrameworkNotSubscribed
        expr: |
          {__name__=~"marathon_mesos_subscribed_gauge|chronos_subscribed"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} is not subscribed to a master, and launches
            nothing.
          description: >-
            Read its log for the master's refusal.

      - alert: AgentNotRegistered
        expr: |
          mesos_slave_registered == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }} at {{ $labels.instance }} is not registered with a
            master.
          description: >-
            Read its log.

      - alert: AgentsBecameUnreachable
        expr: |
          increase(mesos_master_slave_unreachable_completed[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            Agents have stopped replying.
          description: >-
            Check with `mesos agents` whether they share a rack.

      - alert: AgentsMissingAfterFailover
        expr: |
          mesos_master_recovery_slaves_withheld > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            Too many agents are missing after a failover to mark them
            unreachable.
          description: >-
            Find out why they cannot reach this leader, and mark lost ones gone.

      - alert: SlowReaderCutOff
        expr: |
          increase(mesos_master_state_reads_cut_off[15m]) > 0
          or
          increase(mesos_master_operator_event_stream_disconnections[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            A client reads the master's state or events too slowly.
          description: >-
            The leader's log gives the reason. Repair the client or its network.

      - alert: RegistrySlow
        expr: |
          mesos_registrar_state_store_ms{quantile="0.99"} > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Writes to the registry take more than a second.
          description: >-
            Give the masters' work directories disks of their own.

      - alert: CertificateExpiresSoon
        expr: |
          {__name__=~"(mesos|marathon|chronos)_tls_certificate_expiry_time_secs"}
          - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            A certificate of {{ $labels.job }} at {{ $labels.instance }} expires
            in {{ $value | humanizeDuration }}.
          description: >-
            Renew the certificate or its authority.

  - name: quorate-replicated-log
    rules:
      - alert: LogMemberSilent
        expr: |
          {__name__=~"(mesos|marathon|chronos)_log_members_silent"} > 0
          and on (job, instance)
          {__name__=~"(mesos|marathon|chronos)_log_leading"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            A replica of the log of {{ $labels.job }} does not reply.
          description: >-
            Start it, repair its network, or replace it.

      - alert: LogSizeUnexpected
        expr: |
          max by (job) ({__name__=~"(mesos|marathon|chronos)_log_ensemble_size"})
          != on (job) count by (job) (up)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The log of {{ $labels.job }} has {{ $value }} members, and
            targets.yml has another number.
          description: >-
            Compare `mesos-log members list` with targets.yml.

      - alert: LogQuorumMismatch
        expr: |
          {__name__=~"(mesos|marathon|chronos)_log_quorum_mismatch"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            An instance of {{ $labels.job }} declares another --quorum.
          description: >-
            Restart it with the right value.

      - alert: LogNotVoting
        expr: |
          {__name__=~"(mesos|marathon|chronos)_log_voting"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }} at {{ $labels.instance }} is a learner, or waits
            for others after a start.
          description: >-
            Run `mesos quorum` to see which.

      - alert: LogQuarantined
        expr: |
          {__name__=~"(mesos|marathon|chronos)_log_quarantined"} == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            The disk of {{ $labels.job }} at {{ $labels.instance }} is a clone
            or an old backup.
          description: >-
            Move its work directory away, start it empty, and replace it.

      - alert: LogDiskFull
        expr: |
          {__name__=~"(mesos|marathon|chronos)_log_disk_full"} == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            The disk of {{ $labels.job }} at {{ $labels.instance }} is full.
          description: >-
            Free some space; it resumes by itself.

      - alert: LogDamaged
        expr: |
          {__name__=~"(mesos|marathon|chronos)_log_damaged"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} at {{ $labels.instance }} cannot repair its
            damaged entries.
          description: >-
            Start the other replicas, from which it repairs itself, and replace
            the disk.

      - alert: LogDiskLosesData
        expr: |
          increase({__name__=~"(mesos|marathon|chronos)_log_damaged_found"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }} at {{ $labels.instance }} has found damaged
            entries.
          description: >-
            Replace the disk.

      - alert: LogForeignMessages
        expr: |
          increase({__name__=~"(mesos|marathon|chronos)_log_foreign_messages"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            A replica of another cluster or generation sends to {{ $labels.job
            }} at {{ $labels.instance }}.
          description: >-
            Run `mesos quorum` on both clusters to find the wrong address.

      - alert: LogElectionsFrequent
        expr: |
          sum by (job) (
            increase({__name__=~"(mesos|marathon|chronos)_log_elections"}[30m])
          ) > 5
        labels: {severity: warning}
        annotations:
          summary: >-
            The leader of {{ $labels.job }} is often paused or partitioned.
          description: >-
            Look for a slow disk, swapping, a suspended machine or network
            faults.

  - name: quorate-workloads
    rules:
      - alert: AppFailing
        expr: |
          increase(marathon_app_failures_total[15m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: >-
            Tasks of {{ $labels.app }} keep failing.
          description: >-
            Run `mesos logs {{ $labels.app }}`.

      - alert: VolumeBackupOverdue
        expr: |
          marathon_volume_backup_age_seconds
          > 1.5 * (marathon_volume_backup_period_seconds > 0)
        labels: {severity: warning}
        annotations:
          summary: >-
            The backup of {{ $labels.volume }} is overdue.
          description: >-
            Run `mesos volume backups {{ $labels.volume }}`.

      - alert: AppDown
        expr: |
          marathon_app_instances_available == 0
          and marathon_app_instances_wanted > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            No instance of {{ $labels.app }} is available.
          description: >-
            Run `mesos why {{ $labels.app }}`.

      - alert: AppDegraded
        expr: |
          0 < marathon_app_instances_available < marathon_app_instances_wanted
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.app }} has only {{ $value }} available instances.
          description: >-
            Run `mesos why {{ $labels.app }}`.

      - alert: AppSuspended
        expr: |
          marathon_app_suspended == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.app }} is suspended after repeated failures.
          description: >-
            Run `mesos logs {{ $labels.app }}`, and deploy it again.

      - alert: JobFailing
        expr: |
          chronos_job_consecutive_failures > 0
            and (chronos_job_failing == 1 or chronos_job_disabled == 0)
        labels: {severity: warning}
        annotations:
          summary: >-
            The last run of {{ $labels.job_name }} failed.
          description: >-
            Run `mesos logs {{ $labels.job_name }}`.

      - alert: JobMissedRuns
        expr: |
          increase(chronos_job_misses_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            Runs of {{ $labels.job_name }} were not started.
          description: >-
            The job's page in Chronos gives the reason for each run.

      - alert: SeriesOmitted
        expr: |
          {__name__=~"marathon_apps_omitted|chronos_jobs_omitted"} > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} apps or jobs of {{ $labels.job }} have no series, and
            so no alerts.
          description: >-
            Delete unused ones, or divide them among several frameworks.

  - name: quorate-bridges
    rules:
      - alert: BridgeLostMarathon
        expr: |
          {__name__=~"marathon_(dns|haproxy)_following_marathon"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }} at {{ $labels.instance }} serves the last
            instances that it knows.
          description: >-
            Its log says why it cannot follow Marathon.

      - alert: BridgeStale
        expr: |
          {__name__=~"marathon_(dns|haproxy)_stale"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} at {{ $labels.instance }} cannot update its
            server.
          description: >-
            Read its log.
