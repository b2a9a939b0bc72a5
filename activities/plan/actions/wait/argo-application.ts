/** The rule of `wait.ready` for an Argo CD Application, which has no observedGeneration (S8.15). */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../../../../api/core/json.js';
import { disputed, READY, textAt, waiting } from './readiness-rule.js';
import type { Reconciled } from './readiness-rule.js';
import type { WaitResult } from './wait-condition.js';

/** Argo CD removes it in the write that has the refreshed status. */
const REFRESH_ANNOTATION = 'argocd.argoproj.io/refresh';

/** A Degraded Application can recover, so no state is terminal. */
export function argoApplication(application: Reconciled): WaitResult {
  const { status, operation: requested, ignoreGeneration } = application;
  const stale = ignoreGeneration ? undefined : explainStaleStatus(application);
  if (stale !== undefined) return waiting(`its status is stale: ${stale}`);
  const health = textAt(status.health, 'status') ?? 'not reported yet';
  const operation = textAt(status.operationState, 'phase') ?? 'Succeeded';
  const sync = textAt(status.sync, 'status') ?? 'Synced';
  if (health !== 'Healthy') return waiting(`its health is ${health}`);
  if (operation === 'Running' || (operation !== 'Succeeded' && sync !== 'Synced'))
    return waiting(`the phase of its last sync is ${operation}`);
  if (isObject(requested)) return waiting('a requested sync has not started');
  if (operation !== 'Succeeded')
    return { holds: true, doubt: `it is Healthy and Synced, but the phase of its last sync is ${operation}` };
  if (sync === 'Synced') return READY;
  const why = `it is Healthy, but its sync status is ${sync}`;
  const { enabled, selfHeal } = toMap(toMap(application.spec.syncPolicy).automated);
  // Self-healing is about to replace what is healthy now. Without it, a plan may leave a difference on purpose.
  return sync === 'OutOfSync' && selfHeal === true && enabled !== false
    ? disputed(why)
    : { holds: true, doubt: why };
}

/** These are the signs by which Argo CD's controller decides that a status needs a refresh. */
function explainStaleStatus({ annotations, spec, status }: Reconciled): string | undefined {
  if (annotations[REFRESH_ANNOTATION] !== undefined) return 'Argo CD has not answered a requested refresh';
  const { comparedTo, status: sync } = toMap(status.sync);
  const field = isObject(comparedTo) ? findUncomparedField(spec, comparedTo) : undefined;
  if (field !== undefined) return `spec.${field} differs from status.sync.comparedTo.${field}`;
  const syncedAt = Date.parse(textAt(status.operationState, 'finishedAt') ?? '');
  const isFromBeforeSync = Date.parse(textAt(status, 'reconciledAt') ?? '') < syncedAt;
  return sync === 'OutOfSync' && isFromBeforeSync ? 'it is from before the end of the last sync' : undefined;
}

function findUncomparedField(
  spec: Record<string, unknown>,
  compared: Record<string, unknown>,
): string | undefined {
  // `sources` outranks `source`. With a source hydrator, the spec has neither.
  const source = withoutZeroValues(spec.sources) === undefined ? 'source' : 'sources';
  if (spec[source] !== undefined && !isEquivalent(spec[source], compared[source])) return source;
  const [wanted, seen] = [toMap(spec.destination), toMap(compared.destination)];
  // Some versions add the server that they infer from a cluster's name.
  const isSame = ['namespace', wanted.name ? 'name' : 'server'].every((key) =>
    isEquivalent(wanted[key], seen[key]),
  );
  return isSame ? undefined : 'destination';
}

const toMap = (value: unknown): Record<string, unknown> => (isObject(value) ? value : {});

const isEquivalent = (one: unknown, other: unknown): boolean =>
  isDeepStrictEqual(withoutZeroValues(one), withoutZeroValues(other));

/** The status has passed through Go's types, which drop some empty fields and add others. */
function withoutZeroValues(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.map(withoutZeroValues);
  if (!isObject(value)) return value || undefined;
  const entries = Object.entries(value)
    .map(([key, item]) => [key, withoutZeroValues(item)])
    .filter(([, item]) => item !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
