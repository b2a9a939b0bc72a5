/**
 * A seal authenticates data that the bridge or a worker passes through a system trusted to store it but not to
 * authorize it, such as Temporal, or stores where others can write (docs/operate/security.md#seals). It is an
 * HMAC-SHA256 over a purpose and the canonical JSON of a value, with a key from a keyring that only the bridge and the
 * workers hold.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { canonicalJson } from './json.js';

/**
 * The closed list of seal purposes. A seal for one purpose is never valid for another, even with the same value.
 *
 * - `run`: a run's identity and start deadline
 * - `run-2` and up: the same, for a run with that revision
 * - `body`: an action's body, when it is sent with the task
 * - `undo`: what a revert step undoes, and how
 * - `effect`: what an action created or changed, for a rollback within its run
 * - `memo`: what a run is to execute, as stored alongside the run
 * - `cluster`: a cluster that was resolved as a target of an action
 * - `trigger`: who last changed the spec of a trigger
 * - `answer`: an answer to an approval
 * - `steer`: a request to steer a run, as delivered by the bridge
 * - `override`: the parameters that a retry changed in one workflow of a run
 * - `cancel`: who requested a cancel
 * - `settlement`: a request to settle the unfinished actions of a terminated stage
 * - `prior`, `after`: an object's state before and after an action, stored for a revert
 * - `step`: that a command has started, or the secret outputs of an action
 * - `name`: derives an unguessable name
 * - `admission`: who created an object, and when
 * - `entity`: which workflow manages an object, and in which epoch
 * - `desired`: an object's desired state, as sent to its workflow
 * - `retire`: an object's deletion, as sent to its workflow
 * - `request`: a manual request on an object, as recorded by admission
 * - `resolve`: a user's decision for a waiting workflow, as delivered by the bridge
 * - `adoption`: the identity of a run that a release without seals started
 * - `readiness`: the input or the result of a readiness evaluation
 * - `read-back`: the input or the result of a comparison of writes with their targets
 * - `notification`: a message about a run or a plan, and its destination
 * - `vcs`: a call to a git host, or its result
 */
export const SEAL_PURPOSES = [
  'run',
  'run-2',
  'run-3',
  'run-4',
  'run-5',
  'body',
  'undo',
  'effect',
  'memo',
  'cluster',
  'trigger',
  'answer',
  'steer',
  'override',
  'cancel',
  'settlement',
  'prior',
  'after',
  'name',
  'admission',
  'entity',
  'desired',
  'retire',
  'request',
  'resolve',
  'adoption',
  'readiness',
  'read-back',
  'keep-records',
  'notification',
  'vcs',
  'step',
] as const;
export type SealPurpose = (typeof SEAL_PURPOSES)[number];

export interface SealKey {
  /** The creation time, as {@link newSealKey} formats it, so that sorting by ID sorts keys by age. */
  id: string;
  /** 32 bytes. */
  secret: Buffer;
}

/** The keys, newest first. The newest key signs, and all keys verify. */
export type SealKeys = readonly [SealKey, ...SealKey[]];

/** A set of keys that can be rotated at runtime. */
export interface SealKeyring {
  current(): SealKeys;
  /** Reloads the keys from their source. Returns the current keys if that fails. */
  reload(): Promise<SealKeys>;
}

/** The result of verifying a seal. */
export type SealVerification =
  | { kind: 'sealed' }
  /** The key is not in the keyring. It may be newer than the loaded keyring, so callers retry and report this. */
  | { kind: 'unknownKey'; keyId: string }
  /** The seal is missing, or is for another purpose or value. This is permanent. */
  | { kind: 'wrong' };

/** Creates and verifies seals with a keyring. */
export interface Sealer {
  /** Returns the seal of a value: `<key id>.<43 characters>`. */
  seal: (purpose: SealPurpose, value: unknown) => string;
  /** Verifies a seal. If the key is unknown, it reloads the keyring once. */
  verify: (purpose: SealPurpose, value: unknown, seal: unknown) => Promise<SealVerification>;
  /**
   * Derives 16 hex digits from a value, which only a holder of the keyring can compute. Returns one result per key,
   * newest first, so that objects named with an older key can be found.
   */
  digits: (value: unknown) => [string, ...string[]];
  /** ID of the current signing key. */
  keyId: () => string;
  hasKey: (keyId: string) => boolean;
}

/** The keyring is invalid. The message names the entry and the expected format. */
export class SealKeyringError extends Error {
  override readonly name = 'SealKeyringError';
}

const KEY_BYTES = 32;
/** The key's creation time in UTC, to the second. */
const KEY_ID = /^\d{8}T\d{6}Z$/;
const SEAL = /^(\d{8}T\d{6}Z)\.([A-Za-z0-9_-]{43})$/;
const NAME_DIGITS = 16;

/** Generates a keyring entry: a timestamp ID and 32 random bytes in base64. */
export function newSealKey(now: Date): { id: string; value: string } {
  return {
    id: `${now.toISOString().slice(0, 19).replaceAll(/[-:]/g, '')}Z`,
    value: randomBytes(KEY_BYTES).toString('base64'),
  };
}

/** Returns a key's creation time from its ID. */
export const sealKeyTime = (id: string): Date =>
  new Date(id.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z'));

/**
 * Parses keyring entries, each of which maps a key ID to 32 bytes in base64.
 *
 * @throws {@link SealKeyringError}
 */
export function parseSealKeys(entries: Readonly<Record<string, string>>): SealKeys {
  const keys = Object.entries(entries).map(([id, value]): SealKey => {
    if (!KEY_ID.test(id)) {
      throw new SealKeyringError(
        `entry ${JSON.stringify(id)}: a key must be named after its creation time, such as 20261129T101500Z`,
      );
    }
    const secret = Buffer.from(value.trim(), 'base64');
    if (secret.length !== KEY_BYTES || secret.toString('base64') !== value.trim()) {
      throw new SealKeyringError(
        `key "${id}" is not ${KEY_BYTES} bytes in base64; generate one with: openssl rand -base64 ${KEY_BYTES}`,
      );
    }
    return { id, secret };
  });
  const [newest, ...older] = keys.sort((a, b) => (a.id < b.id ? 1 : -1));
  if (newest === undefined) throw new SealKeyringError('the keyring has no keys');
  return [newest, ...older];
}

export function seal(key: SealKey, purpose: SealPurpose, value: unknown): string {
  return `${key.id}.${mac(key, purpose, value).toString('base64url')}`;
}

/** Verifies a seal with the given keys, without reloading the keyring. */
export function verifySeal(
  keys: SealKeys,
  purpose: SealPurpose,
  value: unknown,
  sealed: unknown,
): SealVerification {
  const match = typeof sealed === 'string' ? SEAL.exec(sealed) : null;
  const [, keyId = '', text = ''] = match ?? [];
  if (match === null) return { kind: 'wrong' };
  const key = keys.find(({ id }) => id === keyId);
  if (key === undefined) return { kind: 'unknownKey', keyId };
  const isValid = timingSafeEqual(mac(key, purpose, value), Buffer.from(text, 'base64url'));
  return isValid ? { kind: 'sealed' } : { kind: 'wrong' };
}

export function createSealer(keyring: SealKeyring): Sealer {
  return {
    seal: (purpose, value) => seal(keyring.current()[0], purpose, value),
    async verify(purpose, value, sealed) {
      const checked = verifySeal(keyring.current(), purpose, value, sealed);
      return checked.kind === 'unknownKey'
        ? verifySeal(await keyring.reload(), purpose, value, sealed)
        : checked;
    },
    digits(value) {
      const of = (key: SealKey): string => mac(key, 'name', value).toString('hex').slice(0, NAME_DIGITS);
      const [newest, ...older] = keyring.current();
      return [of(newest), ...older.map(of)];
    },
    keyId: () => keyring.current()[0].id,
    hasKey: (keyId) => keyring.current().some(({ id }) => id === keyId),
  };
}

// A purpose never contains a newline, so different pairs of purpose and value never produce the same input.
const mac = ({ secret }: SealKey, purpose: SealPurpose, value: unknown): Buffer =>
  createHmac('sha256', secret)
    .update(`${purpose}\n${canonicalJson(value)}`)
    .digest();
