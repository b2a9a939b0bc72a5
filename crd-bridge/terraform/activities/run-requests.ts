/** The requests at a run, and at a workspace, as they are stored (T1.8). */
import type { KubeMeta } from '../../../kube/object.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { refOf } from '../../core/object-ref.js';
import { readRequests, UNVERIFIED_USER, withUnverified } from '../../core/requests.js';
import type { FoundRequests, RequestRecord, RequestRules } from '../../core/requests.js';
import { RUN_REQUESTS } from '../review/run-requests.js';
import type { IacDeps } from '../types.js';

/** Requests at a run that somebody vouches for: admission, the bridge, or nobody where the installation lets that count. */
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
 * Records a request that no admission has seen and takes it off, so that somebody else can ask for the same.
 *
 * @returns the request as it is recorded
 */
export async function keepUnverified<T extends Cacheable>(
  { writer, sealer, now }: Pick<IacDeps, 'writer' | 'sealer' | 'now'>,
  { cache, object, rules }: { cache: Informer<T>; object: T; rules: RequestRules },
  record: RequestRecord,
): Promise<RequestRecord> {
  if (record.user !== UNVERIFIED_USER || record.at !== '') return record;
  const asked = { ...record, at: now().toISOString() };
  await writer.metadata(cache, refOf(object), ({ metadata }) => {
    const annotations = withUnverified(metadata, asked, { rules, sealer });
    return annotations === undefined ? undefined : { annotations };
  });
  return asked;
}
