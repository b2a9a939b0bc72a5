/** The bridge's metrics for recovery objectives. No label names a plan (S5.54). */
import { Counter } from 'prom-client';
import type { Registry } from 'prom-client';
import { parseDuration } from '../../../api/core/duration.js';
import { isCatchUp } from '../../../api/plan/runs/owed-steps.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { createHistogram } from '../../../runtime/metrics/histogram.js';
import { createCallbackGauge } from '../../core/callback-gauge.js';
import { findCondition } from '../../core/status/conditions.js';
import { OBJECTIVE_MET } from './projection.js';
import { isTerminalExecution } from '../../../api/core/phase.js';

export interface ObjectiveMetrics {
  /** Records what a status write has decided. */
  written(before: DRPlanExecutionStatus | undefined, execution: DRPlanExecution): void;
}

const RUN_MODES = ['Planned', 'Emergency', 'Drill'];
const RESULTS = ['ObjectivesMet', 'RTOMissed', 'RPOMissed', 'RPOUnknown', 'NotRecovered'];
const RUNNING_STATES = ['OnTrack', 'AtRisk', 'Missed'];
const RECOVERY_BUCKETS = [10, 30, 60, 120, 300, 600, 900, 1800, 3600, 14_400];

/** @param listLive returns the unfinished executions */
export function createObjectiveMetrics(
  registry: Registry,
  listLive: () => Iterable<DRPlanExecution>,
): ObjectiveMetrics {
  const results = new Counter({
    name: 'drover_bridge_objectives_total',
    help: 'Runs that were measured against objectives, by run mode and result (ObjectivesMet, RTOMissed, RPOMissed, RPOUnknown or NotRecovered).',
    labelNames: ['run_mode', 'result'],
    registers: [registry],
  });
  // Prometheus sees no increase in a series that first appears with the value 1, and recoveries are rare.
  for (const mode of RUN_MODES) for (const result of RESULTS) results.inc({ run_mode: mode, result }, 0);
  const recovery = createHistogram(registry, {
    name: 'drover_bridge_recovery_seconds',
    help: 'Recovery time of runs whose plan has an rto, by run mode.',
    labelNames: ['run_mode'],
    buckets: RECOVERY_BUCKETS,
  });
  for (const mode of RUN_MODES) recovery.zero({ run_mode: mode });
  createCallbackGauge(registry, {
    name: 'drover_bridge_runs_by_rto',
    help: 'Running executions that have not recovered yet, by run mode and state (OnTrack, AtRisk or Missed). Each replica reports the total.',
    labelNames: ['run_mode', 'state'],
  }).add(function* () {
    for (const mode of RUN_MODES) for (const state of RUNNING_STATES) yield [{ run_mode: mode, state }, 0];
    for (const { spec, status } of listLive()) {
      const rto = status?.objectives?.rto;
      if (rto !== undefined && rto.measured === undefined && RUNNING_STATES.includes(rto.state))
        yield [{ run_mode: spec.runMode ?? 'Planned', state: rto.state }, 1];
    }
  });
  return {
    written(before, { spec, status }) {
      const result = resultOf(status);
      if (result === undefined || resultOf(before) !== undefined || isCatchUp(status)) return;
      const labels = { run_mode: spec.runMode ?? 'Planned' };
      results.inc({ ...labels, result });
      const measuredMs = parseDuration(status?.objectives?.rto?.measured ?? '');
      if (measuredMs !== undefined) recovery.observe(labels, measuredMs / 1000);
    },
  };
}

/** A run counts once it has ended, because a rollback can still take its recovery back. */
const resultOf = (status: DRPlanExecutionStatus | undefined): string | undefined =>
  !isTerminalExecution(status?.phase) || status?.objectives?.rto?.state === 'NotMeasured'
    ? undefined
    : RESULTS.find((result) => result === findCondition(status?.conditions, OBJECTIVE_MET)?.reason);
