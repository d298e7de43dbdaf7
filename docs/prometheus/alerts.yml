# Alerts on nodes, tasks and rollouts use only ready managers, because a partitioned manager reports stale values.
groups:
  - name: mure
    rules:
      # A problem outlasts a change of its cause, an election, and a minute in which a crashing task runs.
      - record: mure:problems:recent
        expr: >-
          max by (cluster, subject, name, maintenance)
          (max_over_time(mure_problems[1m]) and on (cluster, instance) max_over_time(mure_ready[1m]) == 1)

      # The time that a machine may take to be patched. If you raise it, also raise the two durations of 15m below.
      - record: mure:problems:excused
        expr: mure:problems:recent{maintenance!=""} unless mure:problems:recent offset 10m

      - alert: MureProblem
        expr: max by (cluster, subject, name) (mure:problems:recent unless mure:problems:excused)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "'mure explain' finds a problem in {{ $labels.cluster }}: {{ $labels.name }}"
          description: "It shows the cause and the next step."

      - alert: MureCannotServe
        expr: max by (cluster) (up{job="mure"}) unless max by (cluster) (mure_ready) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No manager of {{ $labels.cluster }} reports ready"
          description: "Containers keep running, but changes fail and tasks are not replaced. 'mure swarm status' shows which managers are missing."

      - alert: MureManagerMissing
        expr: 0 < mure_raft_voters_answering < mure_raft_voters unless on (cluster) mure:problems:excused{subject="node"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A manager of {{ $labels.cluster }} is not responding to the leader"
          description: "Losing another manager may cost the quorum. 'mure swarm status' shows which one is missing."

      - alert: MureHistoryLost
        expr: max by (cluster) (mure_diverged_nodes) > 0
        labels:
          severity: critical
        annotations:
          summary: "Nodes of {{ $labels.cluster }} have changes that the managers have lost"
          description: "Their tasks keep running, but cannot be changed. Recover from the manager that has the newest state, or accept the loss with 'mure swarm accept-loss'. 'mure explain' shows both."

      - alert: MureManagerNotScraped
        expr: up{job="mure"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Manager {{ $labels.instance }} can't be scraped"
          description: "The manager is down or locked, or Prometheus' client certificate is no longer valid."

      - alert: MureManagerLags
        expr: mure_raft_apply_lag_entries > 1000
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Manager {{ $labels.instance }} is falling behind in applying the Raft log"
          description: "Check its CPU and memory usage."

      - alert: MureLeaderTaskFails
        expr: sum by (cluster, task) (rate(mure_leader_task_failures_total[3m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.cluster }} keeps failing at its task {{ $labels.task }}"
          description: "Search the leader's log for 'Leader task'. If there is no such line, its commits time out: check for disk, network or CPU stalls."

      # Each restarted manager accounts for two changes: one for its upgrade, one for its reboot.
      - alert: MureLeaderChangesOften
        expr: >-
          max by (cluster) (increase(mure_raft_leader_changes_total[10m]))
          > 3 + 2 * sum by (cluster) (changes(process_start_time_seconds{job="mure"}[20m]) > bool 0)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.cluster }} changes frequently"
          description: "Check for disk, network or CPU stalls, and search the managers' logs for 'the leader loop failed'."

      - alert: MureDiskSlow
        expr: mure_raft_log_sync_seconds{quantile="0.99"} > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of manager {{ $labels.instance }} is slow"
          description: "A leader loses leadership when a write takes as long as the election timeout."

      - alert: MureStateNearQuota
        expr: max by (cluster) (mure_state_size_bytes / (mure_state_quota_bytes > 0) and on (cluster, instance) mure_ready == 1) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The state of {{ $labels.cluster }} has reached {{ $value | humanizePercentage }} of its quota"
          description: "At the quota, new services, secrets and configs are refused. 'mure explain' shows how to raise it."

      - alert: MureServiceLacksTasks
        expr: >-
          max by (cluster, service) ((mure_service_desired_tasks - mure_service_running_tasks) and on (cluster, instance) mure_ready == 1) > 0
          unless on (cluster, service) label_replace(mure:problems:excused{subject="service"}, "service", "$1", "name", "(.*)")
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Service {{ $labels.service }} has {{ $value }} fewer tasks than it should"
          description: "'mure explain {{ $labels.service }}' shows the cause."

      - alert: MureServiceDown
        expr: >-
          max by (cluster, service) ((mure_service_desired_tasks > 0 unless mure_service_running_tasks > 0) and on (cluster, instance) mure_ready == 1)
          unless on (cluster, service) label_replace(mure:problems:excused{subject="service"}, "service", "$1", "name", "(.*)")
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Service {{ $labels.service }} has no running task"
          description: "'mure explain {{ $labels.service }}' shows the cause."

      # The service runs again, so this ends by itself.
      - alert: MureRolledBack
        expr: time() - max by (cluster, service) (mure_service_rollback_timestamp_seconds > 0 and on (cluster, instance) mure_ready == 1) < 1800
        labels:
          severity: warning
        annotations:
          summary: "A release of service {{ $labels.service }} failed, and was rolled back"
          description: "'mure explain' shows the cause."

      - alert: MureDomainFailing
        expr: max by (cluster, service) (mure_service_domain_failing and on (cluster, instance) mure_ready == 1) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Many requests to the domains of service {{ $labels.service }} fail"
          description: "'mure explain {{ $labels.service }}' shows the revision, and what to do."

      - alert: MureDomainProblem
        expr: max by (cluster, domain) (mure_domain_problem{problem!="expiring"} and on (cluster, instance) mure_ready == 1) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.domain }} gets no certificate"
          description: "'mure explain' shows the cause."

      - alert: MureDomainCertificateExpiring
        expr: max by (cluster, domain) (mure_domain_problem{problem="expiring"} and on (cluster, instance) mure_ready == 1) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The certificate of {{ $labels.domain }} expires soon, or has expired"
          description: "'mure explain' shows why it was not renewed."

      - alert: MureVolumeBackupFailing
        expr: max by (cluster, volume) (mure_volume_backup_failing and on (cluster, instance) mure_ready == 1) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The backup of volume {{ $labels.volume }} has failed, is overdue or is damaged"
          description: "'mure explain' shows the cause, and 'mure volume backup {{ $labels.volume }}' takes one now."

      # Fires when a second nightly backup is missing, or after a day without any.
      - alert: MureClusterBackupOld
        expr: time() - max by (cluster) (mure_cluster_backup_timestamp_seconds) > 25 * 3600
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }} has no recent backup"
          description: "Check the nightly 'mure swarm backup'. A replaced machine takes its crontab with it."

      - alert: MureScheduledJobFailed
        expr: max by (cluster, service) (mure_job_last_run_failed and on (cluster, instance) mure_ready == 1) > 0
        labels:
          severity: warning
        annotations:
          summary: "The last run of job {{ $labels.service }} failed"
          description: "'mure service ps {{ $labels.service }}' shows the cause, and 'mure service update --force {{ $labels.service }}' runs it again."

      - alert: MureScheduledJobOverdue
        expr: time() - max by (cluster, service) (mure_job_next_run_timestamp_seconds and on (cluster, instance) mure_ready == 1) > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Job {{ $labels.service }} has been due for over an hour"
          description: "Its previous run may hang. 'mure service ps {{ $labels.service }}' shows it."
