/** The checks that readiness adds to a step's dry run. All but those of permissions and contested fields only warn (O5.9). */
import type { WorkloadsAction } from '../../../api/plan/actions/workloads.js';
import { RenderError } from '../../../api/plan/template/render.js';
import { keyOf } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { describeKey } from '../../../kube/object.js';
import { untriedFinding, warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { Attempt, Handler } from '../attempt/handler.js';
import type { ObjectTask } from '../objects/object-task.js';
import { checkContestedWrites } from './contested-writes.js';
import { checkCredentials, TOKEN_EXPIRING } from './credentials.js';
import { checkJobPods } from './job-pods.js';
import { listActionNeeds } from './needs/action-needs.js';
import { STAND_IN } from '../../../api/plan/forecast/planned-steps.js';
import { createPermissionCheck, listTaskNeeds, SURE_TYPES } from './permissions.js';
import type { PermissionCheck } from './permissions.js';
import { listLatestWrites } from './predicted.js';
import type { PredictedWrite } from './predicted.js';
import { createScaleQuotaCheck, type ScaleQuotaCheck } from './scale-quota.js';

export interface TriedStep {
  attempt: Attempt;
  handler: Handler;
  /** What earlier steps write in its cluster. */
  earlier: readonly PredictedWrite[];
  /** Its dry run or its read has been sent, which shows the permissions for that. */
  isTried?: boolean;
  /** What it would write, if that is known before a run. */
  tasks?: readonly ObjectTask[];
  /** The Stop or Start of its plan, if that moves an application. */
  move?: WorkloadsAction | undefined;
}

/** @param options.onlySure leaves out the checks that can only warn */
export function createFurtherChecks({ onlySure = false } = {}): (
  step: TriedStep,
) => Promise<PreflightFinding[]> {
  const checks = { onlySure, checkPermission: createPermissionCheck(), checkQuota: createScaleQuotaCheck() };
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
  { attempt: tried, handler, earlier, isTried, tasks = [], move }: TriedStep,
  {
    onlySure,
    checkPermission,
    checkQuota,
  }: { onlySure: boolean; checkPermission: PermissionCheck; checkQuota: ScaleQuotaCheck },
): AsyncGenerator<PreflightFinding[]> {
  const attempt = { ...tried, scope: { ...tried.scope, outputStandIn: STAND_IN } };
  const { action, scope } = attempt;
  const contested = await checkContestedWrites(tasks, attempt, { earlier, move });
  yield onlySure ? contested.filter(({ level }) => level === 'problem') : contested;
  // The dry run of a Job does not show the permission for its Secret.
  if (onlySure && (!SURE_TYPES.has(action.type) || (isTried === true && action.type !== 'Job'))) return;
  if (!onlySure) yield await checkCredentials(attempt);
  for (const need of listActionNeeds(action, { scope, namespace: attempt.task.run.namespace }))
    yield await checkPermission(need, attempt);
  const writes = await handler.writes?.(attempt);
  for (const task of writes?.ok === true ? writes.tasks : []) {
    if (action.type === 'Job') {
      if (!onlySure) yield await checkJobPods(task.object, attempt, earlier);
      continue;
    }
    for (const need of await listTaskNeeds(task, attempt)) yield await checkPermission(need, attempt);
    if (onlySure) continue;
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
      ? [warningFinding('failed', 'NotFound.needed', `${last.by} deletes ${describeKey(key)} earlier`)]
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
