/** Adopts the runs that a release without seals left running, so that workers accept their tasks. */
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

/** A bridge of the old release can still start runs during a rolling update, so one sweep is not enough. */
const INTERVAL_MS = 5_000;
/** The stages of a terminated run are settled after its execution has ended. */
const KEEP_AFTER_END_MS = 3_600_000;

const isUnsealed = ({ status }: CachedExecution): boolean =>
  status?.temporal?.runId !== undefined && status.temporal.sealKey === undefined;

const hasJustEnded = ({ status }: CachedExecution): boolean =>
  Date.now() - Date.parse(status?.completionTime ?? '') < KEEP_AFTER_END_MS;

/** Creates the sweep that records live unsealed runs, and deletes each record after its run has ended. */
export function createAdoptionSweep(deps: Deps, options: { mayAct: () => boolean }): Sweep {
  const { kube, caches, log } = deps;
  /** The UIDs of the executions that this process has examined. */
  const examined = new Set<string>();
  /** False once a listing found no records, so that an installation without old runs makes no more requests. */
  let mayHaveRecords = true;

  async function adoptLiveRuns(): Promise<void> {
    for (const execution of caches.executions.list().filter((each) => isUnsealed(each) && isOpenRun(each))) {
      const { uid = '' } = execution.metadata;
      if (examined.has(uid)) continue;
      try {
        mayHaveRecords = true;
        await adopt(deps, execution);
        examined.add(uid);
      } catch (error) {
        log.warn({ ...executionLogFields(execution), err: error }, 'could not adopt a run; retrying');
      }
    }
  }

  async function deleteEndedRecords(signal: AbortSignal): Promise<void> {
    const inUse = ({ namespace, ownerReferences: [owner] = [] }: KubeMeta): boolean => {
      const execution = caches.executions.get(namespace, owner?.name ?? '');
      return execution !== undefined && (isOpenRun(execution) || hasJustEnded(execution));
    };
    let kept = 0;
    const selection = { labelSelector: LABELS.adopted, metadataOnly: true, signal };
    for await (const { items } of listPages<KubeObject>(kube, REVISION_TYPE, selection))
      for (const { metadata } of items)
        if (inUse(metadata) || !(await deleteIfUnchanged(kube, REVISION_TYPE, metadata))) kept += 1;
    mayHaveRecords = kept > 0;
  }

  return {
    async run(signal) {
      while (!signal.aborted) {
        if (options.mayAct()) {
          await adoptLiveRuns();
          if (mayHaveRecords)
            await deleteEndedRecords(signal).catch((error: unknown) => {
              if (!signal.aborted) log.warn({ err: error }, 'could not remove records of adopted runs');
            });
        }
        await sleepUnlessAborted(INTERVAL_MS, signal);
      }
    },
  };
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
