# Unit tests of the alert rules, for `promtool test rules`: each alert once as it fires, and once as it must not.
rule_files: [../../deploy/observability/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: all is well, and people are asked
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
      # Thirty days of ninety are left: due to be renewed, and not late.
      - series: 'drover_bridge_webhook_certificate_expiry_timestamp_seconds{instance="b1"}'
        values: '2592000x120'
      - series: 'drover_bridge_webhook_certificate_start_timestamp_seconds{instance="b1"}'
        values: '-5184000x120'
      # This one serves no admission.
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
      - { alertname: DroverApiThrottled, eval_time: 110m }
      - { alertname: DroverApiFails, eval_time: 110m }
      - { alertname: DroverCacheStale, eval_time: 110m }
      - { alertname: DroverRetentionBehind, eval_time: 110m }
      - { alertname: DroverMemoryNearLimit, eval_time: 110m }

  - name: nothing is scraped
    interval: 1m
    input_series: []
    alert_rule_test:
      - alertname: DroverNoBridge
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No bridge of Drover is ready
              description: Nothing is started, cancelled or shown in status. Runs that go on are not disturbed.
              runbook_url: docs/operate/runbooks.md#drovernobridge
      - alertname: DroverNoWorker
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No worker of Drover is ready
              description: All runs stand still, and go on where they were when a worker is back.
              runbook_url: docs/operate/runbooks.md#drovernoworker

  - name: the parts are away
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
              summary: No bridge of Drover is ready
              description: Nothing is started, cancelled or shown in status. Runs that go on are not disturbed.
              runbook_url: docs/operate/runbooks.md#drovernobridge
      - alertname: DroverNotReady
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, program: bridge, job: drover, instance: b1 }
            exp_annotations:
              summary: A bridge of Drover is not ready
              description: b1 runs and says on /readyz what it lacks. The others do its work.
              runbook_url: docs/operate/runbooks.md#drovernotready
      - alertname: DroverTemporalUnreachable
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No bridge of Drover reaches Temporal
              description: Nothing starts, and cancels do not arrive. Runs go on once Temporal answers again.
              runbook_url: docs/operate/runbooks.md#drovertemporalunreachable
      - alertname: DroverPollsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Workers of Drover cannot fetch their tasks
              description: 90% of their polls of Temporal fail.
              runbook_url: docs/operate/runbooks.md#droverpollsfail
      - alertname: DroverSealKeysMissing
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, program: worker, instance: w1 }
            exp_annotations:
              summary: A worker of Drover has no keys of seals
              description: w1 cannot tell genuine tasks from forged ones, and does nothing.
              runbook_url: docs/operate/runbooks.md#droversealkeysmissing
      - alertname: DroverSealKeysUnread
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, program: bridge, instance: b1 }
            exp_annotations:
              summary: A bridge of Drover cannot read the keys of seals again
              description: b1 goes on with those of 20m 0s ago; a new key will be unknown to it.
              runbook_url: docs/operate/runbooks.md#droversealkeysunread
      - alertname: DroverCacheStale
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, kind: DRPlan, instance: b1 }
            exp_annotations:
              summary: A bridge of Drover hears nothing of DRPlan
              description: b1 has got no event for 20m 0s, though a quiet API server sends one a minute. What it decides may be out of date.
              runbook_url: docs/operate/runbooks.md#drovercachestale

  - name: runs stand still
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
              summary: No worker takes the tasks of 2 runs of Drover
              description: Workers may be ready and still be of another build than a pinned run, or in another Temporal namespace.
              runbook_url: docs/operate/runbooks.md#droverrunswithoutworker
      - alertname: DroverRunsStalled
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, reason: SealKeyUnknown }
            exp_annotations:
              summary: '1 executions of Drover cannot go on: SealKeyUnknown'
              description: They do not wait for a person. Condition Progressing of each says what is wrong.
              runbook_url: docs/operate/runbooks.md#droverrunsstalled
      - alertname: DroverWorkflowCodeFails
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, workflow_type: drStage, failure_reason: NonDeterminismError }
            exp_annotations:
              summary: Code of drStage fails in the workers of Drover
              description: 'NonDeterminismError: the code does not fit runs that have begun, or has a fault. These runs stand still.'
              runbook_url: docs/operate/runbooks.md#droverworkflowcodefails
      - alertname: DroverPlanHeldByNobody
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 1 plans are held by executions that are over
              description: No execution of these plans can start. The bridge usually frees them within seconds.
              runbook_url: docs/operate/runbooks.md#droverplanheldbynobody

  - name: more than can be done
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
              summary: Status shows what runs of Drover do with 1m 39s delay
              description: What is shown is true and old. Runs wait with their end until it is written.
              runbook_url: docs/operate/runbooks.md#droverstatuslate
      - alertname: DroverStartsWait
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 40 executions of Drover wait for their turn
              description: More is begun than workers take up. Each starts by itself, or ends with StartDeadlineExceeded.
              runbook_url: docs/operate/runbooks.md#droverstartswait
      - alertname: DroverQueueFull
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, kind: DRPlan }
            exp_annotations:
              summary: A bridge of Drover does not keep up with DRPlan
              description: 500 objects at least have waited for ten minutes to be looked at.
              runbook_url: docs/operate/runbooks.md#droverqueuefull
      - alertname: DroverWorkersFull
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, task_queue: q }
            exp_annotations:
              summary: All slots of the workers of Drover are taken
              description: Actions of queue q wait until others have ended.
              runbook_url: docs/operate/runbooks.md#droverworkersfull
      - alertname: DroverLockHeldLong
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, instance: b1 }
            exp_annotations:
              summary: A bridge of Drover is stuck with an object
              description: b1 is busy with one object for 10m 0s, and what concerns it waits.
              runbook_url: docs/operate/runbooks.md#droverlockheldlong
      - alertname: DroverApiThrottled
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, program: worker }
            exp_annotations:
              summary: The API server slows the worker of Drover down
              description: It answers 1 requests a second with 429; they are made again later.
              runbook_url: docs/operate/runbooks.md#droverapithrottled
      - alertname: DroverApiFails
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, program: worker }
            exp_annotations:
              summary: The API server fails the worker of Drover
              description: 50% of its requests get an error or no answer.
              runbook_url: docs/operate/runbooks.md#droverapifails
      - alertname: DroverRetentionBehind
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Drover does not keep up with removing ended executions
              description: More end than are removed, or removing fails. They take memory of the bridge and of the API server.
              runbook_url: docs/operate/runbooks.md#droverretentionbehind
      - alertname: DroverMemoryNearLimit
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, program: worker, job: drover, instance: w1 }
            exp_annotations:
              summary: A worker of Drover is about to run out of memory
              description: w1 uses 95% of its limit. It is killed beyond it and started again; nothing is lost.
              runbook_url: docs/operate/runbooks.md#drovermemorynearlimit

  - name: no pass of the retention is complete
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
              summary: Drover does not keep up with removing ended executions
              description: More end than are removed, or removing fails. They take memory of the bridge and of the API server.
              runbook_url: docs/operate/runbooks.md#droverretentionbehind

  - name: admission is in trouble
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
              summary: 'Admission of Drover gives no response: late'
              description: The API server refuses what was asked, a new execution too.
              runbook_url: docs/operate/runbooks.md#droveradmissionfails
      - alertname: DroverAdmissionSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Admission reviews of Drover take 2.98s
              description: The API server gives up after five seconds, and refuses.
              runbook_url: docs/operate/runbooks.md#droveradmissionslow
      - alertname: DroverCertificateExpires
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: b1 }
            exp_annotations:
              summary: The certificate of Drover's admission runs out and is not renewed
              description: b1 serves a certificate with 10% of its life left. When it is over, the API server refuses every change of plans and executions.
              runbook_url: docs/operate/runbooks.md#drovercertificateexpires
