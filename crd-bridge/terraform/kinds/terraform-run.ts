/** The TerraformRun-specific part of the run controller. */
import { IAC_ANNOTATIONS, IAC_FINALIZERS } from '../../../api/terraform/annotations.js';
import type { RunDescription } from '../../../client/runs/runs.js';
import {
  REQUEST_UPDATE,
  runIdPrefix,
  runWorkflowId,
  TF_WORKFLOWS,
} from '../../../workflows/terraform/contract.js';
import type { ClosedRun } from '../../../workflows/terraform/contract.js';
import type { RunKind, RunState, RunView } from '../../core/kind.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { QueueRank } from '../../core/queue.js';
import { requestDeliveries, requestIds } from '../../core/requests.js';
import { prepareStart } from '../start/prepare.js';
import { isEnd } from '../../../api/terraform/run-ends.js';
import { settleAlone } from '../status/settle-alone.js';
import { tellWorkspace } from '../status/tell-workspace.js';
import { endRun, holdRun } from '../status/write-run.js';
import { confirmRequest } from '../activities/confirm.js';
import { readRunRequests } from '../activities/run-requests.js';
import { RUN_REQUESTS } from '../review/run-requests.js';
import type { CachedRun, IacDeps } from '../types.js';

/** How long a task may wait for a worker before the wait is reported in status. */
const WORKER_WAIT_MS = 30_000;
/** How soon to reconcile again after notifying the workspace that a run's workflow has closed. */
const CLOSED_LOOK_MS = 5_000;

export function createRunKind(deps: IacDeps): RunKind<CachedRun> {
  const { cluster } = deps;
  const workflowId = ({ metadata: { namespace = '', name, uid = '' } }: CachedRun): string =>
    runWorkflowId(cluster, { namespace, name, uid });

  /** The workspace cleans up after the run and writes its final status (T16.3). */
  async function closed(run: CachedRun, how: ClosedRun['how']): Promise<number | undefined> {
    const { uid = '', name } = run.metadata;
    const gone: ClosedRun = { run: uid, name, workflowId: workflowId(run), how };
    const told = await tellWorkspace(deps, run, 'runClosed', gone);
    return told === 'gone' && (await settleAlone(deps, run, gone)) ? undefined : CLOSED_LOOK_MS;
  }

  return {
    words: { one: 'run', several: 'runs' },
    workflowType: TF_WORKFLOWS.run,
    idPrefix: runIdPrefix(cluster),
    workflowId,
    logFields: (run) => ({ run: keyOf(run), workspace: run.spec.workspaceRef.name }),
    state: stateOf,
    view: (run) => viewOf(deps, run, workflowId(run)),
    prepareStart: (run) => prepareStart(deps, run),
    // Nothing is acquired before a start. A start that races with the run's end detects this when it is recorded.
    isStarting: () => Promise.resolve(false),
    async isCancelVouched({ metadata }) {
      const { requests } = await readRunRequests(deps, metadata);
      return requests.some(({ verb }) => verb === 'cancel');
    },
    async cancelBeforeStart(run) {
      const why = { reason: 'Cancelled', message: 'cancelled before it started; nothing was changed' };
      await endRun(deps, refOf(run), { phase: 'cancelled', ...why }, { unstarted: true });
    },
    async alive(run, { waiting }) {
      const waits = waiting === undefined ? 0 : deps.now().getTime() - waiting.since.getTime();
      if (waits < WORKER_WAIT_MS) return undefined;
      await holdRun(deps, run, {
        reason: 'NoWorker',
        message: "no worker is picking up the run's tasks; check the workers",
      });
      return undefined;
    },
    closed: (run, found) => closed(run, howOf(found)),
    async lost(run) {
      await closed(run, 'lost');
    },
    mismatch: (run, connected) =>
      holdRun(deps, run, {
        reason: 'TemporalMismatch',
        message: `workflow "${run.status?.temporal?.workflowId ?? ''}" is in Temporal namespace ${run.status?.temporal?.namespaceId ?? ''}, but the bridge is connected to ${connected.namespaceId ?? ''}; connect it to the recorded namespace`,
      }),
    held: (run, reason, message) => holdRun(deps, run, { reason, message }),
    blocked: (run, reason, message) =>
      holdRun(deps, run, {
        reason,
        message: `${message}; to delete the object anyway, set annotation ${IAC_ANNOTATIONS.forceDelete}: "true" (this does not release the slot)`,
      }),
    beforeRelease: () => Promise.resolve(),
    disown: (run) => release(deps, run),
    release: (run) => release(deps, run),
  };
}

const howOf = ({ state }: RunDescription): ClosedRun['how'] => {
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
  ended: isEnd(status?.phase),
  deleting: metadata.deletionTimestamp !== undefined,
  inherited: isEnd(status?.phase) && metadata.finalizers?.includes(IAC_FINALIZERS.run) === true,
});

function viewOf(deps: IacDeps, run: CachedRun, workflowId: string): RunView {
  const { metadata, status } = run;
  const recorded = status?.temporal;
  const asked = requestIds(metadata, {
    rules: RUN_REQUESTS,
    allowUnverified: deps.settings.allowUnverified,
  });
  const cancel = asked.find(({ verb }) => verb === 'cancel');
  return {
    ...stateOf(run),
    ...(recorded?.workflowId === workflowId && { run: recorded }),
    goesOn: false,
    spoken: status?.mirrored !== undefined,
    // A started run receives the request instead, and its workflow decides based on its progress.
    ...(recorded === undefined &&
      cancel !== undefined && { cancel: { via: 'Annotation' as const, requestedBy: cancel.user } }),
    deliveries: requestDeliveries(deps.workflows, REQUEST_UPDATE, asked).map((delivery) => ({
      ...delivery,
      async send(id) {
        const sent = await delivery.send(id);
        if (sent !== 'accepted') await confirmRequest(deps, run, { id: delivery.id });
        return sent;
      },
    })),
    cancelKnown: false,
    held: metadata.finalizers?.includes(IAC_FINALIZERS.run) ?? false,
    forceRelease: metadata.annotations?.[IAC_ANNOTATIONS.forceDelete] === 'true',
  };
}

async function release({ caches, writer }: IacDeps, run: CachedRun): Promise<void> {
  await writer.metadata(caches.runs, refOf(run), ({ metadata }) => {
    const finalizers = metadata.finalizers ?? [];
    const kept = finalizers.filter((name) => name !== IAC_FINALIZERS.run);
    return kept.length === finalizers.length ? undefined : { finalizers: kept };
  });
}

/** Terminating runs come first because a user is waiting for them, then started runs, then new ones. */
export function rankOf({ metadata, status }: CachedRun): QueueRank {
  if (metadata.deletionTimestamp !== undefined) return 0;
  return status?.temporal === undefined ? 2 : 1;
}
