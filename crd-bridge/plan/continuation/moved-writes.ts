/** Keeps the remaining steps of a run from writing to another cluster than the one that it was started in (S10.10). Pure. */
import {
  allowsAllWritesHere,
  changesOwnCluster,
  formatSurvivorRisk,
  hasUndeclaredWrites,
} from '../../../api/plan/own-cluster-writes.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { tryRenderWithParams } from '../../../api/plan/template/render-known.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { isReopened, type ContinuationRequest, type OutlinedAction } from './actions.js';
import { buildChainStatus } from './chain.js';
import { mergeRisks } from '../../../api/plan/consent.js';
import type { Action } from '../../../api/plan/types.js';
import { clusterOfRun } from '../status/locate-effects.js';

/** A user who repeats an action has said that it must run, but not where. */
const isRemaining = (action: OutlinedAction): boolean =>
  action.input.skip === undefined && isReopened(action);

/** A continuation inherits the entries of its predecessor, which meant the cluster in which that one ran. */
function isAccepted({ spec, snapshot, predecessor, cluster }: ContinuationRequest, action: Action): boolean {
  const entry = formatSurvivorRisk(snapshot.plan.name, action.name);
  const isForOther =
    clusterOfRun(predecessor) !== cluster && predecessor.spec.accept?.includes(entry) === true;
  return mergeRisks(action.accept, isForOther ? [] : spec.accept).includes(entry);
}

function mayWriteHere(request: ContinuationRequest, { at, nested, treatment }: OutlinedAction): boolean {
  const { snapshot, definitions } = request;
  const { action, params } = resolveBody(snapshot, at);
  if (action.plan === undefined) return changesOwnCluster(action) && !isAccepted(request, action);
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
  if (earlier === cluster || allowsAllWritesHere(spec, snapshot.plan.spec)) return undefined;
  const writes = outline.filter((action) => isRemaining(action) && mayWriteHere(request, action));
  return writes.length === 0
    ? undefined
    : `the run was started in cluster ${earlier}, but ${formatActions(writes, writes.length)} would now write to this cluster; --skip those that were meant for the old one, and confirm the rest by adding --in-this-cluster (spec.inThisCluster)`;
}
