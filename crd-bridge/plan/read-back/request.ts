/** Has the workers read back the writes of runs (S14.2). Whatever goes wrong gives "not checked", never an error. */
import { joinReadings, notChecked, toReadings } from '../../../api/plan/read-back/readings.js';
import type { Readings, WritingAction } from '../../../api/plan/read-back/types.js';
import { listWritingActions } from '../../../api/plan/read-back/writing-actions.js';
import { findOriginalExecutionUid } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { Workflows } from '../../../temporal/workflows.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import {
  READ_BACK_GRACE_MS,
  READ_BACK_WORKFLOW_TYPE,
  sealedReadBackInput,
  sealedReadings,
} from '../../../workflows/plan/contract/read-back.js';
import type { ReadBackInput, SealedReadings } from '../../../workflows/plan/contract/read-back.js';
import { toRunChain } from '../continuation/chain.js';
import { findOtherCluster } from '../status/locate-effects.js';
import { expandStages } from '../status/size-guard.js';
import type { DrDeps } from '../types.js';
import type { WriteEnd } from '../../../api/plan/effects/ends.js';
import type { RecordedContents } from '../../../api/plan/undo/contents.js';

export type ReadBackDeps = Pick<
  DrDeps,
  'caches' | 'cluster' | 'kube' | 'log' | 'sealer' | 'settings' | 'snapshots'
> & {
  workflows: Pick<Workflows, 'start' | 'result'>;
};

/** An execution to read back, with what its actions have in common. */
export interface Subject {
  execution: DRPlanExecution;
  isEarlierAttempt?: true;
  ends?: readonly WriteEnd[];
  /** The positions of the actions that are not read. */
  omits?: readonly string[];
  /** By position. */
  contents?: ReadonlyMap<string, RecordedContents>;
}

export interface ReadBackRequest extends Pick<ReadBackInput, 'expects' | 'isPreview' | 'limitMs'> {
  /** The first names the workflow. */
  subjects: readonly Subject[];
  /** Replicas and retries with the same occasion share one workflow. */
  occasion: string;
  silent?: ReadBackInput['silent'];
}

/** A tenth of Temporal's limit for a payload. */
const MAX_INPUT_BYTES = 200_000;

export async function readBack(deps: ReadBackDeps, request: ReadBackRequest): Promise<Readings> {
  const all = request.subjects
    .flatMap((subject) =>
      listActions(subject, deps.cluster).filter(({ action }) => subject.omits?.includes(action.at) !== true),
    )
    .sort((a, b) => a.endedAt - b.endedAt);
  // An object's last writes decide whether it holds, and its first whether it is restored.
  let bytes = 0;
  for (const one of request.expects === 'written' ? all.toReversed() : all) {
    bytes += JSON.stringify(one.action).length;
    if (bytes > MAX_INPUT_BYTES) one.cause ??= 'the run has too many writes for one check';
  }
  const actions = all.filter(({ cause }) => cause === undefined).map(({ action }) => action);
  const unread = all.flatMap(({ action, cause }) =>
    cause === undefined || action.isEarlierAttempt === true ? [] : notChecked(action, cause),
  );
  const own = actions.filter(({ isEarlierAttempt }) => isEarlierAttempt !== true);
  if (own.length === 0) return toReadings(unread);
  const read = await runWorkflow(deps, request, actions).catch((error: unknown) =>
    withoutResult(deps, own, error),
  );
  return joinReadings([read, toReadings(unread)]);
}

/** Has a reading for each action whose target is not known to answer. */
export const probeTargets = (
  deps: ReadBackDeps,
  request: Omit<ReadBackRequest, 'expects'>,
  probes: WritingAction[],
): Promise<Readings> =>
  runWorkflow(deps, { ...request, expects: 'written' }, probes).catch((error: unknown) =>
    withoutResult(deps, probes, error),
  );

/** Has a reading for each probe or check (S9.21). */
export const repeatChecks: typeof probeTargets = (deps, request, checks) =>
  runWorkflow(deps, { ...request, expects: 'live' }, checks).catch((error: unknown) =>
    withoutResult(deps, checks, error),
  );

function withoutResult({ log }: ReadBackDeps, actions: readonly WritingAction[], error: unknown): Readings {
  log.warn({ err: error, execution: actions[0]?.execution }, 'a read-back has no result');
  return toReadings(actions.map((action) => notChecked(action, 'no worker has finished the check in time')));
}

function listActions(
  { execution, isEarlierAttempt, ends = [], contents }: Subject,
  cluster: string,
): { action: WritingAction; endedAt: number; cause: string | undefined }[] {
  const { metadata, status } = execution;
  const other = findOtherCluster(execution, cluster);
  return listWritingActions(metadata.name, expandStages(execution), status?.undone).map(
    ({ action, status: own }) => {
      const ranIn = own.ranIn ?? other;
      const ended = ends.filter(({ position }) => position === action.at);
      return {
        action: {
          ...action,
          isEarlierAttempt,
          ends: ended.length === 0 ? undefined : ended,
          contents: contents?.get(action.at),
          ranIn: ranIn === cluster ? undefined : ranIn,
        },
        endedAt: Date.parse(own.completionTime ?? status?.completionTime ?? ''),
        cause: own.outputs === undefined ? 'its status does not name its objects' : undefined,
      };
    },
  );
}

async function runWorkflow(
  deps: ReadBackDeps,
  { subjects, occasion, silent = [], ...options }: ReadBackRequest,
  actions: WritingAction[],
): Promise<Readings> {
  const { cluster, sealer, workflows } = deps;
  const runs = subjects.map(({ execution }) => buildIdentity(deps, execution));
  const { namespace = '', name = '', uid = '' } = runs[0] ?? {};
  // Only a holder of the keyring can predict the ID.
  const [digits] = sealer.digits({ uid, occasion });
  const workflowId = `dr-read-back/${cluster}/${namespace}/${name.slice(0, 100)}/${digits}`;
  const timeoutMs = 2 * (options.limitMs + READ_BACK_GRACE_MS);
  const notAfter = new Date(deps.kube.now() + timeoutMs).toISOString();
  const input = { workflowId, notAfter, runs, actions, silent, ...options };
  await workflows.start({
    type: READ_BACK_WORKFLOW_TYPE,
    workflowId,
    taskQueue: taskQueues(cluster).worker,
    input: { ...input, seal: sealer.seal('read-back', sealedReadBackInput(input)) },
    memo: { namespace, name, uid },
    summary: `Read back ${name}`.slice(0, 200),
    timeoutMs,
  });
  const parts = (await workflows.result(workflowId, timeoutMs)) as SealedReadings[];
  for (const part of parts) {
    const verified = await sealer.verify('read-back', sealedReadings(workflowId, part), part.seal);
    if (verified.kind !== 'sealed') throw new Error(`the result of ${workflowId} has no worker's seal`);
  }
  const find = (site: string | undefined): SealedReadings | undefined =>
    parts.find((part) => part.site === site);
  const first = find(undefined);
  if (first === undefined) throw new Error(`the result of ${workflowId} is incomplete`);
  return joinReadings(
    [first, ...first.elsewhere.map((one) => find(one.site) ?? one)].map(({ readings }) => readings),
  );
}

/** The account is that of a revert: the snapshot's, which the worker reads, or else this one. */
function buildIdentity({ caches, cluster, settings }: ReadBackDeps, execution: DRPlanExecution): RunIdentity {
  const { metadata, spec, status = {} } = execution;
  const { name, namespace = 'default', uid = '' } = metadata;
  const plan = caches.plans.get(namespace, spec.planRef);
  return {
    cluster,
    namespace,
    name,
    uid: findOriginalExecutionUid(execution) ?? uid,
    plan: { name: spec.planRef, namespace, uid: plan?.metadata.uid ?? '' },
    operation: 'Execute',
    mode: spec.mode,
    runMode: spec.runMode ?? 'Planned',
    serviceAccountName: plan?.spec.serviceAccountName ?? settings.defaultServiceAccount,
    chain: status.continues && toRunChain(status.continues),
    snapshot: { name: '', digest: '', ...status.snapshotRef, namespace },
  };
}
