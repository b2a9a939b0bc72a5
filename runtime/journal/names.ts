/** The names of records: `CLAIM/CATEGORY/ID.VERSION[.TAG…]`. A list alone shows what is current (S10.1). */
import { createHash, randomUUID } from 'node:crypto';

export const RECORD_CATEGORIES = [
  'attempts',
  'deleted',
  'drapplications',
  'drplanexecutions',
  'drplans',
  'drpolicies',
  'drreports',
  'drtriggers',
  'drworkflows',
  'heartbeat',
  'prior-state',
  'report-keys',
  'seal-ring',
  'snapshots',
] as const;
export type RecordCategory = (typeof RECORD_CATEGORIES)[number];

export interface RecordAddress {
  category: RecordCategory;
  id: string;
  version: string;
  tags: string[];
}

export interface RecordName extends RecordAddress {
  name: string;
}

/** Names then sort by claim and version. */
const VERSION_DIGITS = 20;

export const formatRecordName = (claim: string, { category, id, version, tags }: RecordAddress): string =>
  `${claim}/${category}/${[id, version.padStart(VERSION_DIGITS, '0'), ...tags].join('.')}`;

export function parseRecordName(name: string): RecordName | undefined {
  const [, folder, file = '', ...deeper] = name.split('/');
  const category = RECORD_CATEGORIES.find((one) => one === folder);
  const [id = '', version, ...tags] = file.split('.');
  if (category === undefined || version === undefined || deeper.length > 0) return undefined;
  return { name, category, id, version: version.replace(/^0+/, ''), tags };
}

interface Metadata {
  namespace?: string;
  name: string;
  resourceVersion?: string;
}

/** It is the same at every site, and fits any store's limits. */
export const objectRecordId = ({ namespace = '', name }: Metadata): string =>
  createHash('sha256').update(`${namespace}/${name}`).digest('hex').slice(0, 32);

export const addressObject = (
  category: RecordCategory,
  metadata: Metadata,
  tags: string[] = [],
): RecordAddress => ({
  category,
  id: objectRecordId(metadata),
  version: metadata.resourceVersion ?? '',
  tags,
});

/** What the name of an execution's record shows, so that a takeover need not read finished runs first. */
export interface ExecutionTags {
  uid: string;
  /** Its UID at the site where it ran. */
  origin: string;
  isOpen: boolean;
  /** The record ID of the execution in which it is nested. */
  parent: string | undefined;
}

export const formatExecutionTags = ({ uid, origin, isOpen, parent }: ExecutionTags): string[] => [
  uid,
  origin,
  isOpen ? 'open' : 'ended',
  ...(parent === undefined ? [] : [parent]),
];

export const readExecutionTags = ({
  tags: [uid = '', origin = '', state, parent],
}: RecordAddress): ExecutionTags => ({
  uid,
  origin,
  isOpen: state !== 'ended',
  parent,
});

/** No record of a run replaces another. */
export const nameRunRecord = (claim: string, uid: string): string =>
  formatRecordName(claim, { category: 'attempts', id: uid, version: randomUUID(), tags: [] });

/** How long the journal keeps the record of a deleted object (S10.14). */
export const DELETED_RECORD_MS = 7 * 24 * 3_600_000;

const HOUR_MS = 3_600_000;

/** The time is rounded up to the hour, so that bridge replicas write the same name. */
export const addressDeleted = (
  { category, id, version, tags }: RecordAddress,
  now: number,
): RecordAddress => ({
  category: 'deleted',
  id,
  version,
  tags: [category, String(Math.ceil(now / HOUR_MS)), ...tags],
});

/** @returns the record with the category and the tags that it had, and its present name */
export function readDeleted({ tags: [folder, hour, ...tags], ...record }: RecordName): {
  record: RecordName;
  expiresAt: number;
} {
  const category = RECORD_CATEGORIES.find((one) => one === folder) ?? 'deleted';
  return { record: { ...record, category, tags }, expiresAt: Number(hour) * HOUR_MS + DELETED_RECORD_MS };
}
