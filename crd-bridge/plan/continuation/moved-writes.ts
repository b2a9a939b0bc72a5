/** Keeps the remaining steps of a run from writing to another cluster than the one that it was started in (S10.10). Pure. */
import { changesOwnCluster, hasUndeclaredWrites } from '../../../api/plan/own-cluster-writes.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { tryRenderWithParams } from '../../../api/plan/template/render-known.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { isReopened, type ContinuationRequest, type OutlinedAction } from './actions.js';
import { buildChainStatus } from './chain.js';

/** A user who repeats an action has said that it must run, but not where. */
const isRemaining = (action: OutlinedAction): boolean =>
  action.input.skip === undefined && isReopened(action);

function mayWriteHere(
  { snapshot, definitions }: ContinuationRequest,
  { at, nested, treatment }: OutlinedAction,
): boolean {
  const { action, params } = resolveBody(snapshot, at);
  if (action.plan === undefined) return changesOwnCluster(action);
  if (treatment === 'resume' && nested?.hasSucceeded === true && nested.hasUndoBegun !== true) return false;
  const name = tryRenderWithParams(action.plan.name, params);
  return (
    name === undefined ||
    definitions === undefined ||
    hasUndeclaredWrites(definitions.plans.get(snapshot.plan.namespace, name), definitions)
  );
}

/** @returns the part of a refusal that lists such steps, unless there are none or they are confirmed */
export function describeMovedWrites(
  request: ContinuationRequest,
  outline: readonly OutlinedAction[],
): string | undefined {
  const { spec, snapshot, predecessor, cluster } = request;
  // An earlier continuation in this cluster has decided only about the steps that it ran.
  const { cluster: earlier = cluster } = buildChainStatus(predecessor);
  if (earlier === cluster || spec.inThisCluster === true || snapshot.plan.spec.writesFollowTakeover === true)
    return undefined;
  const writes = outline.filter((action) => isRemaining(action) && mayWriteHere(request, action));
  return writes.length === 0
    ? undefined
    : `the run was started in cluster ${earlier}, but ${formatActions(writes, writes.length)} would now write to this cluster; --skip those that were meant for the old one, and confirm the rest by adding --in-this-cluster (spec.inThisCluster)`;
}
