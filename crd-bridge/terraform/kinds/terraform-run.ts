/** The TerraformRun-specific part of the run controller. */
import { IAC_ANNOTATIONS, IAC_FINALIZERS } from '../../../api/terraform/annotations.js';
import type { RunDescription } from '../../../temporal/runs.js';
import { REQUEST_UPDATE, runIdPrefix, TF_WORKFLOWS } from '../../../workflows/terraform/contract.js';
import type { ClosedRun } from '../../../workflows/terraform/contract.js';
import type { RunKind, RunState, RunView } from '../../core/kind.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { QueueRank } from '../../core/queue/queue.js';
import { requestDeliveries, requestIds } from '../../core/admission/requests.js';
import { withoutFinalizers } from '../../core/status/writer.js';
import { prepareTfRunStart } from '../start/prepare.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { withFailingActivity } from '../status/waits.js';
import { toConditionReason } from '../status/merge-run.js';
import { settleOrphanedRun } from '../status/settle-orphaned-run.js';
import { signalWorkspace } from '../status/signal-workspace.js';
import { writeTfRunEnd, markTfRunWaiting } from '../status/write-run.js';
import { confirmRunRequest } from '../activities/confirm.js';
import { readRunRequests } from '../activities/run-requests.js';
import { RUN_REQUESTS } from '../review/run-requests.js';
import type { CachedRun, IacDeps } from '../types.js';
import { tfRunWorkflowId } from '../start/workflow-id.js';

/** How long a task may wait for a worker before the wait is reported in status. */
const WORKER_WAIT_MS = 30_000;
/** How soon to reconcile again after notifying the workspace that a run's workflow has closed. */
const CLOSED_REQUEUE_MS = 5_000;

export function createTerraformRunKind(deps: IacDeps): RunKind<CachedRun> {
  const { cluster } = deps;
  const workflowId = (run: CachedRun): string => tfRunWorkflowId(cluster, run);

  /** The workspace cleans up after the run and writes its final status (T16.3). */
  async function handleClosed(run: CachedRun, how: ClosedRun['how']): Promise<number | undefined> {
    const { uid = '', name } = run.metadata;
    const closedRun: ClosedRun = { run: uid, name, workflowId: workflowId(run), how };
    const outcome = await signalWorkspace(deps, run, 'runClosed', closedRun);
    return outcome === 'gone' && (await settleOrphanedRun(deps, run, closedRun))
      ? undefined
      : CLOSED_REQUEUE_MS;
  }

  return {
    words: { one: 'run', several: 'runs' },
    workflowType: TF_WORKFLOWS.run,
    idPrefix: runIdPrefix(cluster),
    workflowId,
    logFields: (run) => ({ run: keyOf(run), workspace: run.spec.workspaceRef.name }),
    state: stateOf,
    view: (run) => buildRunView(deps, run, workflowId(run)),
    prepareStart: (run) => prepareTfRunStart(deps, run),
    // Nothing is acquired before a start. A start that races with the run's end detects this when it is recorded.
    isStarting: () => Promise.resolve(false),
    async isCancelVerified({ metadata }) {
      const { requests } = await readRunRequests(deps, metadata);
      return requests.some(({ verb }) => verb === 'cancel');
    },
    async cancelBeforeStart(run) {
      const why = { reason: 'Cancelled', message: 'cancelled before it started; nothing was changed' };
      await writeTfRunEnd(deps, refOf(run), { phase: 'cancelled', ...why }, { unstarted: true });
    },
    async alive(run, { waiting, failingActivity }) {
      const waitedMs = waiting === undefined ? 0 : deps.now().getTime() - waiting.since.getTime();
      if (waitedMs < WORKER_WAIT_MS) {
        await deps.writer.status(deps.caches.runs, refOf(run), ({ status }) =>
          isTerminalRunPhase(status?.phase)
            ? undefined
            : withFailingActivity(status, failingActivity, {
                resumed: toConditionReason(status?.stage ?? 'pending'),
                now: deps.now(),
              }),
        );
        return undefined;
      }
      await markTfRunWaiting(deps, run, {
        reason: 'NoWorker',
        message: "no worker is picking up the run's tasks; check that workers of this release are running",
      });
      return undefined;
    },
    closed: (run, found) => handleClosed(run, closeReasonOf(found)),
    async lost(run) {
      await handleClosed(run, 'lost');
    },
    mismatch: (run, connected) =>
      markTfRunWaiting(deps, run, {
        reason: 'TemporalMismatch',
        message: `workflow "${run.status?.temporal?.workflowId ?? ''}" is in Temporal namespace ${run.status?.temporal?.namespaceId ?? ''}, but the bridge is connected to ${connected.namespaceId ?? ''}; connect it to the recorded namespace`,
      }),
    held: (run, reason, message) => markTfRunWaiting(deps, run, { reason, message }),
    blocked: (run, reason, message) =>
      markTfRunWaiting(deps, run, {
        reason,
        message: `${message}; to delete the object anyway, set annotation ${IAC_ANNOTATIONS.forceDelete}: "true" (this does not release the slot)`,
      }),
    beforeRelease: () => Promise.resolve(),
    disown: (run) => removeFinalizer(deps, run),
    release: (run) => removeFinalizer(deps, run),
  };
}

const closeReasonOf = ({ state }: RunDescription): ClosedRun['how'] => {
  switch (state) {
    case 'Terminated':
      return 'terminated';
    case 'TimedOut':
      return 'timedOut';
    case 'Running':
    case 'Completed':
    case 'Failed':
    case 'Cancelled':
      return 'failed';
  }
};

/** A finished run no longer needs its finalizer, so it can be deleted immediately. */
const stateOf = ({ metadata, status }: CachedRun): RunState => ({
  ended: isTerminalRunPhase(status?.phase),
  deleting: metadata.deletionTimestamp !== undefined,
  inherited: isTerminalRunPhase(status?.phase) && metadata.finalizers?.includes(IAC_FINALIZERS.run) === true,
});

function buildRunView(deps: IacDeps, run: CachedRun, workflowId: string): RunView {
  const { metadata, status } = run;
  const recorded = status?.temporal;
  const requests = requestIds(metadata, {
    rules: RUN_REQUESTS,
    allowUnverified: deps.settings.allowUnverified,
  });
  const cancel = requests.find(({ verb }) => verb === 'cancel');
  return {
    ...stateOf(run),
    ...(recorded?.workflowId === workflowId && { run: recorded }),
    isContinuation: false,
    hasReported: status?.mirrored !== undefined,
    // A started run receives the request instead, and its workflow decides based on its progress.
    ...(recorded === undefined &&
      cancel !== undefined && { cancel: { via: 'Annotation' as const, requestedBy: cancel.user } }),
    deliveries: requestDeliveries(deps.workflows, REQUEST_UPDATE, requests).map((delivery) => ({
      ...delivery,
      async send(id) {
        const sent = await delivery.send(id);
        if (sent !== 'accepted') await confirmRunRequest(deps, run, { id: delivery.id });
        return sent;
      },
    })),
    cancelKnown: false,
    held: metadata.finalizers?.includes(IAC_FINALIZERS.run) ?? false,
    forceRelease: metadata.annotations?.[IAC_ANNOTATIONS.forceDelete] === 'true',
  };
}

async function removeFinalizer({ caches, writer }: IacDeps, run: CachedRun): Promise<void> {
  await writer.metadata(caches.runs, refOf(run), withoutFinalizers(IAC_FINALIZERS.run));
}

/** Terminating runs come first because a user is waiting for them, then started runs, then new ones. */
export function rankTerraformRun({ metadata, status }: CachedRun): QueueRank {
  if (metadata.deletionTimestamp !== undefined) return 0;
  return status?.temporal === undefined ? 2 : 1;
}
