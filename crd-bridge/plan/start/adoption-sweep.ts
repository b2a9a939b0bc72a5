/** Adopts the runs that a release without seals left running, so that workers accept their tasks. */
import { EventEmitter, once } from 'node:events';
import { API_VERSION, LABELS } from '../../../api/core/group.js';
import { isOpenRun } from '../../../api/plan/runs/links.js';
import type { KubeMeta, KubeObject } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { adoptionKey } from '../../../workflows/plan/seals/adoption.js';
import type { Adoption } from '../../../workflows/plan/seals/adoption.js';
import type { Sweep } from '../../core/controller.js';
import { deleteIfUnchanged } from '../../core/delete-if-unchanged.js';
import { executionLogFields } from '../log-fields.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { REVISION_TYPE } from './revisions.js';

type Deps = Pick<DrDeps, 'kube' | 'caches' | 'runs' | 'sealer' | 'log'>;

const RETRY_MS = 5_000;
/** The stages of a terminated run are settled after its execution has ended. */
const KEEP_AFTER_END_MS = 3_600_000;

const isUnsealed = ({ status }: CachedExecution): boolean =>
  status?.temporal?.runId !== undefined && status.temporal.sealKey === undefined;

const hasJustEnded = ({ status }: CachedExecution): boolean =>
  Date.now() - Date.parse(status?.completionTime ?? '') < KEEP_AFTER_END_MS;

/**
 * Creates the sweep that records live unsealed runs, and deletes each record after its run has ended. With nothing left
 * to do, it waits for another such run: a bridge that crashed or is being replaced may have started one.
 */
export function createAdoptionSweep(deps: Deps, options: { mayAct: () => boolean }): Sweep {
  const { caches, log } = deps;
  /** The UIDs of the executions that this process has examined. */
  const examined = new Set<string | undefined>();
  const isPending = (execution: CachedExecution): boolean =>
    isUnsealed(execution) && isOpenRun(execution) && !examined.has(execution.metadata.uid);

  /** @returns whether nothing is left to do */
  async function sweep(signal: AbortSignal): Promise<boolean> {
    for (const execution of caches.executions.list().filter(isPending))
      await adopt(deps, execution).then(
        () => examined.add(execution.metadata.uid),
        (err: unknown) =>
          log.warn({ ...executionLogFields(execution), err }, 'could not adopt a run; retrying'),
      );
    return deleteEndedRecords(deps, signal).catch((err: unknown) => {
      if (!signal.aborted) log.warn({ err }, 'could not remove records of adopted runs');
      return false;
    });
  }

  return {
    async run(signal) {
      const runs = new EventEmitter();
      caches.executions.onChange(({ object }) => isPending(object) && runs.emit('pending'));
      while (!signal.aborted) {
        const isDone = options.mayAct() && (await sweep(signal)) && !caches.executions.list().some(isPending);
        if (isDone) await once(runs, 'pending', { signal }).catch(() => undefined);
        else await sleepUnlessAborted(RETRY_MS, signal);
      }
    },
  };
}

/** @returns whether no record is left */
async function deleteEndedRecords({ kube, caches }: Deps, signal: AbortSignal): Promise<boolean> {
  const inUse = ({ namespace, ownerReferences: [owner] = [] }: KubeMeta): boolean => {
    const execution = caches.executions.get(namespace, owner?.name ?? '');
    return execution !== undefined && (isOpenRun(execution) || hasJustEnded(execution));
  };
  let kept = 0;
  const selection = { labelSelector: LABELS.adopted, metadataOnly: true, signal };
  for await (const { items } of listPages<KubeObject>(kube, REVISION_TYPE, selection))
    for (const { metadata } of items)
      if (inUse(metadata) || !(await deleteIfUnchanged(kube, REVISION_TYPE, metadata))) kept += 1;
  return kept === 0;
}

/**
 * Seals the identity in the input of an execution's run. Only a bridge writes the run ID to status, and no Temporal
 * client can change the input that belongs to a run ID.
 */
async function adopt({ kube, runs, sealer, log }: Deps, execution: CachedExecution): Promise<void> {
  const { workflowId = '', runId } = execution.status?.temporal ?? {};
  const { name, uid = '' } = execution.metadata;
  const input = await runs.input(workflowId, runId);
  if (input?.run.uid !== uid || input.run.seal !== undefined) return;
  const { run, onFailure } = input;
  const adopted = { run, workflowId, mayUndo: run.operation === 'Revert' || onFailure === 'Rollback' };
  const data: Adoption = { ...adopted, seal: sealer.seal('adoption', adopted) };
  const key = adoptionKey(run);
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'DRPlanExecution', name, uid }];
  const metadata = {
    name: key.name,
    namespace: key.namespace,
    labels: { [LABELS.adopted]: 'true' },
    ownerReferences,
  };
  const existing = await kube.get<KubeObject & { data?: Adoption }>(key);
  if (existing !== undefined) {
    if (existing.data?.seal === data.seal) return;
    await deleteIfUnchanged(kube, REVISION_TYPE, existing.metadata);
  }
  await kube.create({ ...REVISION_TYPE, metadata, revision: 1, data });
  log.info(executionLogFields(execution), 'adopted a run that a release without seals started');
}
