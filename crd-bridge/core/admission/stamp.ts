/**
 * An admission stamp is a sealed record of what the webhooks admitted, for which user and when. Annotations written
 * while the webhooks are unavailable do not count as a stamp (S5.8).
 */
import { createHash } from 'node:crypto';
import { canonicalJson, isObject, parseJson } from '../../../api/core/json.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { Sealer } from '../../../api/core/seal.js';

/** An object to stamp or verify, either from an admission request or as stored. */
export interface StampedObject {
  metadata: {
    name?: string;
    generateName?: string;
    namespace?: string;
    creationTimestamp?: string;
    annotations?: Record<string, string>;
  };
  spec?: unknown;
}

/** How the objects of one kind are stamped. */
export interface StampKind {
  kind: string;
  /** The annotation that holds the stamp. */
  annotation: string;
  /** The annotations that the stamp covers: those that identify the requester. */
  covers: readonly string[];
  /** The object's name in messages, with its article: `an execution`. */
  one: string;
  /** The user's goal in messages, such as `to run the plan on purpose`. */
  purpose: string;
}

/** Values of the annotations that a stamp covers. */
export type Requester = Readonly<Record<string, string | undefined>>;

export interface AdmissionStamps {
  /** Returns the annotation value for an admitted object. */
  write(object: StampedObject, options: { namespace: string; requester: Requester; now: Date }): string;
  /** Verifies the stamp against the stored object. */
  verify(object: StampedObject): Promise<StampVerification>;
}

/**
 * An object is created moments after its admission. This limit allows for clock skew. An older stamp belongs to a
 * different object.
 */
const MAX_STAMP_AGE_MS = 15 * 60_000;

interface Stamp {
  time: string;
  /** SHA-256 of the canonical JSON of the spec, hex. */
  spec: string;
  seal: string;
}

/** The result of verifying the stamp of a stored object. */
export type StampVerification =
  | { kind: 'admitted' }
  /** The key is not in the keyring yet, but may appear shortly. */
  | { kind: 'unknownKey'; keyId: string }
  /** An object with this name was admitted earlier, and this one is a copy of it. */
  | { kind: 'copy'; refusal: Refusal }
  | { kind: 'refused'; refusal: Refusal };

export function createAdmissionStamps(
  sealer: Pick<Sealer, 'seal' | 'verify'>,
  of: StampKind,
): AdmissionStamps {
  return {
    write(object, { namespace, requester, now }) {
      const time = now.toISOString();
      const spec = digestOf(object.spec);
      const seal = sealer.seal('admission', sealedValue(of, { object, namespace, requester, time, spec }));
      return JSON.stringify({ time, spec, seal } satisfies Stamp);
    },
    verify: (object) => verifyStamp(sealer, of, object),
  };
}

async function verifyStamp(
  sealer: Pick<Sealer, 'verify'>,
  of: StampKind,
  object: StampedObject,
): Promise<StampVerification> {
  const stamp = readStamp(of, object);
  if (stamp === undefined) return refused('it has no admission stamp');
  const { namespace = '', creationTimestamp = '', annotations = {} } = object.metadata;
  const requester = annotations;
  const value = sealedValue(of, { object, namespace, requester, ...stamp });
  const named = await sealer.verify('admission', value, stamp.seal);
  // With generateName, the name was not known at admission.
  const generated = { ...object, metadata: { ...object.metadata, name: '' } };
  const checked =
    named.kind === 'wrong' && object.metadata.generateName !== undefined
      ? await sealer.verify(
          'admission',
          sealedValue(of, { object: generated, namespace, requester, ...stamp }),
          stamp.seal,
        )
      : named;
  switch (checked.kind) {
    case 'unknownKey':
      return checked;
    case 'wrong':
      return refused('its admission stamp belongs to a different object or installation');
    case 'sealed':
      break;
  }
  const ageMs = Math.abs(Date.parse(creationTimestamp) - Date.parse(stamp.time));
  if (!(ageMs <= MAX_STAMP_AGE_MS)) {
    return {
      kind: 'copy',
      refusal: {
        reason: 'RestoredCopy',
        message: `not started: this is a copy, created at ${creationTimestamp}, of ${of.one} that was admitted at ${stamp.time}; ${of.purpose}, create a new one without these annotations`,
      },
    };
  }
  if (stamp.spec !== digestOf(object.spec))
    return refused(
      'its spec was changed after admission, by another webhook or by a write that bypassed the webhooks',
    );
  return { kind: 'admitted' };
}

const refused = (why: string): StampVerification => ({
  kind: 'refused',
  refusal: {
    reason: 'NotAdmitted',
    message: `not started: ${why}, so its requester was not verified; the admission webhooks were unavailable or bypassed when it was created; create it again`,
  },
});

function readStamp({ annotation }: StampKind, { metadata }: StampedObject): Stamp | undefined {
  const value = parseJson(metadata.annotations?.[annotation] ?? '');
  if (!isObject(value)) return undefined;
  const { time, spec, seal } = value;
  return typeof time === 'string' && typeof spec === 'string' && typeof seal === 'string'
    ? { time, spec, seal }
    : undefined;
}

function sealedValue(
  { kind, covers }: StampKind,
  of: { object: StampedObject; namespace: string; requester: Requester; time: string; spec: string },
): object {
  const { name = '', generateName } = of.object.metadata;
  return {
    kind,
    namespace: of.namespace,
    name: name === '' ? `${generateName ?? ''}*` : name,
    requester: covers.map((key) => of.requester[key] ?? null),
    time: of.time,
    spec: of.spec,
  };
}

const digestOf = (spec: unknown): string =>
  createHash('sha256')
    .update(canonicalJson(spec ?? null))
    .digest('hex');
