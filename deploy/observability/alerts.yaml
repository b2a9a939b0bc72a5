# Alert rules, as Prometheus reads them; prometheus-rule.yaml is the same for its operator. runbook_url is a path in this
# repository: put the address in front of it by which your people reach the manual.
#
# critical: wake somebody, as a failover that is needed now would not work. warning: look at it in working hours.
# Executions that wait for a person, for an approval or a decision about a paused stage, raise no alert.
groups:
  - name: drover
    rules:
      - alert: DroverNoBridge
        expr: absent(drover_ready{program="bridge"} == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No bridge of Drover is ready
          description: Nothing is started, cancelled or shown in status. Runs that go on are not disturbed.
          runbook_url: docs/operate/runbooks.md#drovernobridge
      - alert: DroverNoWorker
        expr: absent(drover_ready{program="worker"} == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No worker of Drover is ready
          description: All runs stand still, and go on where they were when a worker is back.
          runbook_url: docs/operate/runbooks.md#drovernoworker
      - alert: DroverNotReady
        expr: drover_ready == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A {{ $labels.program }} of Drover is not ready
          description: '{{ $labels.instance }} runs and says on /readyz what it lacks. The others do its work.'
          runbook_url: docs/operate/runbooks.md#drovernotready
      - alert: DroverTemporalUnreachable
        expr: max(drover_bridge_temporal_reachable) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No bridge of Drover reaches Temporal
          description: Nothing starts, and cancels do not arrive. Runs go on once Temporal answers again.
          runbook_url: docs/operate/runbooks.md#drovertemporalunreachable
      - alert: DroverPollsFail
        expr: |-
          sum(rate(temporal_long_request_failure_total[5m]))
            / sum(rate(temporal_long_request_total[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Workers of Drover cannot fetch their tasks
          description: '{{ $value | humanizePercentage }} of their polls of Temporal fail.'
          runbook_url: docs/operate/runbooks.md#droverpollsfail
      - alert: DroverRunsWithoutWorker
        expr: max(drover_bridge_runs_stalled{reason="NoWorker"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No worker takes the tasks of {{ $value }} runs of Drover
          description: Workers may be ready and still be of another build than a pinned run, or in another Temporal namespace.
          runbook_url: docs/operate/runbooks.md#droverrunswithoutworker
      - alert: DroverRunsStalled
        expr: |-
          max by (reason) (
            drover_bridge_runs_stalled{reason!~"NoWorker|WaitingForTurn|Starting|Settling|PlanNotObserved"}
          ) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} executions of Drover cannot go on: {{ $labels.reason }}'
          description: They do not wait for a person. Condition Progressing of each says what is wrong.
          runbook_url: docs/operate/runbooks.md#droverrunsstalled
      - alert: DroverWorkflowCodeFails
        expr: sum by (workflow_type, failure_reason) (increase(temporal_workflow_task_execution_failed_total[10m])) > 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Code of {{ $labels.workflow_type }} fails in the workers of Drover
          description: '{{ $labels.failure_reason }}: the code does not fit runs that have begun, or has a fault. These runs stand still.'
          runbook_url: docs/operate/runbooks.md#droverworkflowcodefails
      - alert: DroverStatusLate
        expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_mirror_lag_seconds_bucket[10m]))) > 30
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Status shows what runs of Drover do with {{ $value | humanizeDuration }} delay
          description: What is shown is true and old. Runs wait with their end until it is written.
          runbook_url: docs/operate/runbooks.md#droverstatuslate
      - alert: DroverStartsWait
        expr: max(drover_bridge_starts_waiting) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} executions of Drover wait for their turn'
          description: More is begun than workers take up. Each starts by itself, or ends with StartDeadlineExceeded.
          runbook_url: docs/operate/runbooks.md#droverstartswait
      - alert: DroverQueueFull
        expr: max by (kind) (min_over_time(drover_bridge_queue_depth[10m])) > 100
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A bridge of Drover does not keep up with {{ $labels.kind }}
          description: '{{ $value }} objects at least have waited for ten minutes to be looked at.'
          runbook_url: docs/operate/runbooks.md#droverqueuefull
      - alert: DroverWorkersFull
        expr: sum by (task_queue) (temporal_worker_task_slots_available{worker_type="ActivityWorker"}) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: All slots of the workers of Drover are taken
          description: Actions of queue {{ $labels.task_queue }} wait until others have ended.
          runbook_url: docs/operate/runbooks.md#droverworkersfull
      - alert: DroverLockHeldLong
        expr: max by (instance) (drover_bridge_lock_longest_held_seconds) > 120
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A bridge of Drover is stuck with an object
          description: '{{ $labels.instance }} is busy with one object for {{ $value | humanizeDuration }}, and what concerns it waits.'
          runbook_url: docs/operate/runbooks.md#droverlockheldlong
      - alert: DroverPlanHeldByNobody
        expr: max(drover_bridge_plans_held{by="nobody"}) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} plans are held by executions that are over'
          description: No execution of these plans can start. The bridge usually frees them within seconds.
          runbook_url: docs/operate/runbooks.md#droverplanheldbynobody
      - alert: DroverAdmissionFails
        expr: sum by (reason) (rate(drover_bridge_admission_failures_total{reason!="invalid"}[5m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Admission of Drover gives no response: {{ $labels.reason }}'
          description: The API server refuses what was asked, a new execution too.
          runbook_url: docs/operate/runbooks.md#droveradmissionfails
      - alert: DroverAdmissionSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_admission_seconds_bucket[5m]))) > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Admission reviews of Drover take {{ $value | humanizeDuration }}
          description: The API server gives up after five seconds, and refuses.
          runbook_url: docs/operate/runbooks.md#droveradmissionslow
      - alert: DroverCertificateExpires
        # A certificate is renewed when a third of its life is left.
        expr: |-
          min by (instance) (
            ((drover_bridge_webhook_certificate_expiry_timestamp_seconds > 0) - time())
              / (drover_bridge_webhook_certificate_expiry_timestamp_seconds - drover_bridge_webhook_certificate_start_timestamp_seconds)
          ) < 0.2
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The certificate of Drover's admission runs out and is not renewed
          description: '{{ $labels.instance }} serves a certificate with {{ $value | humanizePercentage }} of its life left. When it is over, the API server refuses every change of plans and executions.'
          runbook_url: docs/operate/runbooks.md#drovercertificateexpires
      - alert: DroverSealKeysMissing
        expr: min by (program, instance) (drover_seal_keys) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: A {{ $labels.program }} of Drover has no keys of seals
          description: '{{ $labels.instance }} cannot tell genuine tasks from forged ones, and does nothing.'
          runbook_url: docs/operate/runbooks.md#droversealkeysmissing
      - alert: DroverSealKeysUnread
        expr: time() - min by (program, instance) (drover_seal_last_read_timestamp_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A {{ $labels.program }} of Drover cannot read the keys of seals again
          description: '{{ $labels.instance }} goes on with those of {{ $value | humanizeDuration }} ago; a new key will be unknown to it.'
          runbook_url: docs/operate/runbooks.md#droversealkeysunread
      - alert: DroverApiThrottled
        expr: sum by (program) (rate(drover_api_requests_total{code="429"}[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The API server slows the {{ $labels.program }} of Drover down
          description: It answers {{ $value | humanize }} requests a second with 429; they are made again later.
          runbook_url: docs/operate/runbooks.md#droverapithrottled
      - alert: DroverApiFails
        expr: |-
          sum by (program) (rate(drover_api_requests_total{code=~"5..|unreachable"}[5m]))
            / sum by (program) (rate(drover_api_requests_total[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The API server fails the {{ $labels.program }} of Drover
          description: '{{ $value | humanizePercentage }} of its requests get an error or no answer.'
          runbook_url: docs/operate/runbooks.md#droverapifails
      - alert: DroverCacheStale
        expr: time() - min by (kind, instance) (drover_bridge_cache_last_event_timestamp_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A bridge of Drover hears nothing of {{ $labels.kind }}
          description: '{{ $labels.instance }} has got no event for {{ $value | humanizeDuration }}, though a quiet API server sends one a minute. What it decides may be out of date.'
          runbook_url: docs/operate/runbooks.md#drovercachestale
      - alert: DroverRetentionBehind
        expr: |-
          max(drover_bridge_retention_due) > 1000
            or time() - (max(drover_bridge_retention_last_pass_timestamp_seconds) > 0) > 7200
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Drover does not keep up with removing ended executions
          description: More end than are removed, or removing fails. They take memory of the bridge and of the API server.
          runbook_url: docs/operate/runbooks.md#droverretentionbehind
      - alert: DroverMemoryNearLimit
        expr: process_resident_memory_bytes / on (job, instance) group_right () drover_memory_limit_bytes > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A {{ $labels.program }} of Drover is about to run out of memory
          description: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit. It is killed beyond it and started again; nothing is lost.'
          runbook_url: docs/operate/runbooks.md#drovermemorynearlimit
