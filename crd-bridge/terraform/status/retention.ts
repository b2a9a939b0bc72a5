/**
 * Deletes finished runs beyond their workspace's `historyLimit`, oldest first. Runs of a deleted workspace are kept.
 */
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { sleepUnlessAborted, addJitter } from '../../../runtime/poll.js';
import { deleteIfUnchanged } from '../../core/delete-if-unchanged.js';
import { keyOf } from '../../core/object-ref.js';
import type { Sweep } from '../../core/controller.js';
import type { CachedRun, IacDeps } from '../types.js';
import { readRunOrigin } from '../activities/create-run.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';

const HISTORY_LIMIT = 50;
/** Limits deletions to ten per second. */
const PACE_MS = 100;

/** Selects the runs of one workspace to delete. Pure. */
export function selectRunsBeyondLimit(runs: readonly CachedRun[], limit: number): CachedRun[] {
  const ended = runs.filter(
    ({ status, metadata }) =>
      isTerminalRunPhase(status?.phase) &&
      metadata.deletionTimestamp === undefined &&
      // Its effects are unknown, so a user must review it first.
      status.phase !== 'apply_unknown' &&
      // It is deleted with the execution that created it, whose undo needs it (T14.3).
      readRunOrigin({ metadata })?.kind !== 'action',
  );
  const timeOf = ({ status, metadata }: CachedRun): string =>
    status?.completionTime ?? metadata.creationTimestamp ?? '';
  return ended.toSorted((one, other) => timeOf(other).localeCompare(timeOf(one))).slice(limit);
}

/** Creates the periodic sweep that enforces `historyLimit`. */
export function createRunRetention(
  deps: Pick<IacDeps, 'caches' | 'kube' | 'log' | 'runIndex'>,
  { intervalMs, mayAct }: { intervalMs: number; mayAct: () => boolean },
): Sweep {
  const { caches, kube, log, runIndex } = deps;

  async function sweep(signal: AbortSignal): Promise<void> {
    for (const key of runIndex.workspaces()) {
      const [namespace = '', name = ''] = key.split('/');
      const workspace = caches.workspaces.get(namespace, name);
      if (workspace === undefined) continue;
      const limit = workspace.spec.historyLimit ?? HISTORY_LIMIT;
      for (const run of selectRunsBeyondLimit(runIndex.of(namespace, name), limit)) {
        if (signal.aborted || !mayAct()) return;
        const isGone = await deleteIfUnchanged(
          kube,
          { apiVersion: TERRAFORM_API, kind: 'TerraformRun' },
          run.metadata,
        );
        if (isGone)
          log.info({ run: keyOf(run), workspace: key }, 'deleted a finished run beyond historyLimit');
        await sleepUnlessAborted(PACE_MS, signal);
      }
    }
  }

  return {
    async run(signal) {
      while (!signal.aborted) {
        await sweep(signal).catch((error: unknown) => {
          log.warn({ err: error }, 'could not delete finished runs; retrying');
        });
        await sleepUnlessAborted(addJitter(intervalMs), signal);
      }
    },
  };
}
