import { API_VERSION } from '../../../api/core/group.js';
import { formatTruncatedList } from '../../../api/core/text.js';
import { sleepUnlessAborted, addJitter } from '../../../runtime/poll.js';
import type { Sweep } from '../../core/controller.js';
import type { EventNote } from '../../core/status/events.js';
import { readLivePlan } from '../start/find-plan.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { deleteIfUnchanged } from '../../core/delete-if-unchanged.js';
import { executionLogFields } from '../log-fields.js';
import type { RetentionMetrics } from '../metrics/plan-metrics.js';
import { createRetentionView, planKeyOf, findRemovableExecutions } from './retention.js';
import type { RetentionDefaults } from './retention.js';

export interface RetentionOptions {
  defaults: RetentionDefaults;
  /** Interval between sweeps, in milliseconds. */
  intervalMs: number;
  /** Minimum time between deletions, so that thousands of expired executions do not starve active runs. */
  paceMs: number;
  /** Sweeps do nothing while this returns false. */
  mayAct: () => boolean;
  metrics: RetentionMetrics;
  now?: () => number;
}

const EXECUTION = { apiVersion: API_VERSION, kind: 'DRPlanExecution' } as const;
/** Maximum number of names in an Event. */
const MAX_NAMES_IN_EVENT = 20;

/**
 * Creates the sweep that deletes what {@link findRemovableExecutions} returns. Age is measured from `status.completionTime`, so
 * restarting the bridge does not affect it. Each deletion has preconditions on the UID and resourceVersion that were
 * evaluated, and only happens if the API server reports the plan as unlocked at that moment. Replicas that race get
 * Conflict or NotFound and move on.
 */
export function createRetentionSweep(
  deps: Pick<DrDeps, 'kube' | 'caches' | 'events' | 'log' | 'mutex'>,
  options: RetentionOptions,
): Sweep {
  const { kube, caches, log } = deps;
  const now = options.now ?? Date.now;

  const view = createRetentionView(caches);

  /** @returns false if the plan is locked or its executions have changed */
  async function remove(execution: CachedExecution): Promise<boolean> {
    const { namespace = '', uid, resourceVersion } = execution.metadata;
    const name = execution.spec.planRef;
    return deps.mutex.run(`DRPlan ${namespace}/${name}`, async () => {
      await readLivePlan(deps, namespace, name);
      // Reevaluate to account for changes since the sweep began.
      const due = findRemovableExecutions(view, planKeyOf(execution), options.defaults, now());
      const isDue = due.some(
        ({ metadata }) => metadata.uid === uid && metadata.resourceVersion === resourceVersion,
      );
      return isDue && deleteIfUnchanged(kube, EXECUTION, { ...execution.metadata, namespace });
    });
  }

  async function sweepPlan(
    planKey: string,
    due: readonly CachedExecution[],
    signal: AbortSignal,
  ): Promise<void> {
    const removed: string[] = [];
    for (const execution of due) {
      if (signal.aborted || !options.mayAct()) break;
      if (!(await remove(execution))) continue;
      const { phase, completionTime } = execution.status ?? {};
      removed.push(execution.metadata.name);
      options.metrics.removed();
      log.info({ ...executionLogFields(execution), phase, completionTime }, 'removed a finished execution');
      await sleepUnlessAborted(options.paceMs, signal);
    }
    const plan = view.plan(planKey);
    if (removed.length > 0 && plan !== undefined) deps.events.record(plan, buildRemovalEvent(removed));
  }

  async function sweep(signal: AbortSignal): Promise<void> {
    if (!options.mayAct()) return;
    let count = 0;
    for (const planKey of new Set(caches.executions.list().map(planKeyOf))) {
      const due = findRemovableExecutions(view, planKey, options.defaults, now());
      count += due.length;
      if (due.length > 0) await sweepPlan(planKey, due, signal);
      if (signal.aborted) return;
    }
    options.metrics.passed(count);
  }

  return {
    async run(signal) {
      while (!signal.aborted) {
        await sweep(signal).catch((error: unknown) => {
          log.warn({ err: error }, 'could not remove finished executions; retrying');
        });
        await sleepUnlessAborted(addJitter(options.intervalMs), signal);
      }
    },
  };
}

/** Builds the plan's Event about removed executions. */
function buildRemovalEvent(names: readonly string[]): EventNote {
  const quoted = names.map((name) => `"${name}"`);
  return {
    type: 'Normal',
    reason: 'ExecutionsRemoved',
    action: 'Remove',
    message: `removed ${names.length} finished execution(s) because of historyLimit or ttlSecondsAfterFinished: ${formatTruncatedList(quoted, MAX_NAMES_IN_EVENT)}`,
    key: names.join(' '),
  };
}
