/** The pre-shared key of an application's VolSync movers (P19.2, P19.3). It never leaves the activity. */
import { createHash, randomBytes } from 'node:crypto';
import { DRPC, RAMEN_LABELS, volSyncSecretName } from '../../../api/placement/names.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import type { RemoveResult, WriteResult } from '../../../workflows/placement/contract/activities.js';
import type { DrpcContext } from '../drpc-context.js';
import type { PlacementHubClient } from '../hub.js';
import { removeHubObject } from '../remove-object.js';
import { retryHubWrite } from '../retry-write.js';
import { hubSecretTemplates, removeSecretDelivery, writeSecretDelivery } from '../stores/secret-delivery.js';
import type { SecretDeliveryNames } from '../stores/secret-delivery.js';

type Place = { namespace: string; name: string };
type Secret = KubeObject & { data?: Record<string, string> };

const KEY_FIELD = 'psk.txt';
const KEY_BYTES = 64;
/** OCM limits the name and namespace of a Policy to this length together. */
const MAX_POLICY_NAME = 62;
const HASHED_PREFIX = 'vs-secret-';
const MIN_HASH_LENGTH = 4;

const hubSecretOf = ({ namespace, name }: Place): ObjectKey & Place => ({
  apiVersion: 'v1',
  kind: 'Secret',
  namespace,
  name: `${volSyncSecretName(name)}-hub`,
});

/** The same names as Ramen's, so that either hub operator finds the other's objects. */
export function volSyncDeliveryNames({ namespace, name: drpc }: Place): SecretDeliveryNames {
  const plain = volSyncSecretName(drpc);
  const room = MAX_POLICY_NAME - namespace.length;
  const isHashed = plain.length > room && room >= HASHED_PREFIX.length + MIN_HASH_LENGTH;
  const name = isHashed
    ? `${HASHED_PREFIX}${createHash('md5').update(plain).digest('hex')}`.slice(0, room)
    : plain;
  return { namespace, policy: name, rule: name, binding: name };
}

/** Creates the key unless it exists, and enforces it on both clusters. */
export async function writeVolSyncKey(
  hub: PlacementHubClient,
  { drpc, names, clusters }: DrpcContext,
): Promise<WriteResult> {
  if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
  const owner = { ...DRPC, name: drpc.metadata.name, uid: drpc.metadata.uid ?? '' };
  const source = hubSecretOf(names.drpc);
  const name = volSyncSecretName(owner.name);
  return retryHubWrite(async () => {
    const secret =
      (await hub.get<Secret>(source)) ?? (await hub.kube.create<Secret>(buildKey(source, owner)));
    if (!secret.data?.[KEY_FIELD])
      return {
        kind: 'Rejected',
        message: `Secret ${source.namespace}/${source.name} has no key ${KEY_FIELD}; delete it, and Drover creates a new key`,
      };
    const result = await writeSecretDelivery(hub, {
      names: volSyncDeliveryNames(names.drpc),
      clusters,
      secret: {
        namespace: names.vrgNamespace,
        name,
        type: 'Opaque',
        data: hubSecretTemplates(source, [KEY_FIELD]),
      },
      configurationPolicy: { name: `rmn-${names.vrgNamespace}-${name}`, severity: 'low' },
      // A new key has a new UID, which changes the Policy and thereby replaces the old key on both clusters.
      trigger: secret.metadata.uid,
      owner,
      policyLabels: { [RAMEN_LABELS.excludeFromBackup]: 'true' },
      requiresAvailable: true,
    });
    return result.kind === 'MissingCrd' ? { kind: 'Rejected', message: result.message } : result;
  });
}

const buildKey = (
  { apiVersion, kind, namespace, name }: ObjectKey & Place,
  owner: { apiVersion: string; kind: string; name: string; uid: string },
): Secret => ({
  apiVersion,
  kind,
  metadata: {
    namespace,
    name,
    labels: { [RAMEN_LABELS.backup]: 'ramen', [RAMEN_LABELS.createdByRamen]: 'true' },
    ownerReferences: [{ ...owner, controller: true }],
  },
  data: {
    [KEY_FIELD]: Buffer.from(`volsyncramen:${randomBytes(KEY_BYTES).toString('hex')}`).toString('base64'),
  },
});

/** Deletes the delivery, and the key unless the user provided it (P19.13). */
export async function removeVolSyncKey(hub: PlacementHubClient, drpc: Place): Promise<RemoveResult> {
  await removeSecretDelivery(hub, volSyncDeliveryNames(drpc));
  const source = hubSecretOf(drpc);
  const { labels, uid = '' } = (await hub.get<Secret>(source))?.metadata ?? {};
  return labels?.[RAMEN_LABELS.createdByRamen] === undefined
    ? { kind: 'Gone' }
    : removeHubObject(hub, source, uid);
}
