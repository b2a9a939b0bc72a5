/** Refuses a run before its first write if its parameters would redirect a Secret (S8.12). The workers check again. */
import { formatTruncatedList } from '../../../api/core/text.js';
import { rollbackOf } from '../../../api/plan/actions/action-defaults.js';
import { drillModeOf, drillSpecOf } from '../../../api/plan/drill/fenced.js';
import {
  buildStandInScope,
  goesOnAfterFailure,
  isTaken,
  listPlannedSteps,
  type PlannedStep,
} from '../../../api/plan/forecast/planned-steps.js';
import { refuseGivenHost, type SecretOutline } from '../../../api/core/allowed-hosts.js';
import { listGivenHosts } from '../../../api/plan/hosts/given-hosts.js';
import { isStoredRequest } from '../../../api/plan/mistakes/run.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Action, DRPlanExecution } from '../../../api/plan/types.js';
import { checkName } from '../../../api/plan/validate/names.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { usesRecordedSnapshot } from './plan-checks.js';

const MAX_NAMED = 5;

/** @param kube a client with the plan's identity */
export async function checkSecretHosts(
  kube: KubeClient,
  execution: DRPlanExecution,
  snapshot: Snapshot,
): Promise<PlanRefusal | undefined> {
  if (snapshot.givenParams === undefined || usesRecordedSnapshot(execution)) return undefined;
  // No person can correct the request of a trigger or of an outer run now, so only the step fails.
  if (snapshot.runMode === 'Emergency' && isStoredRequest(execution)) return undefined;
  const hostsBySecret = new Map<string, Set<string>>();
  for (const step of listPlannedSteps(snapshot)) {
    const scope = buildStandInScope(step, snapshot);
    for (const action of listActionsToCheck(step, snapshot))
      for (const { secret, host } of listGivenHosts({ snapshot, at: step.at }, action, scope))
        if (secret && checkName(secret, '', 'subdomain').length === 0)
          hostsBySecret.set(secret, (hostsBySecret.get(secret) ?? new Set<string>()).add(host));
  }
  const { namespace } = snapshot.plan;
  const causes: string[] = [];
  for (const [name, hosts] of hostsBySecret) {
    const secret = await readSecret(kube, namespace, name);
    for (const host of hosts) {
      const cause = secret && refuseGivenHost(secret, `Secret ${namespace}/${name}`, host);
      if (cause !== undefined) causes.push(cause);
    }
  }
  return causes.length === 0
    ? undefined
    : { reason: 'SecretHostRefused', message: formatTruncatedList(causes, MAX_NAMED) };
}

/** An Emergency run is refused only for a step that is sure to stop it. */
function listActionsToCheck(step: PlannedStep, snapshot: Snapshot): Action[] {
  const { action } = step.body;
  const drill = drillSpecOf(snapshot);
  if (!isTaken(step) || findModeSkip(action, snapshot, step.leftOut) !== undefined) return [];
  if (drill !== undefined && drillModeOf(action, drill) !== 'Run') return [];
  if (snapshot.runMode !== 'Emergency')
    return [action, rollbackOf(action)].filter((one) => one !== undefined);
  const isSure = Object.values(step.conditions).every((condition) => condition === 'true');
  const mayFail =
    action.emergency?.tolerateFailure === true ||
    goesOnAfterFailure(step, snapshot) ||
    step.body.finally === true ||
    (action.notify !== undefined && action.notify.required !== true);
  return isSure && !mayFail ? [action] : [];
}

/** A Secret that is missing or unreadable now is left to the step. */
const readSecret = (kube: KubeClient, namespace: string, name: string): Promise<SecretOutline | undefined> =>
  kube
    .get<KubeObject & SecretOutline>({ apiVersion: 'v1', kind: 'Secret', namespace, name })
    .catch((error: unknown) => {
      if (error instanceof KubeError) return undefined;
      throw error;
    });
