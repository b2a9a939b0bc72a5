/**
 * Shows in a pending run's status what an approval must acknowledge (T6.5). This is only a hint; the approval is
 * validated separately.
 */
import { canonicalJson } from '../../../api/core/json.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { refOf } from '../../core/object-ref.js';
import { keyOf } from '../../core/object-ref.js';
import type { WatchHandler } from '../../core/controller.js';
import { loadPendingPlan } from '../activities/permit.js';
import type { CachedRun, IacDeps } from '../types.js';

const MAX_REASON_LENGTH = 1000;

type Deps = Pick<IacDeps, 'caches' | 'kube' | 'log' | 'runIndex' | 'server' | 'writer'>;

/** Refreshes the hint when a plan starts waiting for approval, and when its workspace changes during the wait. */
export function watchRequiredAcks(deps: Deps): WatchHandler {
  const { caches, log, runIndex } = deps;
  const refresh = (run: CachedRun): void => {
    if (run.status?.phase !== 'apply_pending') return;
    writeRequiredAcks(deps, run).catch((error: unknown) => {
      log.debug({ run: keyOf(run), err: error }, 'could not determine what an approval must acknowledge');
    });
  };
  /** The workspace fields that affect the required acknowledgments. */
  const fingerprintOf = ({ metadata, status }: Workspace): string =>
    JSON.stringify([
      metadata.uid,
      metadata.generation,
      status?.inDoubt?.map(({ address }) => address),
      status?.vcs?.removed,
    ]);
  return {
    connect() {
      caches.runs.onChange((change) => {
        if (change.kind === 'gone') return;
        const { object, previous } = change;
        const before = previous?.status;
        if (before?.phase !== object.status?.phase || before?.planDigest !== object.status?.planDigest)
          refresh(object);
      });
      caches.workspaces.onChange((change) => {
        if (change.kind === 'gone' || change.previous === undefined) return;
        const { object, previous } = change;
        if (fingerprintOf(object) === fingerprintOf(previous)) return;
        for (const run of runIndex.of(object.metadata.namespace, object.metadata.name)) refresh(run);
      });
    },
  };
}

async function writeRequiredAcks(deps: Deps, run: CachedRun): Promise<void> {
  const { server, writer, caches } = deps;
  const { uid = '' } = run.metadata;
  const [pin, storedPlan] = await Promise.all([server?.pinOf(uid), server?.planOf(uid)]);
  if (storedPlan === undefined) return;
  const { acks } = await loadPendingPlan(deps, pin, {
    made: storedPlan,
    phase: 'apply_pending',
    inDoubt: [],
  });
  const acknowledge = acks.map(({ word, why }) => ({ word, why: why.slice(0, MAX_REASON_LENGTH) }));
  await writer.status(caches.runs, refOf(run), ({ status }) => {
    const isSame = canonicalJson(status?.acknowledge ?? []) === canonicalJson(acknowledge);
    if (isSame || status?.phase !== 'apply_pending' || status.planDigest !== storedPlan.planDigest)
      return undefined;
    const { acknowledge: _, ...rest } = status;
    return { ...rest, ...(acknowledge.length > 0 && { acknowledge }) };
  });
}
