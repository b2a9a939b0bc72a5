/**
 * The admission stamp of an object: what the webhooks have let in, for whom and when, under a seal. Annotations that
 * somebody writes while the webhooks are away do not count as one (S5.8).
 */
import { createHash } from 'node:crypto';
import { canonicalJson, isObject, parseJson } from '../../api/core/json.js';
import type { Refusal } from '../../api/core/refusal.js';
import type { Sealer } from '../../api/core/seal.js';

/** The object that is stamped: as it arrives at admission, or as it is stored. */
export interface Stamped {
  metadata: {
    name?: string;
    generateName?: string;
    namespace?: string;
    creationTimestamp?: string;
    annotations?: Record<string, string>;
  };
  spec?: unknown;
}

/** What is stamped: which kind, under which annotations, in which words. */
export interface StampKind {
  kind: string;
  /** Annotation that the stamp stands in. */
  annotation: string;
  /** Annotations that the stamp covers: those that name the requester. */
  covers: readonly string[];
  /** What a person calls such an object, with its article: `an execution`. */
  one: string;
  /** What a person wants with it: `to run the plan on purpose`. */
  purpose: string;
}

/** Values of the annotations that a stamp covers. */
export type Requester = Readonly<Record<string, string | undefined>>;

/** Stamps of one kind. */
export interface AdmissionStamps {
  /** The annotation for an object that is let in. */
  write(object: Stamped, options: { namespace: string; requester: Requester; now: Date }): string;
  /** Judges the stamp of an object by what is stored now. */
  judge(object: Stamped): Promise<Admittance>;
}

/**
 * An object is created within moments of its admission. This leaves room for a wrong clock; an older stamp belongs to
 * another object.
 */
const FITS_MS = 15 * 60_000;

interface Stamp {
  time: string;
  /** SHA-256 of the canonical JSON of the spec, hex. */
  spec: string;
  seal: string;
}

/** What the stamp of a stored object is worth. */
export type Admittance =
  | { kind: 'admitted' }
  /** Its key may be in the ring in a moment. */
  | { kind: 'unknownKey'; keyId: string }
  /** An object of this name was admitted once, but this is another one: a copy. */
  | { kind: 'copy'; refusal: Refusal }
  | { kind: 'refused'; refusal: Refusal };

/** Writes and judges the stamps of a kind. */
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
    judge: (object) => judge(sealer, of, object),
  };
}

async function judge(sealer: Pick<Sealer, 'verify'>, of: StampKind, object: Stamped): Promise<Admittance> {
  const stamp = readStamp(of, object);
  if (stamp === undefined) return refused('it carries no stamp of admission');
  const { namespace = '', creationTimestamp = '', annotations = {} } = object.metadata;
  const requester = annotations;
  const value = sealedValue(of, { object, namespace, requester, ...stamp });
  const named = await sealer.verify('admission', value, stamp.seal);
  // Under generateName the name was not known at admission.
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
      return refused('its stamp of admission is not of this object, or of another installation');
    case 'sealed':
      break;
  }
  const apart = Math.abs(Date.parse(creationTimestamp) - Date.parse(stamp.time));
  if (!(apart <= FITS_MS)) {
    return {
      kind: 'copy',
      refusal: {
        reason: 'RestoredCopy',
        message: `not started: this is a copy of ${of.one} that was admitted at ${stamp.time}, made at ${creationTimestamp}; ${of.purpose}, create a new one without these annotations`,
      },
    };
  }
  if (stamp.spec !== digestOf(object.spec))
    return refused(
      'its spec is not the one that was admitted: another webhook, or somebody past them, has changed it',
    );
  return { kind: 'admitted' };
}

const refused = (why: string): Admittance => ({
  kind: 'refused',
  refusal: {
    reason: 'NotAdmitted',
    message: `not started: ${why}, so nobody has checked who asked for it; it was created while the admission webhooks were away, or past them; create it again`,
  },
});

function readStamp({ annotation }: StampKind, { metadata }: Stamped): Stamp | undefined {
  const value = parseJson(metadata.annotations?.[annotation] ?? '');
  if (!isObject(value)) return undefined;
  const { time, spec, seal } = value;
  return typeof time === 'string' && typeof spec === 'string' && typeof seal === 'string'
    ? { time, spec, seal }
    : undefined;
}

function sealedValue(
  { kind, covers }: StampKind,
  of: { object: Stamped; namespace: string; requester: Requester; time: string; spec: string },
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
