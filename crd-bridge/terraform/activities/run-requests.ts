/** Reads and records the manual requests stored on runs and workspaces (T1.8). */
import type { KubeMeta } from '../../../kube/object.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { refOf } from '../../core/object-ref.js';
import { readRequests, UNVERIFIED_USER, withUnverifiedRequest } from '../../core/admission/requests.js';
import type { FoundRequests, RequestRecord, RequestRules } from '../../core/admission/requests.js';
import { RUN_REQUESTS } from '../review/run-requests.js';
import type { IacDeps } from '../types.js';

/**
 * Reads a run's requests that admission or the bridge has signed, plus unverified ones if the installation allows them.
 */
export const readRunRequests = (
  { sealer, settings }: Pick<IacDeps, 'sealer' | 'settings'>,
  metadata: Pick<KubeMeta, 'uid' | 'annotations'>,
): Promise<FoundRequests> =>
  readRequests(metadata, {
    rules: RUN_REQUESTS,
    sealer,
    allowUnverified: settings.allowUnverified,
  });

/**
 * Records a request that bypassed admission and removes its annotation, so that another user can submit the same
 * request.
 *
 * @returns the request as recorded
 */
export async function recordUnverifiedRequest<T extends Cacheable>(
  { writer, sealer, now }: Pick<IacDeps, 'writer' | 'sealer' | 'now'>,
  { cache, object, rules }: { cache: Informer<T>; object: T; rules: RequestRules },
  record: RequestRecord,
): Promise<RequestRecord> {
  if (record.user !== UNVERIFIED_USER || record.at !== '') return record;
  const timestamped = { ...record, at: now().toISOString() };
  await writer.metadata(cache, refOf(object), ({ metadata }) => {
    const annotations = withUnverifiedRequest(metadata, timestamped, { rules, sealer });
    return annotations === undefined ? undefined : { annotations };
  });
  return timestamped;
}
