/**
 * Stores the state of objects before an action in a Secret owned by the execution. A revert therefore needs no workflow
 * history, and secret data stays in a Secret (S3.15, S3.18, S5.18). Permission to create Secrets must not allow anyone
 * to control what an undo restores, so the name is unguessable and the content is sealed.
 */
import { PRIOR_STATE_TYPE } from '../../../api/core/group.js';
import { canonicalJson } from '../../../api/core/json.js';
import { priorSecretName } from '../../../api/plan/naming.js';
import type { Sealer } from '../../../api/core/seal.js';
import type { KubeClient } from '../../../kube/client.js';
import { isAlreadyExists } from '../../../kube/error.js';
import type { ObjectKey } from '../../../kube/object.js';
import type { PriorRef } from '../../../workflows/plan/contract/tasks.js';
import { isSameKey } from './objects.js';
import {
  priorPartBytes,
  priorStateDigest,
  isPriorSecretOwnedBy,
  MAX_PRIOR_BYTES,
  packPriorPart,
  buildPriorSecret,
  sealedEntries,
  unpackPriorPart,
} from './prior-secret.js';
import type { StoredPriorPart, PriorOwner, PriorSecret } from './prior-secret.js';
import type { AfterDocument, PriorDocument, PriorProblem, PriorState, PriorStore } from './prior.js';
import { SealNotYetVerified } from '../attempt/task-verifier.js';

/** `kube` uses the controller's identity in the execution's cluster. */
interface StoreDeps {
  kube: KubeClient;
  sealer: Sealer;
}

/** Creates a store in the execution's cluster. `kube` must use the controller's identity. */
export function createPriorStore(deps: StoreDeps): PriorStore {
  return {
    record: (owner, documents, options) => record(deps, owner, documents, options),
    find: (owner, ref, options) =>
      ref === undefined ? search(deps, owner, options.keyId) : find(deps, owner, ref, options.byDigest),
    addAfter: (owner, ref, after) => addAfter(deps, owner, ref, after),
  };
}

const keyOf = ({ namespace }: PriorOwner, name: string): ObjectKey => ({
  apiVersion: 'v1',
  kind: 'Secret',
  namespace,
  name,
});

const read = ({ kube }: StoreDeps, owner: PriorOwner, name: string): Promise<PriorSecret | undefined> =>
  kube.get<PriorSecret>(keyOf(owner, name));

/** The Secret name derived from each key in the keyring, newest first. */
function candidateNames({ sealer }: StoreDeps, owner: PriorOwner): [string, ...string[]] {
  const { execution, at } = owner;
  const base = legacyName(owner);
  const [newest, ...older] = sealer.digits({ uid: execution.uid, at });
  return [`${base}-${newest}`, ...older.map((digits) => `${base}-${digits}`)];
}

/**
 * Reads what a worker recorded under a name. Returns a problem if it cannot be trusted, or undefined if there is no
 * such Secret.
 */
async function readRecorded(
  deps: StoreDeps,
  owner: PriorOwner,
  name: string,
): Promise<StoredPriorPart | PriorProblem | undefined> {
  const found = await read(deps, owner, name);
  if (found === undefined) return undefined;
  const stored = isPriorSecretOwnedBy(found, owner)
    ? await unpackPriorPart(owner, found, 'prior', deps.sealer)
    : undefined;
  return stored?.sealState.kind === 'sealed' ? stored : forged(keyOf(owner, name));
}

/** Reads the state after the action, if it was stored. */
async function readAfterState(
  deps: StoreDeps,
  owner: PriorOwner,
  found: PriorSecret,
): Promise<StoredPriorPart | undefined> {
  const { sealer } = deps;
  const { name } = found.metadata;
  if (found.data?.['after.elsewhere'] === undefined) return unpackPriorPart(owner, found, 'after', sealer);
  const more = await read(deps, owner, name + AFTER_SUFFIX);
  return more === undefined || !isPriorSecretOwnedBy(more, owner)
    ? undefined
    : unpackPriorPart(owner, more, 'after', sealer);
}

async function loadState(
  deps: StoreDeps,
  owner: PriorOwner,
  found: PriorSecret,
  prior: StoredPriorPart,
): Promise<{ ok: true; state: PriorState } | PriorProblem> {
  const after = await readAfterState(deps, owner, found);
  // An after state may lack a seal (older releases stored none) or use a key that is gone. That is tolerated for an old
  // record, because it only determines which fields are reset to the prior state, which is authenticated.
  const isUnknown = after !== undefined && (after.sealState.kind === 'unknownKey' || !after.hasSeal);
  const isOld = prior.sealState.kind !== 'sealed';
  if (after?.sealState.kind !== 'sealed' && after !== undefined && !(isUnknown && isOld))
    return forged(keyOf(owner, found.metadata.name));
  const entries = after === undefined ? [] : (JSON.parse(after.json) as AfterDocument[]);
  // Only a seal vouches for prior state.
  const added = after?.sealState.kind === 'sealed' ? entries.flatMap((entry) => entry.found ?? []) : [];
  const captured = (JSON.parse(prior.json) as PriorDocument[]).filter(
    ({ key }) => !added.some((one) => isSameKey(one.key, key)),
  );
  return {
    ok: true,
    state: {
      documents: [...captured, ...added],
      after: entries.filter((entry) => entry.found === undefined),
    },
  };
}

/** Searches for the state recorded by a run that ended without a result. */
async function search(
  deps: StoreDeps,
  owner: PriorOwner,
  keyId: string | undefined,
): ReturnType<PriorStore['find']> {
  const { sealer } = deps;
  for (const name of candidateNames(deps, owner)) {
    const found = await read(deps, owner, name);
    if (found === undefined) continue;
    const prior = isPriorSecretOwnedBy(found, owner)
      ? await unpackPriorPart(owner, found, 'prior', sealer)
      : undefined;
    return prior?.sealState.kind === 'sealed'
      ? loadState(deps, owner, found, prior)
      : forged(keyOf(owner, name));
  }
  if (keyId !== undefined && !sealer.hasKey(keyId)) {
    return missing(
      keyOf(owner, `${legacyName(owner)}-…`),
      `has a name derived from key "${keyId}", which is not in the keyring`,
    );
  }
  // Older releases stored it under a predictable name.
  const earlier = await read(deps, owner, legacyName(owner));
  return earlier === undefined || !isPriorSecretOwnedBy(earlier, owner)
    ? { ok: true, state: undefined }
    : forged(keyOf(owner, legacyName(owner)));
}

/** Records the documents. If an earlier attempt has already done so, its record is used instead. */
async function record(
  deps: StoreDeps,
  owner: PriorOwner,
  documents: PriorDocument[],
  { isRepeated, renews }: Parameters<PriorStore['record']>[2],
): ReturnType<PriorStore['record']> {
  const { kube, sealer } = deps;
  const json = canonicalJson(documents);
  const packed = packPriorPart('prior', json);
  if (packed.bytes > MAX_PRIOR_BYTES) return tooLarge(packed.bytes);
  const [name, ...older] = candidateNames(deps, owner);
  const data = sealedEntries(owner, 'prior', { ...packed, json }, sealer);
  for (const earlier of renews === true ? [name, ...older] : []) await renew(deps, owner, earlier, data);
  for (const earlier of isRepeated ? older : []) {
    const known = await readRecorded(deps, owner, earlier);
    if (known !== undefined) return 'ok' in known ? known : { ok: true, prior: refTo(earlier, known) };
  }

  try {
    await kube.create(buildPriorSecret(owner, name, data));
    return { ok: true, prior: { name, key: packed.field, digest: priorStateDigest(json) } };
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
  }
  const known = await readRecorded(deps, owner, name);
  if (known === undefined) return missing(keyOf(owner, name), 'is already gone');
  return 'ok' in known ? known : { ok: true, prior: refTo(name, known) };
}

/** The new owner marks the record as renewed, so that a late attempt cannot replace it after the effect. */
async function renew(
  deps: StoreDeps,
  owner: PriorOwner,
  name: string,
  entries: Record<string, string>,
): Promise<void> {
  const found = await read(deps, owner, name);
  if (found === undefined || !isPriorSecretOwnedBy(found, owner)) return;
  if (found.metadata.ownerReferences?.some(({ uid }) => uid === owner.writer?.uid) === true) return;
  const cleared = Object.fromEntries(Object.keys(found.data ?? {}).map((field) => [field, null]));
  const { ownerReferences } = buildPriorSecret(owner, name, entries).metadata;
  const metadata = { ownerReferences, resourceVersion: found.metadata.resourceVersion };
  await deps.kube.patch(
    keyOf(owner, name),
    { metadata, data: { ...cleared, ...entries } },
    { kind: 'merge' },
  );
}

/** Loads the state that a run reports having recorded. */
async function find(
  deps: StoreDeps,
  owner: PriorOwner,
  ref: PriorRef,
  byDigest: boolean,
): ReturnType<PriorStore['find']> {
  const key = keyOf(owner, ref.name);
  const base = legacyName(owner);
  if (ref.name !== base && !ref.name.startsWith(`${base}-`)) return missing(key, 'belongs to another action');
  const found = await read(deps, owner, ref.name);
  if (found === undefined) return missing(key, 'is gone');
  if (!isPriorSecretOwnedBy(found, owner)) return missing(key, 'belongs to something else');
  const prior = await unpackPriorPart(owner, found, 'prior', deps.sealer);
  if (prior === undefined) return missing(key, 'holds no state');
  const isSame = prior.digest === ref.digest;
  if (prior.sealState.kind === 'sealed')
    return isSame ? loadState(deps, owner, found, prior) : missing(key, 'has since been modified');
  if (byDigest && isSame) return loadState(deps, owner, found, prior);
  if (prior.sealState.kind === 'unknownKey' && isSame) {
    const { keyId: id } = prior.sealState;
    const message = `Secret ${owner.namespace}/${ref.name} is sealed with key "${id}", which is not in this worker's keyring; restore the key`;
    throw new SealNotYetVerified('SealKeyUnknown', message);
  }
  return forged(key);
}

/** Merges the after state of these objects into the stored one. Uses a separate Secret if it does not fit. */
async function addAfter(
  deps: StoreDeps,
  owner: PriorOwner,
  ref: PriorRef,
  after: AfterDocument[],
): Promise<void> {
  const { kube, sealer } = deps;
  const key = keyOf(owner, ref.name);
  const found = await read(deps, owner, ref.name);
  if (found === undefined || !isPriorSecretOwnedBy(found, owner)) return;
  const before = await readAfterState(deps, owner, found);
  const known = before?.sealState.kind === 'sealed' ? (JSON.parse(before.json) as AfterDocument[]) : [];
  const isReplaced = (one: AfterDocument): boolean =>
    after.some(
      (next) => isSameKey(one.key, next.key) && (one.found === undefined || next.found !== undefined),
    );
  const others = known.filter((one) => !isReplaced(one));
  const json = canonicalJson([...others, ...after]);
  const packed = packPriorPart('after', json);
  const entries = sealedEntries(owner, 'after', { ...packed, json }, sealer);
  const cleared = { 'after.json': null, 'after.json.gz': null, 'after.seal': null };
  if (priorPartBytes(found, 'prior') + packed.bytes <= MAX_PRIOR_BYTES) {
    const data = { ...cleared, 'after.elsewhere': null, ...entries };
    await kube.patch(key, { data }, { kind: 'merge' });
    return;
  }
  if (packed.bytes > MAX_PRIOR_BYTES) return;
  const more = keyOf(owner, ref.name + AFTER_SUFFIX);
  try {
    await kube.create(buildPriorSecret(owner, more.name, entries));
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    const other = await kube.get<PriorSecret>(more);
    if (other === undefined || !isPriorSecretOwnedBy(other, owner)) return;
    await kube.patch(more, { data: { ...cleared, ...entries } }, { kind: 'merge' });
  }
  await kube.patch(key, { data: { ...cleared, 'after.elsewhere': 'MQ==' } }, { kind: 'merge' });
}

const AFTER_SUFFIX = '-after';

/** The Secrets behind a reference, for the journal. No seal covers the reference, so other Secrets are left out. */
export async function readPriorSecrets(
  kube: KubeClient,
  namespace: string,
  name: string,
): Promise<PriorSecret[]> {
  const key = { apiVersion: 'v1', kind: 'Secret', namespace, name };
  const found = await kube.get<PriorSecret>(key);
  const more =
    found?.data?.['after.elsewhere'] === undefined
      ? undefined
      : await kube.get<PriorSecret>({ ...key, name: name + AFTER_SUFFIX });
  return [more, found].flatMap((secret) => (secret?.type === PRIOR_STATE_TYPE ? secret : []));
}

const notRecorded = (): Promise<never> => Promise.reject(new Error('nothing is recorded during preflight'));

/** The store for preflight, which never records anything. */
export const NO_PRIOR_STORE: PriorStore = {
  record: notRecorded,
  find: () => Promise.resolve({ ok: true, state: undefined }),
  addAfter: notRecorded,
};

/** The name without the unguessable suffix. Older releases stored the state under this name. */
const legacyName = ({ execution, at }: PriorOwner): string =>
  priorSecretName({ executionName: execution.name, uid: execution.uid, at });

const refTo = (name: string, { field, digest }: StoredPriorPart): PriorRef => ({ name, key: field, digest });

/** Returns a problem if the prior state is too large to record. */
export function checkPriorStateSize(documents: PriorDocument[]): PriorProblem | undefined {
  const { bytes } = packPriorPart('prior', canonicalJson(documents));
  return bytes > MAX_PRIOR_BYTES ? tooLarge(bytes) : undefined;
}

const tooLarge = (bytes: number): PriorProblem => ({
  ok: false,
  reason: 'PriorStateTooLarge',
  message: `the state before the action is ${kib(bytes)} KiB compressed; at most ${kib(MAX_PRIOR_BYTES)} KiB fit in one Secret: split the manifest into several actions`,
});

const forged = ({ namespace, name }: ObjectKey): PriorProblem => ({
  ok: false,
  reason: 'PriorStateForged',
  message: `the prior state in Secret ${namespace}/${name} was not written by a worker or has been modified, so it is not used; check who can write Secrets in this namespace, and undo the action manually if necessary`,
});

function missing(key: ObjectKey, what: string): PriorProblem {
  return {
    ok: false,
    reason: 'PriorStateMissing',
    message: `the state before the action cannot be restored: Secret ${key.namespace}/${key.name}, which stored it, ${what}; restore it from a backup, or undo the action manually`,
  };
}

const kib = (bytes: number): number => Math.ceil(bytes / 1024);
