import { describeDataAtRisk, openMoveRpo } from '../../../api/plan/application/data-age.js';
import { listHealthChecks } from '../../../api/plan/objectives/health-checks.js';
import { isGated } from '../../../api/plan/readiness/names.js';
import type { ObjectivesStatus } from '../../../api/plan/schema/objectives.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { describeStaleData } from '../../../shared/lookups/replication-lag.js';
import { findMoveOf } from '../application/owned.js';
import { catchesUp } from '../continuation/catch-up.js';
import type { CheckDeps } from '../readiness/check-workflow.js';
import type { DrDeps } from '../types.js';
import { readPlanLag } from './plan-lag.js';
import { describeReplicationLag } from './projection.js';

type Deps = CheckDeps & Pick<DrDeps, 'caches'>;

export interface StartingRun {
  execution: DRPlanExecution;
  snapshot: Snapshot;
  account: string | undefined;
  /** An earlier attempt started the run, which may have changed the replication since. */
  isResumed: boolean;
  predecessor?: DRPlanExecution | undefined;
}

const isEmergencyExecute = ({ runMode, operationType }: DRPlanExecution['spec']): boolean =>
  runMode === 'Emergency' && operationType === 'Execute';

/**
 * Builds the first `status.objectives` of a run: the plan's targets and the replication lag (O6.2). Never rejects, so
 * the caller can start the run while the lag is being read.
 */
export async function readObjectiveTargets(
  deps: Deps,
  { execution: { metadata, spec }, snapshot, account, isResumed, predecessor }: StartingRun,
): Promise<ObjectivesStatus | undefined> {
  if (predecessor !== undefined && catchesUp({ predecessor })) return predecessor.status?.objectives;
  const targets = findTimeTarget(spec, snapshot);
  const move = isEmergencyExecute(spec) ? findMoveOf(deps, snapshot.plan) : undefined;
  const ofMove = move && openMoveRpo(move.application, move.to);
  if (ofMove !== undefined) return { ...targets, rpo: predecessor?.status?.objectives?.rpo ?? ofMove };
  if (targets === undefined) return undefined;
  const earlier = predecessor?.status?.objectives?.rpo;
  // The recovery may have stopped the replication. But a switchover that becomes a failover loses what is behind now.
  const isEscalated = spec.runMode === 'Emergency' && predecessor?.spec.runMode !== 'Emergency';
  if (earlier !== undefined && !(isEscalated && earlier.state === 'Met')) return { ...targets, rpo: earlier };
  const rpo = snapshot.plan.spec.objectives?.rpo;
  const lag =
    isResumed && rpo !== undefined
      ? { target: rpo, state: 'Unknown', message: 'the bridge was interrupted while it started the run' }
      : await readPlanLag(deps, snapshot, { account, executionName: metadata.name });
  return { ...targets, ...(lag !== undefined && { rpo: lag }) };
}

/** The lag for the check before the first write (O5.22). A preview has no objectives, so it is read here. */
export async function findStaleData(
  deps: Deps,
  { execution, snapshot, account }: StartingRun,
  objectives: Promise<ObjectivesStatus | undefined>,
): Promise<string | undefined> {
  const { spec } = snapshot.plan;
  if (!isGated(spec) || spec.objectives?.rpo === undefined) return undefined;
  const identity = { account, executionName: execution.metadata.name };
  return describeStaleData((await objectives)?.rpo ?? (await readPlanLag(deps, snapshot, identity)));
}

/** What the approver of an Emergency run must know. Undefined if nothing is known about the plan's data. */
export async function describeProposedLoss(
  deps: Deps,
  {
    execution: { metadata, spec },
    snapshot,
    account,
  }: Pick<StartingRun, 'execution' | 'snapshot' | 'account'>,
): Promise<string | undefined> {
  if (!isEmergencyExecute(spec)) return undefined;
  const move = findMoveOf(deps, snapshot.plan);
  if (move !== undefined) return describeDataAtRisk(move.application, move.to, deps.kube.now());
  const lag = await readPlanLag(deps, snapshot, { account, executionName: metadata.name });
  return lag && describeReplicationLag(lag);
}

/** @returns undefined if the run has no objectives at all */
export function findTimeTarget(
  spec: DRPlanExecution['spec'],
  snapshot: Snapshot,
): ObjectivesStatus | undefined {
  const { objectives } = snapshot.plan.spec;
  if (objectives === undefined || spec.operationType !== 'Execute' || spec.runMode === 'Preview')
    return undefined;
  const { rto: target, recoveredAfter } = objectives;
  if (target === undefined) return {};
  const healthChecks = listHealthChecks(snapshot);
  return {
    rto: {
      target,
      ...(recoveredAfter !== undefined && { recoveredAfter }),
      ...(healthChecks.length > 0 && { healthChecks }),
      state: 'OnTrack',
    },
  };
}
