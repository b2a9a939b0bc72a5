/** Starts the workflow in which a worker checks or reads something for the bridge, and fetches its result (O5.5). */
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Workflows } from '../../../temporal/workflows.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import type { RunIdentity, SnapshotRef } from '../../../workflows/plan/contract.js';
import {
  READINESS_TIMEOUT_MS,
  READINESS_WORKFLOW_TYPE,
  sealedReadinessInput,
  sealedReadinessResult,
} from '../../../workflows/plan/contract/readiness.js';
import type { ReadinessInput, ReadinessResult } from '../../../workflows/plan/contract/readiness.js';
import type { DrDeps } from '../types.js';

export type CheckDeps = Pick<DrDeps, 'cluster' | 'kube' | 'sealer'> & {
  workflows: Pick<Workflows, 'start' | 'result'>;
};
export type PollDeps = CheckDeps & { workflows: Pick<Workflows, 'describe'> };

/** It will have no result. */
export interface LostEvaluation {
  kind: 'lost';
  workflowId: string;
  why: string;
}

/** @param options.ref absent if the check reads no snapshot */
export function buildCheckIdentity(
  cluster: string,
  {
    plan: { name: planName, namespace, uid },
    runMode,
  }: { plan: RunIdentity['plan'] } & Pick<Snapshot, 'runMode'>,
  { name, account, ref }: { name: string; account: string | undefined; ref?: SnapshotRef },
): RunIdentity {
  return {
    cluster,
    namespace,
    name,
    uid,
    plan: { name: planName, namespace, uid },
    operation: 'Execute',
    runMode,
    ...(account !== undefined && { serviceAccountName: account }),
    snapshot: ref ?? { name: '', digest: '', namespace },
  };
}

export async function startReadinessWorkflow(
  deps: Pick<CheckDeps, 'cluster' | 'sealer' | 'workflows'>,
  request: Omit<ReadinessInput, 'notAfter' | 'seal'>,
  startedAt: number,
): Promise<void> {
  const input = { ...request, notAfter: new Date(startedAt + READINESS_TIMEOUT_MS).toISOString() };
  const { namespace, name, uid } = input.run.plan;
  await deps.workflows.start({
    type: READINESS_WORKFLOW_TYPE,
    workflowId: input.workflowId,
    taskQueue: taskQueues(deps.cluster).worker,
    input: { ...input, seal: deps.sealer.seal('readiness', sealedReadinessInput(input)) },
    memo: { namespace, name, uid },
    summary: `Check readiness of ${name}`.slice(0, 200),
  });
}

/**
 * Reads the state of an evaluation from Temporal. A result counts only with a worker's seal.
 *
 * @returns undefined while it runs
 */
export async function pollReadinessWorkflow<Outcome>(
  deps: Pick<PollDeps, 'workflows' | 'sealer' | 'kube'>,
  { workflowId, startedAt }: { workflowId: string; startedAt: number },
): Promise<{ kind: 'done'; outcome: Outcome } | LostEvaluation | undefined> {
  const { workflows, kube } = deps;
  const lost = (why: string): LostEvaluation => ({ kind: 'lost', workflowId, why });
  const found = await workflows.describe(workflowId);
  if (found?.state === 'Running') {
    if (kube.now() - startedAt < READINESS_TIMEOUT_MS) return undefined;
    return lost(found.failingActivity ?? found.stallCause ?? 'no worker has finished it within 15 minutes');
  }
  if (found?.state !== 'Completed') return lost('its workflow failed, was terminated or no longer exists');
  const outcome = await readSealedOutcome<Outcome>(deps, workflowId);
  return outcome === undefined ? lost("its result has no worker's seal") : { kind: 'done', outcome };
}

/** Waits for the workflow's end. Returns undefined unless a worker has sealed its result. */
export async function readSealedOutcome<Outcome>(
  { workflows, sealer }: Pick<CheckDeps, 'workflows' | 'sealer'>,
  workflowId: string,
  timeoutMs?: number,
): Promise<Outcome | undefined> {
  const { outcome, seal } = ((await workflows.result(workflowId, timeoutMs)) ?? {}) as Partial<
    ReadinessResult<Outcome>
  >;
  const verified = await sealer.verify('readiness', sealedReadinessResult(workflowId, outcome), seal);
  return verified.kind === 'sealed' ? outcome : undefined;
}
