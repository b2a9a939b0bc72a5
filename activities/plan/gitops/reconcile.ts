/** Asks syncers to reconcile now, so that a step finds out what they would otherwise undo later (S19.5). */
import { readPath } from '../../../api/core/json.js';
import { keyOf } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { Attempt } from '../attempt/handler.js';
import { isActive, isVisible } from './syncers.js';
import type { Syncer, SyncerFinder, VisibleSyncer } from './syncers.js';

const FLUX_REQUEST = 'reconcile.fluxcd.io/requestedAt';
const ARGO_REQUEST = 'argocd.argoproj.io/refresh';
const POLL_MS = 250;

/**
 * A parent goes first, because it may pass a switch on to its children.
 *
 * @returns the syncers that have not answered in time, or could not be asked
 */
export async function reconcileSyncers(
  syncers: readonly Syncer[],
  { finder, limitMs }: { finder: SyncerFinder; limitMs: number },
  attempt: Attempt,
): Promise<string[]> {
  const until = Date.now() + limitMs;
  let due = syncers.filter(isVisible).filter((one) => isActive(one) && one.kind !== 'ApplicationSet');
  const parents = new Map<Syncer, string[]>();
  for (const one of due)
    parents.set(
      one,
      (await finder.of(one.object)).map(({ id }) => id),
    );
  const silent: string[] = [];
  while (due.length > 0) {
    const waiting = new Set(due.map(({ id }) => id));
    const free = due.filter((one) => !parents.get(one)?.some((id) => id !== one.id && waiting.has(id)));
    const next = free.length > 0 ? free : due;
    const answers = await Promise.all(next.map((one) => reconcile(one, until, attempt)));
    silent.push(...next.filter((_, index) => answers[index] !== true).map(({ id }) => id));
    due = due.filter((one) => !next.includes(one));
  }
  return silent;
}

const readHandled = (object: KubeObject): unknown => readPath(object, 'status', 'lastHandledReconcileAt');

async function reconcile(
  { id, kind, object }: VisibleSyncer,
  until: number,
  attempt: Attempt,
): Promise<boolean> {
  const { kube, manager, signal } = attempt;
  const [key, token] = [keyOf(object), new Date(kube.now()).toISOString()];
  const annotations = kind === 'Application' ? { [ARGO_REQUEST]: 'normal' } : { [FLUX_REQUEST]: token };
  attempt.beforeEffect();
  const asked = await kube
    .patch(key, { metadata: { annotations } }, { kind: 'merge', fieldManager: manager, signal })
    .catch((error: unknown) => {
      // The step itself is done, so a refused request only leaves it unconfirmed.
      if (!(error instanceof KubeError) || error.code === 0) throw error;
      return undefined;
    });
  if (asked === undefined) return false;
  // Argo CD removes the request when it has compared, and starts its sync before that.
  const isAnswered = (now: KubeObject): boolean => {
    if (kind === 'Application')
      return now.metadata.annotations?.[ARGO_REQUEST] === undefined && now.operation === undefined;
    // Another application's run may have replaced the request with a later one.
    const handled = readHandled(now);
    return (
      handled !== readHandled(asked) &&
      [token, now.metadata.annotations?.[FLUX_REQUEST]].includes(String(handled))
    );
  };
  while (Date.now() < until) {
    await sleepUnlessAborted(POLL_MS, signal);
    const now = await kube.get(key, { signal });
    attempt.renewLimit?.();
    if (now === undefined || isAnswered(now)) return true;
    attempt.reportProgress(`waiting for ${id} to reconcile`);
  }
  return false;
}
