/** Encodes object state for storage in a Secret, compressed if large and sealed by the worker (S3.18). */
import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { API_VERSION, LABELS, PRIOR_STATE_TYPE } from '../../../api/core/group.js';
import { positionLabel } from '../../../api/plan/naming.js';
import type { ActionAddress } from '../../../api/plan/snapshot/run.js';
import type { Sealer, SealVerification } from '../../../api/core/seal.js';
import type { KubeObject } from '../../../kube/object.js';

/** The action that the state belongs to. For an undo, this is the execution being undone. */
export interface PriorOwner {
  namespace: string;
  execution: { name: string; uid: string };
  /** The execution that owns a new Secret. In a continuation, `execution` is the first of the chain. */
  writer?: { name: string; uid: string };
  at: ActionAddress;
}

/** Which state is stored: before the action or after it. */
export type PriorStatePart = 'prior' | 'after';

/** A part as stored in a Secret. */
export interface StoredPriorPart {
  field: string;
  json: string;
  digest: string;
  /** The result of verifying its seal. `wrong` if it has none. */
  sealState: SealVerification;
  hasSeal: boolean;
}

/** A Secret that holds recorded state. */
export interface PriorSecret extends KubeObject {
  data?: Record<string, string>;
}

/** A Secret holds at most 1 MiB. The remainder is for the after state, which moves to its own Secret if necessary. */
export const MAX_PRIOR_BYTES = 900 * 1024;
const MAX_PLAIN_BYTES = 64 * 1024;
/** Limits how far a tampered Secret can expand when decompressed. */
const MAX_INFLATED_BYTES = 64 * 1024 * 1024;

const sealFieldOf = (part: PriorStatePart): string => `${part}.seal`;
const inBase64 = (text: string): string => Buffer.from(text).toString('base64');

/** The data covered by a part's seal: the execution, the action and the content digest. */
const sealPayload = ({ execution, at }: PriorOwner, digest: string): unknown => ({
  uid: execution.uid,
  at,
  digest,
});

/** Builds an action's Secret, owned by its execution. */
export const buildPriorSecret = (
  owner: PriorOwner,
  name: string,
  data: Record<string, string>,
): PriorSecret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  type: PRIOR_STATE_TYPE,
  metadata: {
    name,
    namespace: owner.namespace,
    labels: { [LABELS.execution]: owner.execution.uid, [LABELS.action]: positionLabel(owner.at) },
    ownerReferences: [
      { apiVersion: API_VERSION, kind: 'DRPlanExecution', ...(owner.writer ?? owner.execution) },
    ],
  },
  data,
});

/**
 * Whether a Secret claims to belong to an execution. Anyone who can create Secrets can forge this claim. A Secret
 * restored from a backup is owned by the restored copy of its execution, but its label still has the previous UID.
 */
export const isPriorSecretOwnedBy = ({ metadata }: PriorSecret, { execution }: PriorOwner): boolean =>
  metadata.labels?.[LABELS.execution] === execution.uid ||
  metadata.ownerReferences?.some((reference) => reference.uid === execution.uid) === true;

/** Encodes a part for storage, and returns its size in the Secret. */
export function packPriorPart(
  part: PriorStatePart,
  json: string,
): { field: string; value: string; bytes: number } {
  const plain = Buffer.from(json);
  const isSmall = plain.length <= MAX_PLAIN_BYTES;
  const bytes = isSmall ? plain : gzipSync(plain);
  const field = isSmall ? `${part}.json` : `${part}.json.gz`;
  return { field, value: bytes.toString('base64'), bytes: bytes.length };
}

/** The Secret entries for a packed part and its seal. */
export function sealedEntries(
  owner: PriorOwner,
  part: PriorStatePart,
  { json, field, value }: { json: string; field: string; value: string },
  sealer: Sealer,
): Record<string, string> {
  const seal = sealer.seal(part, sealPayload(owner, priorStateDigest(json)));
  return { [field]: value, [sealFieldOf(part)]: inBase64(seal) };
}

/** Reads a part and verifies its seal. Returns undefined if the part is absent. */
export async function unpackPriorPart(
  owner: PriorOwner,
  secret: PriorSecret,
  part: PriorStatePart,
  sealer: Sealer,
): Promise<StoredPriorPart | undefined> {
  const found = decode(secret, part);
  if (found === undefined) return undefined;
  const digest = priorStateDigest(found.json);
  const text = secret.data?.[sealFieldOf(part)];
  const seal = text === undefined ? undefined : Buffer.from(text, 'base64').toString('utf8');
  const sealState = await sealer.verify(part, sealPayload(owner, digest), seal);
  return { ...found, digest, sealState, hasSeal: seal !== undefined };
}

function decode({ data }: PriorSecret, part: PriorStatePart): { field: string; json: string } | undefined {
  const plain = data?.[`${part}.json`];
  if (plain !== undefined)
    return { field: `${part}.json`, json: Buffer.from(plain, 'base64').toString('utf8') };
  const packed = data?.[`${part}.json.gz`];
  if (packed === undefined) return undefined;
  const json = gunzipSync(Buffer.from(packed, 'base64'), { maxOutputLength: MAX_INFLATED_BYTES });
  return { field: `${part}.json.gz`, json: json.toString('utf8') };
}

export function priorPartBytes({ data }: PriorSecret, part: PriorStatePart): number {
  const text = data?.[`${part}.json`] ?? data?.[`${part}.json.gz`] ?? '';
  return (text.length * 3) / 4;
}

/** The hex SHA-256 of the stored JSON. */
export const priorStateDigest = (json: string): string => createHash('sha256').update(json).digest('hex');
