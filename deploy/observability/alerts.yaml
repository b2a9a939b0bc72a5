# Prometheus alert rules. prometheus-rule.yaml has the same rules for the Prometheus Operator. Each runbook_url is a
# path in this repository: prefix it with the URL at which your team reads the manual.
#
# critical: page the on-call engineer, because a failover would not work now. warning: investigate during working hours.
# Executions that wait for a user (for an approval or a decision on a paused stage) do not raise an alert.
groups:
  - name: drover
    rules:
      - alert: DroverNoBridge
        expr: absent(drover_ready{program="bridge"} == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No Drover bridge is ready
          description: Executions cannot start or be cancelled, and status is not updated. Active runs are not affected.
          runbook_url: docs/operate/runbooks.md#drovernobridge
      - alert: DroverNoWorker
        expr: absent(drover_ready{program="worker"} == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No Drover worker is ready
          description: All runs are stalled. They resume where they stopped when a worker is available.
          runbook_url: docs/operate/runbooks.md#drovernoworker
      - alert: DroverNotReady
        expr: drover_ready == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A Drover {{ $labels.program }} is not ready
          description: '{{ $labels.instance }} is running but not ready, and /readyz reports why. Other replicas take over its work.'
          runbook_url: docs/operate/runbooks.md#drovernotready
      - alert: DroverTemporalUnreachable
        expr: max(drover_bridge_temporal_reachable) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No Drover bridge can reach Temporal
          description: Executions cannot start, and cancellations are not delivered. Runs resume when Temporal is reachable again.
          runbook_url: docs/operate/runbooks.md#drovertemporalunreachable
      - alert: DroverPollsFail
        expr: |-
          sum(rate(temporal_long_request_failure_total[5m]))
            / sum(rate(temporal_long_request_total[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Drover workers cannot poll for tasks
          description: '{{ $value | humanizePercentage }} of their poll requests to Temporal are failing.'
          runbook_url: docs/operate/runbooks.md#droverpollsfail
      - alert: DroverRunsWithoutWorker
        expr: max(drover_bridge_runs_stalled{reason="NoWorker"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No worker is picking up the tasks of {{ $value }} Drover runs
          description: Workers may be ready but run a different build than a pinned run needs, or use a different Temporal namespace.
          runbook_url: docs/operate/runbooks.md#droverrunswithoutworker
      - alert: DroverRunsStalled
        expr: |-
          max by (reason) (
            drover_bridge_runs_stalled{reason!~"NoWorker|WaitingForTurn|Starting|Settling|PlanNotObserved"}
          ) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} Drover executions are stalled: {{ $labels.reason }}'
          description: They are not waiting for a user. The Progressing condition of each execution reports the cause.
          runbook_url: docs/operate/runbooks.md#droverrunsstalled
      - alert: DroverWorkflowCodeFails
        expr: sum by (workflow_type, failure_reason) (increase(temporal_workflow_task_execution_failed_total[10m])) > 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Workflow {{ $labels.workflow_type }} is failing in Drover workers
          description: '{{ $labels.failure_reason }}: the workflow code is incompatible with active runs or has a bug. These runs are stalled.'
          runbook_url: docs/operate/runbooks.md#droverworkflowcodefails
      - alert: DroverStatusLate
        expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_mirror_lag_seconds_bucket[10m]))) > 30
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The status of Drover runs lags by {{ $value | humanizeDuration }}
          description: Status is correct but out of date. A run does not finish until its status is written.
          runbook_url: docs/operate/runbooks.md#droverstatuslate
      - alert: DroverStartsWait
        expr: max(drover_bridge_starts_waiting) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} Drover executions are waiting to start'
          description: Executions are created faster than workers pick them up. Each starts automatically or fails with StartDeadlineExceeded.
          runbook_url: docs/operate/runbooks.md#droverstartswait
      - alert: DroverQueueFull
        expr: max by (kind) (min_over_time(drover_bridge_queue_depth[10m])) > 100
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A Drover bridge is falling behind on {{ $labels.kind }}
          description: The work queue has held at least {{ $value }} objects for ten minutes.
          runbook_url: docs/operate/runbooks.md#droverqueuefull
      - alert: DroverWorkersFull
        expr: sum by (task_queue) (temporal_worker_task_slots_available{worker_type="ActivityWorker"}) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: All activity slots of the Drover workers are in use
          description: Actions on task queue {{ $labels.task_queue }} wait until other actions finish.
          runbook_url: docs/operate/runbooks.md#droverworkersfull
      - alert: DroverLockHeldLong
        expr: max by (instance) (drover_bridge_lock_longest_held_seconds) > 120
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A Drover bridge is stuck on an object
          description: '{{ $labels.instance }} has held the lock on one object for {{ $value | humanizeDuration }}, which blocks other work on that object.'
          runbook_url: docs/operate/runbooks.md#droverlockheldlong
      - alert: DroverPlanHeldByNobody
        expr: max(drover_bridge_plans_held{by="nobody"}) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} plans are locked by finished executions'
          description: No execution of these plans can start. The bridge normally releases them within seconds.
          runbook_url: docs/operate/runbooks.md#droverplanheldbynobody
      - alert: DroverAdmissionFails
        expr: sum by (reason) (rate(drover_bridge_admission_failures_total{reason!="invalid"}[5m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The Drover admission webhook is failing to respond: {{ $labels.reason }}'
          description: The API server rejects the affected requests, including new executions.
          runbook_url: docs/operate/runbooks.md#droveradmissionfails
      - alert: DroverAdmissionSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(drover_bridge_admission_seconds_bucket[5m]))) > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Drover admission reviews take {{ $value | humanizeDuration }}
          description: The API server times out after five seconds and rejects the request.
          runbook_url: docs/operate/runbooks.md#droveradmissionslow
      - alert: DroverCertificateExpires
        # A certificate is renewed when a third of its lifetime remains.
        expr: |-
          min by (instance) (
            ((drover_bridge_webhook_certificate_expiry_timestamp_seconds > 0) - time())
              / (drover_bridge_webhook_certificate_expiry_timestamp_seconds - drover_bridge_webhook_certificate_start_timestamp_seconds)
          ) < 0.2
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: The Drover webhook certificate is expiring and has not been renewed
          description: '{{ $labels.instance }} serves a certificate with {{ $value | humanizePercentage }} of its lifetime left. After it expires, the API server rejects all changes to plans and executions.'
          runbook_url: docs/operate/runbooks.md#drovercertificateexpires
      - alert: DroverSealKeysMissing
        expr: min by (program, instance) (drover_seal_keys) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: A Drover {{ $labels.program }} has no seal keys
          description: '{{ $labels.instance }} cannot verify that tasks are authentic, so it does no work.'
          runbook_url: docs/operate/runbooks.md#droversealkeysmissing
      - alert: DroverSealKeysUnread
        expr: time() - min by (program, instance) (drover_seal_last_read_timestamp_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A Drover {{ $labels.program }} cannot reload the seal keys
          description: '{{ $labels.instance }} is using keys that it read {{ $value | humanizeDuration }} ago and will not recognize a new key.'
          runbook_url: docs/operate/runbooks.md#droversealkeysunread
      - alert: DroverJournalBehind
        expr: min by (role) (drover_journal_lag_seconds) > 60
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The Drover journal is behind
          description: The {{ $labels.role }} site finds it {{ $value | humanizeDuration }} behind. A takeover would lack the changes since then.
          runbook_url: docs/operate/runbooks.md#droverjournalbehind
      - alert: DroverStandbyNotReady
        expr: min(drover_journal_standby_problems) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The Drover standby could not take over
          description: Its bridge cannot use the journal's bucket or keys.
          runbook_url: docs/operate/runbooks.md#droverstandbynotready
      - alert: DroverApiThrottled
        expr: sum by (program) (rate(drover_api_requests_total{code="429"}[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The API server is throttling the Drover {{ $labels.program }}
          description: It rejects {{ $value | humanize }} requests per second with HTTP 429. They are retried later.
          runbook_url: docs/operate/runbooks.md#droverapithrottled
      - alert: DroverApiFails
        expr: |-
          sum by (program) (rate(drover_api_requests_total{code=~"5..|unreachable"}[5m]))
            / sum by (program) (rate(drover_api_requests_total[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: API server requests from the Drover {{ $labels.program }} are failing
          description: '{{ $value | humanizePercentage }} of its requests get an error or no response.'
          runbook_url: docs/operate/runbooks.md#droverapifails
      - alert: DroverCacheStale
        expr: time() - min by (kind, instance) (drover_bridge_cache_last_event_timestamp_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A Drover bridge is receiving no watch events for {{ $labels.kind }}
          description: '{{ $labels.instance }} has received no event for {{ $value | humanizeDuration }}, although even an idle API server sends one per minute. Its cache may be stale.'
          runbook_url: docs/operate/runbooks.md#drovercachestale
      - alert: DroverRetentionBehind
        expr: |-
          max(drover_bridge_retention_due) > 1000
            or time() - (max(drover_bridge_retention_last_pass_timestamp_seconds) > 0) > 7200
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Drover is falling behind on deleting finished executions
          description: Executions finish faster than they are deleted, or deletion is failing. They use memory in the bridge and the API server.
          runbook_url: docs/operate/runbooks.md#droverretentionbehind
      - alert: DroverMemoryNearLimit
        expr: process_resident_memory_bytes / on (job, instance) group_right () drover_memory_limit_bytes > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A Drover {{ $labels.program }} is close to its memory limit
          description: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit. Above the limit it is OOM-killed and restarted, without data loss.'
          runbook_url: docs/operate/runbooks.md#drovermemorynearlimit
      - alert: DroverPlanNotReady
        expr: max(drover_bridge_plans_by_readiness{status="False"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A plan would fail if it ran now
          description: Readiness checks fail for {{ $value }} of the plans. The RecoveryReady condition of each plan has the cause.
          runbook_url: docs/operate/runbooks.md#droverplannotready
      - alert: DroverReadinessUnknown
        expr: sum(max by (reason) (drover_bridge_plans_by_readiness{reason=~"Stale|NotEvaluated"})) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The readiness of a plan is unknown
          description: Readiness checks have no recent result for {{ $value }} of the plans.
          runbook_url: docs/operate/runbooks.md#droverreadinessunknown
      - alert: DroverApplicationNotReady
        expr: max by (reason) (drover_bridge_applications_by_readiness{status="False"}) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'An application is not ready for a failover: {{ $labels.reason }}'
          description: This concerns {{ $value }} of the applications. The Ready condition of each has the cause and the fix.
          runbook_url: docs/operate/runbooks.md#droverapplicationnotready
      - alert: DroverApplicationUnknown
        expr: sum(max by (reason) (drover_bridge_applications_by_readiness{reason=~"Stale|NotEvaluated|RPOUnknown"})) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The readiness of an application is unknown
          description: There is no recent survey, check or age of the data for {{ $value }} of the applications.
          runbook_url: docs/operate/runbooks.md#droverapplicationunknown
      - alert: DroverRecoveryNotInEffect
        expr: max by (reason) (drover_bridge_plans_by_effects{status="False"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A recovery is not fully in effect: {{ $labels.reason }}'
          description: The targets of {{ $value }} of the Executed plans differ from their run, or steps are still owed. The EffectsHold condition of each plan names them.
          runbook_url: docs/operate/runbooks.md#droverrecoverynotineffect
      - alert: DroverOldSiteNotStopped
        expr: max by (reason) (drover_bridge_plans_by_catch_up{status="False"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'A site has returned after a failover and is not stopped: {{ $labels.reason }}'
          description: Both sites may take writes for {{ $value }} of the plans. The CaughtUp condition of each has the cause and the command.
          runbook_url: docs/operate/runbooks.md#droveroldsitenotstopped
      - alert: DroverRecoveryLate
        expr: max by (run_mode, state) (drover_bridge_runs_by_rto{state=~"AtRisk|Missed", run_mode!="Drill"}) > 0
        for: 0m
        labels: { severity: critical }
        annotations:
          summary: 'A recovery is late: {{ $labels.state }}'
          description: A run in mode {{ $labels.run_mode }} has used at least 80% of its RTO and has not recovered yet.
          runbook_url: docs/operate/runbooks.md#droverrecoverylate
      - alert: DroverObjectiveMissed
        expr: sum by (run_mode, result) (increase(drover_bridge_objectives_total{result=~"RTOMissed|RPOMissed"}[1h])) > 0
        for: 0m
        labels: { severity: warning }
        annotations:
          summary: 'A run has missed a recovery objective: {{ $labels.result }}'
          description: A run in mode {{ $labels.run_mode }} missed an objective in the last hour. Its ObjectiveMet condition has the figures.
          runbook_url: docs/operate/runbooks.md#droverobjectivemissed
  # These replace the rules of Ramen's hub operator. They have no effect unless placement is enabled.
  - name: drover-placement
    rules:
      - alert: DroverPlacementStuck
        expr: max by (reason) (drover_placement_stuck) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'A placement is stuck: {{ $labels.reason }}'
          description: The Stuck condition is True for {{ $value }} of the DRPlacementControls. It has the cause and the fix.
          runbook_url: docs/operate/runbooks.md#droverplacementstuck
      - alert: DroverSourceStillPrimary
        expr: max(drover_placement_stuck{reason="SourceStillPrimary"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: A failover started from an incomplete copy, and its source is still primary
          description: '{{ $value }} of the applications run on incomplete data. The old primary has the only whole copy.'
          runbook_url: docs/operate/runbooks.md#droversourcestillprimary
      - alert: DroverVolumeSyncLate
        expr: |-
          (time() - max by (obj_namespace, obj_name, policyname) (ramen_last_sync_timestamp_seconds > 0))
            / on (policyname) group_left () max by (policyname) (ramen_policy_schedule_interval_seconds) >= 3
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The volumes of {{ $labels.obj_namespace }}/{{ $labels.obj_name }} are not syncing
          description: The last sync is at least three intervals old. A failover would lose everything written since then.
          runbook_url: docs/operate/runbooks.md#drovervolumesynclate
      - alert: DroverWorkloadUnprotected
        expr: max by (obj_namespace, obj_name) (ramen_workload_protection_status) == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: Application {{ $labels.obj_namespace }}/{{ $labels.obj_name }} is not protected
          description: The Protected condition of its DRPlacementControl is not True. It has the cause.
          runbook_url: docs/operate/runbooks.md#droverworkloadunprotected
      - alert: DroverCleanupPending
        expr: max by (obj_namespace, obj_name) (ramen_progression_state) == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: Application {{ $labels.obj_namespace }}/{{ $labels.obj_name }} needs a cleanup
          description: The move cannot finish until a user deletes the workload from the previous primary cluster.
          runbook_url: docs/operate/runbooks.md#drovercleanuppending
      - alert: DroverInvalidCIDRs
        expr: max by (obj_name) (ramen_invalid_cidrs_detected) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: DRCluster {{ $labels.obj_name }} cannot be fenced
          description: Its spec.cidrs is malformed or incomplete. The CIDRsValidated condition names the entries.
          runbook_url: docs/operate/runbooks.md#droverinvalidcidrs
