/** The checks that readiness adds to a step's dry run. They only warn, so that a gate never rests on them (O5.9). */
import { RenderError } from '../../../api/plan/template/render.js';
import { keyOf } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { describeKey } from '../../../kube/object.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt, Handler } from '../attempt/handler.js';
import type { ObjectTask } from '../objects/object-task.js';
import { checkCredentials, TOKEN_EXPIRING } from './credentials.js';
import { checkJobPods } from './job-pods.js';
import { listActionNeeds } from './needs/action-needs.js';
import { STAND_IN } from './needs/need.js';
import { createPermissionCheck, listTaskNeeds } from './permissions.js';
import type { PermissionCheck } from './permissions.js';
import { listLatestWrites } from './predicted.js';
import type { PredictedWrite } from './predicted.js';
import { createScaleQuotaCheck, type ScaleQuotaCheck } from './scale-quota.js';

export interface TriedStep {
  attempt: Attempt;
  handler: Handler;
  /** What earlier steps write in its cluster. */
  earlier: readonly PredictedWrite[];
}

export function createFurtherChecks(): (step: TriedStep) => Promise<PreflightFinding[]> {
  const checks = { checkPermission: createPermissionCheck(), checkQuota: createScaleQuotaCheck() };
  // Every step on a cluster has the same token, and the list of findings is short.
  const reported = new Set<string>();
  const isNew = ({ reason, message }: PreflightFinding): boolean =>
    reason !== TOKEN_EXPIRING || (!reported.has(message) && Boolean(reported.add(message)));
  return async (step) => {
    const findings: PreflightFinding[] = [];
    try {
      for await (const found of runChecks(step, checks)) findings.push(...found.filter(isNew));
    } catch (error) {
      if (step.attempt.signal.aborted) findings.push(untriedFinding('its checks did not end in time'));
      else if (error instanceof KubeError || error instanceof RenderError)
        findings.push(untriedFinding(error.message));
      else throw error;
    }
    const distinct = new Map(findings.map((finding) => [finding.message, finding]));
    return [...distinct.values()].filter(({ message }) => !message.includes(STAND_IN));
  };
}

async function* runChecks(
  { attempt: tried, handler, earlier }: TriedStep,
  { checkPermission, checkQuota }: { checkPermission: PermissionCheck; checkQuota: ScaleQuotaCheck },
): AsyncGenerator<PreflightFinding[]> {
  const attempt = { ...tried, scope: { ...tried.scope, outputStandIn: STAND_IN } };
  const { action, scope } = attempt;
  yield await checkCredentials(attempt);
  for (const need of listActionNeeds(action, { scope, namespace: attempt.task.run.namespace }))
    yield await checkPermission(need, attempt);
  const writes = await handler.writes?.(attempt);
  for (const task of writes?.ok === true ? writes.tasks : []) {
    if (action.type === 'Job') {
      yield await checkJobPods(task.object, attempt, earlier);
      continue;
    }
    for (const need of await listTaskNeeds(task, attempt)) yield await checkPermission(need, attempt);
    yield checkSequence(task, attempt, earlier);
    yield await checkQuota(task, attempt);
  }
}

/** Finds a write that succeeds now, but not after the earlier steps. */
function checkSequence(
  { operation, object }: ObjectTask,
  { action }: Attempt,
  earlier: readonly PredictedWrite[],
): PreflightFinding[] {
  const key = keyOf(object);
  const last = listLatestWrites(key, earlier).at(-1);
  if (last === undefined) return [];
  if (last.operation === 'Delete')
    return operation === 'Patch' || operation === 'Replace'
      ? [warningFinding('failed', 'NotFound', `${last.by} deletes ${describeKey(key)} earlier`)]
      : [];
  return operation === 'Create' && action.hookCleanup?.beforeCreate !== true
    ? [
        warningFinding(
          'failed',
          'AlreadyExists',
          `${last.by} writes ${describeKey(key)} earlier, so it cannot be created`,
        ),
      ]
    : [];
}
