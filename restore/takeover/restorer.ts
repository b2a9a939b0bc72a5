/** Writes many objects at once, and goes on past those that the cluster rejects. */
import type { KubeClient } from '../../kube/client.js';
import { isAlreadyExists, isRetryable, KubeError } from '../../kube/error.js';
import { describeKey, type KubeObject } from '../../kube/object.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { objectRecordId } from '../../runtime/journal/names.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import { restoreManagerOf } from '../restorable.js';
import { TAKEOVER_CONCURRENCY } from './catalog.js';

export interface Restorer {
  kube: KubeClient;
  /** What was not restored, each with its cause. */
  failures: string[];
  /** The same for executions whose names are taken here. */
  collisions: string[];
  /** The record IDs of the objects that could not be created. */
  rejected: Set<string>;
  /** Maps every UID that an execution has in the journal to its UID here. */
  uids: Map<string, string>;
  /** `restore` must be idempotent. */
  each<T>(what: string, items: readonly T[], restore: (item: T) => Promise<unknown>): Promise<void>;
  /** Creates the namespace too. Returns undefined if the object exists. */
  create(object: KubeObject): Promise<KubeObject | undefined>;
}

const MAX_ATTEMPTS = 5;
const RETRY_MS = 500;

export function createRestorer(
  kube: KubeClient,
  onProgress: (text: () => string) => void,
  assertMayWrite: () => Promise<void>,
): Restorer {
  const failures: string[] = [];
  const [namespaces, rejected] = [new Set<string>(), new Set<string>()];

  async function create(object: KubeObject): Promise<KubeObject | undefined> {
    const { namespace: name } = object.metadata;
    if (name !== undefined && !namespaces.has(name)) {
      const type = { apiVersion: 'v1', kind: 'Namespace' };
      if ((await kube.get({ ...type, name })) === undefined) await create({ ...type, metadata: { name } });
      namespaces.add(name);
    }
    try {
      // Without strict validation, an older CRD would silently drop fields.
      return await kube.create<KubeObject>(object, {
        fieldManager: restoreManagerOf(object),
        fieldValidation: 'Strict',
      });
    } catch (error) {
      if (isAlreadyExists(error)) return undefined;
      if (!isRetryable(error)) rejected.add(objectRecordId(object.metadata));
      throw addObjectContext(error, object);
    }
  }

  async function attempt(restore: () => Promise<unknown>, number = 1): Promise<void> {
    await assertMayWrite();
    try {
      await restore();
    } catch (error) {
      if (!(error instanceof KubeError) || number === MAX_ATTEMPTS) throw error;
      if (!isRetryable(error) && error.reason !== 'Conflict') return void failures.push(error.message);
      await sleepUnlessAborted(RETRY_MS * (number - 1), undefined);
      await attempt(restore, number + 1);
    }
  }

  return {
    kube,
    failures,
    collisions: [],
    rejected,
    create,
    uids: new Map(),
    async each(what, items, restore) {
      let done = 0;
      await forEachWithLimit(items, TAKEOVER_CONCURRENCY, async (item) => {
        await attempt(() => restore(item));
        done += 1;
        onProgress(() => `restoring ${what}: ${done} of ${items.length}`);
      });
    },
  };
}

/** A webhook's message does not name the object. */
function addObjectContext(error: unknown, { kind = '', metadata }: KubeObject): unknown {
  if (error instanceof KubeError) error.message = `${describeKey({ ...metadata, kind })}: ${error.message}`;
  return error;
}
