# Unit tests of the alert rules, for `promtool test rules`. Each alert has a case that fires and a case that must not.
rule_files: [../../deploy/observability/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: healthy, with executions waiting for users
    interval: 1m
    input_series:
      - series: 'drover_ready{program="bridge", job="drover", instance="b1"}'
        values: '1x120'
      - series: 'drover_ready{program="worker", job="drover", instance="w1"}'
        values: '1x120'
      - series: 'drover_bridge_temporal_reachable{instance="b1"}'
        values: '1x120'
      - series: 'drover_bridge_runs{phase="AwaitingApproval", instance="b1"}'
        values: '3x120'
      - series: 'drover_bridge_runs{phase="Paused", instance="b1"}'
        values: '2x120'
      - series: 'drover_bridge_runs_stalled{reason="WaitingForTurn", instance="b1"}'
        values: '7x120'
      - series: 'drover_bridge_queue_depth{kind="DRPlan", instance="b1"}'
        values: '500 0x119'
      - series: 'temporal_worker_task_slots_available{worker_type="ActivityWorker", task_queue="q", instance="w1"}'
        values: '0x5 3x115'
      - series: 'drover_bridge_lock_longest_held_seconds{instance="b1"}'
        values: '1x120'
      - series: 'drover_bridge_plans_held{by="run", instance="b1"}'
        values: '4x120'
      - series: 'drover_bridge_plans_held{by="nobody", instance="b1"}'
        values: '1 1 0x118'
      - series: 'drover_bridge_admission_failures_total{reason="invalid", instance="b1"}'
        values: '0+10x120'
      # Thirty of ninety days remain: renewal is due, but not overdue.
      - series: 'drover_bridge_webhook_certificate_expiry_timestamp_seconds{instance="b1"}'
        values: '2592000x120'
      - series: 'drover_bridge_webhook_certificate_start_timestamp_seconds{instance="b1"}'
        values: '-5184000x120'
      # This bridge does not serve the admission webhook.
      - series: 'drover_bridge_webhook_certificate_expiry_timestamp_seconds{instance="b2"}'
        values: '0x120'
      - series: 'drover_bridge_webhook_certificate_start_timestamp_seconds{instance="b2"}'
        values: '0x120'
      - series: 'drover_seal_keys{program="bridge", instance="b1"}'
        values: '1x120'
      - series: 'drover_seal_last_read_timestamp_seconds{program="bridge", instance="b1"}'
        values: '0+60x120'
      - series: 'drover_api_requests_total{program="bridge", code="200", instance="b1"}'
        values: '0+600x120'
      - series: 'drover_api_requests_total{program="bridge", code="404", instance="b1"}'
        values: '0+600x120'
      - series: 'drover_api_requests_total{program="bridge", code="429", instance="b1"}'
        values: '0 1x119'
      - series: 'drover_bridge_cache_last_event_timestamp_seconds{kind="DRPlan", instance="b1"}'
        values: '0+60x120'
      - series: 'drover_bridge_retention_due{instance="b1"}'
        values: '5x120'
      - series: 'drover_bridge_retention_last_pass_timestamp_seconds{instance="b1"}'
        values: '0+60x120'
      - series: 'process_resident_memory_bytes{job="drover", instance="b1"}'
        values: '100x120'
      - series: 'drover_memory_limit_bytes{program="bridge", job="drover", instance="b1"}'
        values: '500x120'
    alert_rule_test:
      - { alertname: DroverNoBridge, eval_time: 110m }
      - { alertname: DroverNoWorker, eval_time: 110m }
      - { alertname: DroverNotReady, eval_time: 110m }
      - { alertname: DroverTemporalUnreachable, eval_time: 110m }
      - { alertname: DroverRunsWithoutWorker, eval_time: 110m }
      - { alertname: DroverRunsStalled, eval_time: 110m }
      - { alertname: DroverQueueFull, eval_time: 30m }
      - { alertname: DroverWorkersFull, eval_time: 30m }
      - { alertname: DroverLockHeldLong, eval_time: 110m }
      - { alertname: DroverPlanHeldByNobody, eval_time: 30m }
      - { alertname: DroverAdmissionFails, eval_time: 110m }
      - { alertname: DroverCertificateExpires, eval_time: 110m }
      - { alertname: DroverSealKeysMissing, eval_time: 110m }
      - { alertname: DroverSealKeysUnread, eval_time: 110m }
      - { alertname: DroverJournalBehind, eval_time: 110m }
      - { alertname: DroverStandbyNotReady, eval_time: 110m }
      - { alertname: DroverApiThrottled, eval_time: 110m }
      - { alertname: DroverApiFails, eval_time: 110m }
      - { alertname: DroverCacheStale, eval_time: 110m }
      - { alertname: DroverRetentionBehind, eval_time: 110m }
      - { alertname: DroverMemoryNearLimit, eval_time: 110m }

  - name: the journal is behind
    interval: 1m
    input_series:
      - { series: 'drover_journal_lag_seconds{role="standby",instance="b1"}', values: '0+60x10' }
      - { series: 'drover_journal_lag_seconds{role="active",instance="b2"}', values: '1x10' }
    alert_rule_test:
      - alertname: DroverJournalBehind
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, role: standby }
            exp_annotations:
              summary: The Drover journal is behind
              description: The standby site finds it 5m 0s behind. A takeover would lack the changes since then.
              runbook_url: docs/operate/runbooks.md#droverjournalbehind

  - name: the standby cannot write
    interval: 1m
    input_series:
      - { series: 'drover_journal_standby_problems{instance="b1"}', values: '1x10' }
    alert_rule_test:
      - alertname: DroverStandbyNotReady
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The Drover standby could not take over
              description: Its bridge cannot use the journal's bucket or keys.
              runbook_url: docs/operate/runbooks.md#droverstandbynotready

  - name: nothing is scraped
    interval: 1m
    input_series: []
    alert_rule_test:
      - alertname: DroverNoBridge
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No Drover bridge is ready
              description: Executions cannot start or be cancelled, and status is not updated. Active runs are not affected.
              runbook_url: docs/operate/runbooks.md#drovernobridge
      - alertname: DroverNoWorker
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No Drover worker is ready
              description: All runs are stalled. They resume where they stopped when a worker is available.
              runbook_url: docs/operate/runbooks.md#drovernoworker

  - name: components are unavailable
    interval: 1m
    input_series:
      - series: 'drover_ready{program="bridge", job="drover", instance="b1"}'
        values: '0x30'
      - series: 'drover_bridge_temporal_reachable{instance="b1"}'
        values: '0x30'
      - series: 'temporal_long_request_total{operation="poll_activity_task_queue", instance="w1"}'
        values: '0+10x30'
      - series: 'temporal_long_request_failure_total{operation="poll_activity_task_queue", status_code="UNAVAILABLE", instance="w1"}'
        values: '0+9x30'
      - series: 'drover_seal_keys{program="worker", instance="w1"}'
        values: '0x30'
      - series: 'drover_seal_last_read_timestamp_seconds{program="bridge", instance="b1"}'
        values: '0x30'
      - series: 'drover_bridge_cache_last_event_timestamp_seconds{kind="DRPlan", instance="b1"}'
        values: '0x30'
    alert_rule_test:
      - alertname: DroverNoBridge
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No Drover bridge is ready
              description: Executions cannot start or be cancelled, and status is not updated. Active runs are not affected.
              runbook_url: docs/operate/runbooks.md#drovernobridge
      - alertname: DroverNotReady
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, program: bridge, job: drover, instance: b1 }
            exp_annotations:
              summary: A Drover bridge is not ready
              description: b1 is running but not ready, and /readyz reports why. Other replicas take over its work.
              runbook_url: docs/operate/runbooks.md#drovernotready
      - alertname: DroverTemporalUnreachable
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No Drover bridge can reach Temporal
              description: Executions cannot start, and cancellations are not delivered. Runs resume when Temporal is reachable again.
              runbook_url: docs/operate/runbooks.md#drovertemporalunreachable
      - alertname: DroverPollsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Drover workers cannot poll for tasks
              description: 90% of their poll requests to Temporal are failing.
              runbook_url: docs/operate/runbooks.md#droverpollsfail
      - alertname: DroverSealKeysMissing
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, program: worker, instance: w1 }
            exp_annotations:
              summary: A Drover worker has no seal keys
              description: w1 cannot verify that tasks are authentic, so it does no work.
              runbook_url: docs/operate/runbooks.md#droversealkeysmissing
      - alertname: DroverSealKeysUnread
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, program: bridge, instance: b1 }
            exp_annotations:
              summary: A Drover bridge cannot reload the seal keys
              description: b1 is using keys that it read 20m 0s ago and will not recognize a new key.
              runbook_url: docs/operate/runbooks.md#droversealkeysunread
      - alertname: DroverCacheStale
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, kind: DRPlan, instance: b1 }
            exp_annotations:
              summary: A Drover bridge is receiving no watch events for DRPlan
              description: b1 has received no event for 20m 0s, although even an idle API server sends one per minute. Its cache may be stale.
              runbook_url: docs/operate/runbooks.md#drovercachestale

  - name: runs are stalled
    interval: 1m
    input_series:
      - series: 'drover_bridge_runs_stalled{reason="NoWorker", instance="b1"}'
        values: '2x30'
      - series: 'drover_bridge_runs_stalled{reason="NoWorker", instance="b2"}'
        values: '2x30'
      - series: 'drover_bridge_runs_stalled{reason="SealKeyUnknown", instance="b1"}'
        values: '1x30'
      - series: 'temporal_workflow_task_execution_failed_total{workflow_type="drStage", failure_reason="NonDeterminismError", instance="w1"}'
        values: '0+1x30'
      - series: 'drover_bridge_plans_held{by="nobody", instance="b1"}'
        values: '1x30'
    alert_rule_test:
      - alertname: DroverRunsWithoutWorker
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No worker is picking up the tasks of 2 Drover runs
              description: Workers may be ready but run a different build than a pinned run needs, or use a different Temporal namespace.
              runbook_url: docs/operate/runbooks.md#droverrunswithoutworker
      - alertname: DroverRunsStalled
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, reason: SealKeyUnknown }
            exp_annotations:
              summary: '1 Drover executions are stalled: SealKeyUnknown'
              description: They are not waiting for a user. The Progressing condition of each execution reports the cause.
              runbook_url: docs/operate/runbooks.md#droverrunsstalled
      - alertname: DroverWorkflowCodeFails
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, workflow_type: drStage, failure_reason: NonDeterminismError }
            exp_annotations:
              summary: Workflow drStage is failing in Drover workers
              description: 'NonDeterminismError: the workflow code is incompatible with active runs or has a bug. These runs are stalled.'
              runbook_url: docs/operate/runbooks.md#droverworkflowcodefails
      - alertname: DroverPlanHeldByNobody
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 1 plans are locked by finished executions
              description: No execution of these plans can start. The bridge normally releases them within seconds.
              runbook_url: docs/operate/runbooks.md#droverplanheldbynobody

  - name: overload
    interval: 1m
    input_series:
      - series: 'drover_bridge_mirror_lag_seconds_bucket{le="30", instance="b1"}'
        values: '0x90'
      - series: 'drover_bridge_mirror_lag_seconds_bucket{le="100", instance="b1"}'
        values: '0+10x90'
      - series: 'drover_bridge_mirror_lag_seconds_bucket{le="+Inf", instance="b1"}'
        values: '0+10x90'
      - series: 'drover_bridge_starts_waiting{instance="b1"}'
        values: '40x90'
      - series: 'drover_bridge_queue_depth{kind="DRPlan", instance="b1"}'
        values: '500x90'
      - series: 'temporal_worker_task_slots_available{worker_type="ActivityWorker", task_queue="q", instance="w1"}'
        values: '0x90'
      - series: 'drover_bridge_lock_longest_held_seconds{instance="b1"}'
        values: '600x90'
      - series: 'drover_api_requests_total{program="worker", code="200", instance="w1"}'
        values: '0+60x90'
      - series: 'drover_api_requests_total{program="worker", code="429", instance="w1"}'
        values: '0+60x90'
      - series: 'drover_api_requests_total{program="worker", code="503", instance="w1"}'
        values: '0+60x90'
      - series: 'drover_api_requests_total{program="worker", code="unreachable", instance="w1"}'
        values: '0+60x90'
      - series: 'drover_bridge_retention_due{instance="b1"}'
        values: '5000x90'
      - series: 'process_resident_memory_bytes{job="drover", instance="w1"}'
        values: '475x90'
      - series: 'drover_memory_limit_bytes{program="worker", job="drover", instance="w1"}'
        values: '500x90'
    alert_rule_test:
      - alertname: DroverStatusLate
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The status of Drover runs lags by 1m 39s
              description: Status is correct but out of date. A run does not finish until its status is written.
              runbook_url: docs/operate/runbooks.md#droverstatuslate
      - alertname: DroverStartsWait
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 40 Drover executions are waiting to start
              description: Executions are created faster than workers pick them up. Each starts automatically or fails with StartDeadlineExceeded.
              runbook_url: docs/operate/runbooks.md#droverstartswait
      - alertname: DroverQueueFull
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, kind: DRPlan }
            exp_annotations:
              summary: A Drover bridge is falling behind on DRPlan
              description: The work queue has held at least 500 objects for ten minutes.
              runbook_url: docs/operate/runbooks.md#droverqueuefull
      - alertname: DroverWorkersFull
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, task_queue: q }
            exp_annotations:
              summary: All activity slots of the Drover workers are in use
              description: Actions on task queue q wait until other actions finish.
              runbook_url: docs/operate/runbooks.md#droverworkersfull
      - alertname: DroverLockHeldLong
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, instance: b1 }
            exp_annotations:
              summary: A Drover bridge is stuck on an object
              description: b1 has held the lock on one object for 10m 0s, which blocks other work on that object.
              runbook_url: docs/operate/runbooks.md#droverlockheldlong
      - alertname: DroverApiThrottled
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, program: worker }
            exp_annotations:
              summary: The API server is throttling the Drover worker
              description: It rejects 1 requests per second with HTTP 429. They are retried later.
              runbook_url: docs/operate/runbooks.md#droverapithrottled
      - alertname: DroverApiFails
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, program: worker }
            exp_annotations:
              summary: API server requests from the Drover worker are failing
              description: 50% of its requests get an error or no response.
              runbook_url: docs/operate/runbooks.md#droverapifails
      - alertname: DroverRetentionBehind
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Drover is falling behind on deleting finished executions
              description: Executions finish faster than they are deleted, or deletion is failing. They use memory in the bridge and the API server.
              runbook_url: docs/operate/runbooks.md#droverretentionbehind
      - alertname: DroverMemoryNearLimit
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, program: worker, job: drover, instance: w1 }
            exp_annotations:
              summary: A Drover worker is close to its memory limit
              description: w1 uses 95% of its limit. Above the limit it is OOM-killed and restarted, without data loss.
              runbook_url: docs/operate/runbooks.md#drovermemorynearlimit

  - name: no retention pass has completed
    interval: 1m
    input_series:
      - series: 'drover_bridge_retention_last_pass_timestamp_seconds{instance="b1"}'
        values: '60x240'
    alert_rule_test:
      - { alertname: DroverRetentionBehind, eval_time: 150m }
      - alertname: DroverRetentionBehind
        eval_time: 230m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Drover is falling behind on deleting finished executions
              description: Executions finish faster than they are deleted, or deletion is failing. They use memory in the bridge and the API server.
              runbook_url: docs/operate/runbooks.md#droverretentionbehind

  - name: admission is degraded
    interval: 1m
    input_series:
      - series: 'drover_bridge_admission_failures_total{reason="late", instance="b1"}'
        values: '0+1x30'
      - series: 'drover_bridge_admission_seconds_bucket{le="1", instance="b1"}'
        values: '0x30'
      - series: 'drover_bridge_admission_seconds_bucket{le="3", instance="b1"}'
        values: '0+10x30'
      - series: 'drover_bridge_admission_seconds_bucket{le="+Inf", instance="b1"}'
        values: '0+10x30'
      - series: 'drover_bridge_webhook_certificate_expiry_timestamp_seconds{instance="b1"}'
        values: '778800x30'
      - series: 'drover_bridge_webhook_certificate_start_timestamp_seconds{instance="b1"}'
        values: '-6997200x30'
    alert_rule_test:
      - alertname: DroverAdmissionFails
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, reason: late }
            exp_annotations:
              summary: 'The Drover admission webhook is failing to respond: late'
              description: The API server rejects the affected requests, including new executions.
              runbook_url: docs/operate/runbooks.md#droveradmissionfails
      - alertname: DroverAdmissionSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Drover admission reviews take 2.98s
              description: The API server times out after five seconds and rejects the request.
              runbook_url: docs/operate/runbooks.md#droveradmissionslow
      - alertname: DroverCertificateExpires
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: b1 }
            exp_annotations:
              summary: The Drover webhook certificate is expiring and has not been renewed
              description: b1 serves a certificate with 10% of its lifetime left. After it expires, the API server rejects all changes to plans and executions.
              runbook_url: docs/operate/runbooks.md#drovercertificateexpires

  - name: plans are ready or executed, a drill is slow, and a run has met its objectives
    interval: 1m
    input_series:
      - series: 'drover_bridge_plans_by_readiness{status="True", reason="Warnings", instance="b1"}'
        values: '3x60'
      - series: 'drover_bridge_plans_by_readiness{status="Unknown", reason="PlanExecuted", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_plans_by_readiness{status="Unknown", reason="NotEvaluated", instance="b1"}'
        values: '1x5 0x55'
      - series: 'drover_bridge_plans_by_readiness{status="False", reason="ChecksFailed", instance="b1"}'
        values: '0x37 1 1 1 0x20'
      - series: 'drover_bridge_runs_by_rto{run_mode="Drill", state="Missed", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_runs_by_rto{run_mode="Emergency", state="OnTrack", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_objectives_total{run_mode="Planned", result="ObjectivesMet", instance="b1"}'
        values: '0x9 1x50'
      - series: 'drover_bridge_objectives_total{run_mode="Planned", result="RTOMissed", instance="b1"}'
        values: '2x60'
      - series: 'drover_bridge_plans_by_effects{status="True", reason="RevertWouldConflict", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_plans_by_catch_up{status="Unknown", reason="TargetSilent", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_applications_by_readiness{status="Unknown", reason="Moving", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_applications_by_readiness{status="False", reason="HasGaps", instance="b1"}'
        values: '0x34 1x5 0x20'
    alert_rule_test:
      - { alertname: DroverApplicationNotReady, eval_time: 40m }
      - { alertname: DroverApplicationUnknown, eval_time: 40m }
      - { alertname: DroverOldSiteNotStopped, eval_time: 40m }
      - { alertname: DroverRecoveryNotInEffect, eval_time: 40m }
      - { alertname: DroverPlanNotReady, eval_time: 40m }
      - { alertname: DroverReadinessUnknown, eval_time: 40m }
      - { alertname: DroverRecoveryLate, eval_time: 40m }
      - { alertname: DroverObjectiveMissed, eval_time: 40m }

  - name: plans are not ready, and recoveries are late
    interval: 1m
    input_series:
      - series: 'drover_bridge_plans_by_readiness{status="False", reason="ChecksFailed", instance="b1"}'
        values: '2x60'
      - series: 'drover_bridge_plans_by_readiness{status="False", reason="ChecksFailed", instance="b2"}'
        values: '2x60'
      - series: 'drover_bridge_plans_by_readiness{status="Unknown", reason="Stale", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_plans_by_readiness{status="Unknown", reason="Stale", instance="b2"}'
        values: '1x60'
      - series: 'drover_bridge_runs_by_rto{run_mode="Emergency", state="AtRisk", instance="b1"}'
        values: '0x9 1x5'
      - series: 'drover_bridge_objectives_total{run_mode="Drill", result="RTOMissed", instance="b1"}'
        values: '0x9 1x50'
      - series: 'drover_bridge_plans_by_effects{status="False", reason="StepsOwed", instance="b1"}'
        values: '2x60'
      - series: 'drover_bridge_plans_by_catch_up{status="False", reason="NewSiteNotProven", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_applications_by_readiness{status="False", reason="RunsOnBoth", instance="b1"}'
        values: '1x60'
      - series: 'drover_bridge_applications_by_readiness{status="Unknown", reason="Stale", instance="b1"}'
        values: '2x60'
    alert_rule_test:
      - alertname: DroverApplicationNotReady
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: critical, reason: RunsOnBoth }
            exp_annotations:
              summary: 'An application is not ready for a failover: RunsOnBoth'
              description: This concerns 1 of the applications. The Ready condition of each has the cause and the fix.
              runbook_url: docs/operate/runbooks.md#droverapplicationnotready
      - alertname: DroverApplicationUnknown
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The readiness of an application is unknown
              description: There is no recent survey, check or age of the data for 2 of the applications.
              runbook_url: docs/operate/runbooks.md#droverapplicationunknown
      - alertname: DroverOldSiteNotStopped
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, reason: NewSiteNotProven }
            exp_annotations:
              summary: 'A site has returned after a failover and is not stopped: NewSiteNotProven'
              description: Both sites may take writes for 1 of the plans. The CaughtUp condition of each has the cause and the command.
              runbook_url: docs/operate/runbooks.md#droveroldsitenotstopped
      - alertname: DroverRecoveryNotInEffect
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, reason: StepsOwed }
            exp_annotations:
              summary: 'A recovery is not fully in effect: StepsOwed'
              description: The targets of 2 of the Executed plans differ from their run, or steps are still owed. The EffectsHold condition of each plan names them.
              runbook_url: docs/operate/runbooks.md#droverrecoverynotineffect
      - alertname: DroverPlanNotReady
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: A plan would fail if it ran now
              description: Readiness checks fail for 2 of the plans. The RecoveryReady condition of each plan has the cause.
              runbook_url: docs/operate/runbooks.md#droverplannotready
      - alertname: DroverReadinessUnknown
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The readiness of a plan is unknown
              description: Readiness checks have no recent result for 1 of the plans.
              runbook_url: docs/operate/runbooks.md#droverreadinessunknown
      - alertname: DroverRecoveryLate
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, run_mode: Emergency, state: AtRisk }
            exp_annotations:
              summary: 'A recovery is late: AtRisk'
              description: A run in mode Emergency has used at least 80% of its RTO and has not recovered yet.
              runbook_url: docs/operate/runbooks.md#droverrecoverylate
      - alertname: DroverObjectiveMissed
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, run_mode: Drill, result: RTOMissed }
            exp_annotations:
              summary: 'A run has missed a recovery objective: RTOMissed'
              description: A run in mode Drill missed an objective in the last hour. Its ObjectiveMet condition has the figures.
              runbook_url: docs/operate/runbooks.md#droverobjectivemissed
  - name: placements
    interval: 1m
    input_series:
      - series: 'drover_placement_stuck{reason="NotFenced", instance="b1"}'
        values: '2x20'
      - series: 'drover_placement_stuck{reason="SourceStillPrimary", instance="b1"}'
        values: '0x4 1x15'
      - series: 'ramen_policy_schedule_interval_seconds{policyname="regional", instance="b1"}'
        values: '60x20'
      - series: 'ramen_policy_schedule_interval_seconds{policyname="regional", instance="b2"}'
        values: '60x20'
      - series: 'ramen_last_sync_timestamp_seconds{obj_namespace="shop", obj_name="late", policyname="regional", instance="b1"}'
        values: '60x20'
      - series: 'ramen_last_sync_timestamp_seconds{obj_namespace="shop", obj_name="current", policyname="regional", instance="b1"}'
        values: '1+60x20'
      - series: 'ramen_last_sync_timestamp_seconds{obj_namespace="shop", obj_name="new", policyname="regional", instance="b1"}'
        values: '0x20'
      - series: 'ramen_workload_protection_status{obj_namespace="shop", obj_name="new", instance="b1"}'
        values: '0x20'
      - series: 'ramen_progression_state{obj_namespace="ops", obj_name="vm", instance="b1"}'
        values: '1x20'
      - series: 'ramen_invalid_cidrs_detected{obj_name="east", instance="b1"}'
        values: '1x20'
      - series: 'ramen_invalid_cidrs_detected{obj_name="west", instance="b1"}'
        values: '0x20'
    alert_rule_test:
      - alertname: DroverPlacementStuck
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, reason: NotFenced }
            exp_annotations:
              summary: 'A placement is stuck: NotFenced'
              description: The Stuck condition is True for 2 of the DRPlacementControls. It has the cause and the fix.
              runbook_url: docs/operate/runbooks.md#droverplacementstuck
      - alertname: DroverSourceStillPrimary
        eval_time: 2m
      - alertname: DroverSourceStillPrimary
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: A failover started from an incomplete copy, and its source is still primary
              description: 1 of the applications run on incomplete data. The old primary has the only whole copy.
              runbook_url: docs/operate/runbooks.md#droversourcestillprimary
      - alertname: DroverVolumeSyncLate
        eval_time: 3m
      - alertname: DroverVolumeSyncLate
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, obj_namespace: shop, obj_name: late, policyname: regional }
            exp_annotations:
              summary: The volumes of shop/late are not syncing
              description: The last sync is at least three intervals old. A failover would lose everything written since then.
              runbook_url: docs/operate/runbooks.md#drovervolumesynclate
      - alertname: DroverWorkloadUnprotected
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: critical, obj_namespace: shop, obj_name: new }
            exp_annotations:
              summary: Application shop/new is not protected
              description: The Protected condition of its DRPlacementControl is not True. It has the cause.
              runbook_url: docs/operate/runbooks.md#droverworkloadunprotected
      - alertname: DroverCleanupPending
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: critical, obj_namespace: ops, obj_name: vm }
            exp_annotations:
              summary: Application ops/vm needs a cleanup
              description: The move cannot finish until a user deletes the workload from the previous primary cluster.
              runbook_url: docs/operate/runbooks.md#drovercleanuppending
      - alertname: DroverInvalidCIDRs
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, obj_name: east }
            exp_annotations:
              summary: DRCluster east cannot be fenced
              description: Its spec.cidrs is malformed or incomplete. The CIDRsValidated condition names the entries.
              runbook_url: docs/operate/runbooks.md#droverinvalidcidrs
