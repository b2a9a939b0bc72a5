/** Compiles what the automatic undo of an action needs to know about its plan. */
import { changesNothing, rollbackOf, timeoutOf } from '../actions/action-defaults.js';
import { drillSpecOf } from '../drill/fenced.js';
import { FENCE_KIND, isPlainStop } from '../effects/stops.js';
import type { ActionBody, ActionInput } from '../snapshot/run.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import type { Action } from '../types.js';
import { findRequestWithoutRollback, leavesJobWork } from './job-work.js';
import { lacksUndo, needsNoUndo } from './missing-undo.js';

const WORKLOAD_KINDS = new Set(['Pod', 'Deployment', 'StatefulSet', 'ReplicaSet']);
/** How long an undo waits for pods to end, if the plan has no Wait to take a timeout from. */
const STOP_WAIT_MS = 300_000;
/** These match a manifest that names such a kind, or leaves its kind to a placeholder. */
const MAY_HAVE_PODS =
  /\b(Deployment|StatefulSet|DaemonSet|ReplicaSet|ReplicationController|Job|CronJob)\b|kind"?: *['"]?(\{\{|\$\()|^\s*\{\{/m;
const MAY_BE_CUSTOM = /apiVersion"?: *['"]?[\w-]+\.[\w.-]+(?<!\.k8s\.io)\//;
const MAY_HAVE_CONTENTS = /\b(Namespace|CustomResourceDefinition)\b|^\s*(kind:.*)?\{\{/m;
const MAY_CUT_OFF = new RegExp(`\\bkind["']?: *["']?${FENCE_KIND.source}`);

export function compileUndoSettings(
  action: Action,
  body: ActionBody,
  snapshot: Snapshot,
): Pick<
  ActionInput,
  | 'lacksUndo'
  | 'isFence'
  | 'needsNoUndo'
  | 'leavesWork'
  | 'workloadWaitMs'
  | 'awaitsOnlyStops'
  | 'readsContents'
> {
  const isRequest = leavesJobWork(action) || findRequestWithoutRollback(action) !== undefined;
  // What a fenced drill cannot undo is inside its fence, and must not keep it from cleaning up.
  const isReal = drillSpecOf(snapshot) === undefined;
  const leavesWork = isRequest && isReal;
  const readsContents =
    rollbackOf(action) === undefined && MAY_HAVE_CONTENTS.test(action.resource?.manifest ?? '');
  return {
    ...(isReal && lacksUndo(action, changesNothing(action)) && { lacksUndo: true }),
    ...(mayBeFence(body) && { isFence: true }),
    ...(needsNoUndo(action) && { needsNoUndo: true }),
    ...(leavesWork && { leavesWork }),
    ...compileWorkloadWait(action, snapshot, isReal),
    ...(readsContents && { readsContents }),
  };
}

/** A plan promotes before it fences only if the old site may be down, and then it tolerates the failure of that step. */
export const mayBeFence = (body: ActionBody): boolean =>
  body.action.emergency?.catchUp === true ||
  body.action.emergency?.tolerateFailure === true ||
  MAY_CUT_OFF.test(body.action.resource?.manifest ?? '') ||
  isPlainStop(body);

/** A plan that does not wait for its workloads to start needs no such wait on its way back. A drill is no second writer. */
function compileWorkloadWait(
  action: Action,
  snapshot: Snapshot,
  isReal: boolean,
): Pick<ActionInput, 'workloadWaitMs' | 'awaitsOnlyStops'> {
  const rollback = rollbackOf(action);
  const mayStop = rollback === undefined ? mayCreateWorkload(action) : mayStopWorkload(rollback);
  if (!mayScale(action) && !(isReal && mayStop)) return {};
  const workloadWaitMs = findWorkloadWaitMs(snapshot);
  if (workloadWaitMs !== undefined) return { workloadWaitMs };
  return isReal ? { workloadWaitMs: STOP_WAIT_MS, awaitsOnlyStops: true } : {};
}

const mayHavePods = (manifest: string): boolean =>
  MAY_HAVE_PODS.test(manifest) || MAY_BE_CUSTOM.test(manifest);

const mayStopWorkload = (rollback: Action): boolean =>
  rollback.resource?.operation === 'Delete' ? mayHavePods(rollback.resource.manifest) : mayScale(rollback);

function mayCreateWorkload({ resource }: Action): boolean {
  if (resource === undefined) return false;
  const { operation, manifest } = resource;
  return operation !== 'Patch' && operation !== 'Delete' && mayHavePods(manifest);
}

/** Whether the automatic undo of an action may change a replica count. */
export function mayScale(action: Action): boolean {
  const { resource } = action;
  if (resource === undefined || rollbackOf(action) !== undefined) return false;
  const { operation = 'Create', manifest } = resource;
  const hasCount =
    manifest.includes('replicas') || (MAY_BE_CUSTOM.test(manifest) && /[iI]nstances/.test(manifest));
  return operation !== 'Create' && operation !== 'Delete' && hasCount;
}

/** The longest timeout of the plan's Waits for workloads or pods. Undefined if it has none. */
function findWorkloadWaitMs({ workflows }: Snapshot): number | undefined {
  const timeouts = Object.values(workflows)
    .flatMap(({ spec }) => spec.actions)
    .filter(({ wait }) => WORKLOAD_KINDS.has(wait?.for?.kind ?? ''))
    .map((wait) => timeoutOf(wait));
  return timeouts.length === 0 ? undefined : Math.max(...timeouts);
}
