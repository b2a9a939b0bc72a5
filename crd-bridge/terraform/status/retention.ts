/** Removes ended runs beyond `historyLimit` of their workspace, oldest first; those of a workspace that is gone stay. */
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { deleteJudged } from '../../core/delete-judged.js';
import { keyOf } from '../../core/object-ref.js';
import { pause, spread } from '../../core/pause.js';
import type { Sweep } from '../../core/row.js';
import type { CachedRun, IacDeps } from '../types.js';
import { originOf } from '../activities/create-run.js';
import { isEnd } from '../../../api/terraform/run-ends.js';

const HISTORY_LIMIT = 50;
/** At most ten are removed per second. */
const PACE_MS = 100;

/** Runs of one workspace that are to go. Pure. */
export function beyond(runs: readonly CachedRun[], limit: number): CachedRun[] {
  const ended = runs.filter(
    ({ status, metadata }) =>
      isEnd(status?.phase) &&
      metadata.deletionTimestamp === undefined &&
      // What it has left is not known: a person looks at it first.
      status.phase !== 'apply_unknown' &&
      // It goes with the execution that it was made for, whose undo asks for it (T14.3).
      originOf({ metadata })?.kind !== 'action',
  );
  const timeOf = ({ status, metadata }: CachedRun): string =>
    status?.completionTime ?? metadata.creationTimestamp ?? '';
  return ended.toSorted((one, other) => timeOf(other).localeCompare(timeOf(one))).slice(limit);
}

/** Looks for them from time to time. */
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
      for (const run of beyond(runIndex.of(namespace, name), limit)) {
        if (signal.aborted || !mayAct()) return;
        const isGone = await deleteJudged(
          kube,
          { apiVersion: TERRAFORM_API, kind: 'TerraformRun' },
          run.metadata,
        );
        if (isGone)
          log.info({ run: keyOf(run), workspace: key }, 'removed a run that has ended, by historyLimit');
        await pause(PACE_MS, signal);
      }
    }
  }

  return {
    async run(signal) {
      while (!signal.aborted) {
        await sweep(signal).catch((error: unknown) => {
          log.warn({ err: error }, 'could not remove runs that have ended; trying again');
        });
        await pause(spread(intervalMs), signal);
      }
    },
  };
}
