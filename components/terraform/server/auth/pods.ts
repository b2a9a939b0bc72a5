/** Job pods authenticate with their own service account token and hold no credential of the state server (T2.3). */
import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { accountUser } from '../../../../api/core/service-account.js';
import { jobName } from '../../../../api/terraform/operation/terms.js';
import { getRunServiceAccount } from '../../../../api/terraform/pinned-specs.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { TokenPod } from '../../../../kube/caller.js';
import type { ServerCaller } from './callers.js';

/** Asks the API server which pod a token was issued to. */
export type ReviewPod = (token: string) => Promise<TokenPod | undefined>;

/** How long a token review is cached. A runner sends a request every second. */
const CACHE_TTL_MS = 60_000;
const MAX_CACHE_ENTRIES = 1000;

/** Caches token reviews for a minute. The cache holds only digests of the tokens. */
export function cachePodReviews(review: ReviewPod): ReviewPod {
  const known = new LRUCache<string, TokenPod>({ max: MAX_CACHE_ENTRIES, ttl: CACHE_TTL_MS });
  return async (token) => {
    const digest = createHash('sha256').update(token).digest('hex');
    const found = known.get(digest) ?? (await review(token));
    if (found !== undefined) known.set(digest, found);
    return found;
  };
}

/**
 * Treats a pod of the operation's Job that runs as the workspace's service account as the bearer of the operation's
 * token. Any other caller is returned unchanged.
 */
export async function resolveJobPodCaller(
  caller: ServerCaller,
  { id, pin }: { id: string; pin: RunPin },
  review: ReviewPod,
): Promise<ServerCaller> {
  if (caller.purpose !== 'person' || pin.executionMode !== 'k8s') return caller;
  const account = getRunServiceAccount(pin.specs);
  const found = account === undefined ? undefined : await review(caller.token);
  if (found === undefined || found.user !== accountUser(pin.namespace, account)) return caller;
  const job = jobName(id);
  const isOfJob = found.pod.startsWith(`${job}-`) && /^[a-z0-9]{5}$/.test(found.pod.slice(job.length + 1));
  return isOfJob ? { purpose: 'operation', id } : caller;
}

/** The user names of the service accounts of Drover's components. */
export interface ComponentAccounts {
  bridge?: string;
  worker?: string;
}

/**
 * Treats a pod that runs as the bridge's or the worker's service account as that component. Any other caller is
 * returned unchanged.
 */
export async function resolveComponentCaller(
  caller: ServerCaller,
  { accounts = {}, reviewPod }: { accounts?: ComponentAccounts; reviewPod: ReviewPod },
): Promise<ServerCaller> {
  const known = (['bridge', 'worker'] as const).filter((each) => accounts[each] !== undefined);
  if (caller.purpose !== 'person' || known.length === 0) return caller;
  const found = await reviewPod(caller.token);
  const purpose = known.find((each) => accounts[each] === found?.user);
  return purpose === undefined ? caller : { purpose, id: '' };
}
