/**
 * What people ask for at an object, by an annotation `<group>/<verb>: <arguments>`. Admission asks for the right, takes the
 * annotation off and records it, with who asked and when, in `<group>/requests`, which nobody else may write. Each record is
 * sealed for its object, so that one which was written past admission is none.
 */
import { createHash, randomUUID } from 'node:crypto';
import { isObject, parseJson } from '../../api/core/json.js';
import type { Refusal } from '../../api/core/refusal.js';
import type { Sealer } from '../../api/core/seal.js';
import type { Workflows } from '../../client/runs/workflows.js';
import { subjectOf } from './access.js';
import type { Subject } from './access.js';
import type { Delivery } from './kind.js';
import { refusedBy } from './review.js';
import type { ReviewedObject, ReviewRequest, ReviewResponse } from './review.js';

/** A request as it was recorded. */
export interface RequestRecord {
  id: string;
  verb: string;
  /** The annotation's value, as it was written. */
  text: string;
  user: string;
  groups: string[];
  /** When admission has seen it. */
  at: string;
}

/** What may be asked for at objects of a kind. */
export interface RequestRules {
  /** Annotations begin with it and a slash. */
  group: string;
  verbs: readonly string[];
}

/** A person's words about a request, to be judged before it is recorded. */
export interface AskedFor {
  verb: string;
  text: string;
}

/** Newest requests that an object keeps. */
const MAX_RECORDS = 50;
/** Longest value of a request. */
const MAX_TEXT = 2000;
/** A person may be in hundreds of groups, and an object keeps fifty records. */
const MAX_GROUPS = 40;

/** Annotation of a verb. */
export const requestAnnotation = ({ group }: Pick<RequestRules, 'group'>, verb: string): string =>
  `${group}/${verb}`;
/** Annotation that the records stand in. */
export const recordsAnnotation = ({ group }: Pick<RequestRules, 'group'>): string => `${group}/requests`;

/** What a review makes of the annotations about requests; undefined values are removed. */
export type RequestStamps =
  | { kind: 'stamps'; stamps: Record<string, string | undefined> }
  | { kind: 'refused'; response: ReviewResponse };

/**
 * Turns new requests into records.
 *
 * @param options.check why a request cannot be meant, or may not be made; asked for each new one
 */
export async function stampRequests(
  request: ReviewRequest,
  object: ReviewedObject,
  options: {
    rules: RequestRules;
    sealer: Pick<Sealer, 'seal'>;
    check: (asked: AskedFor, subject: Subject) => Promise<Refusal | undefined>;
    now?: () => Date;
  },
): Promise<RequestStamps> {
  const { rules, sealer, check, now = () => new Date() } = options;
  const records = recordsAnnotation(rules);
  const { annotations = {} } = object.metadata;
  const before = request.oldObject?.metadata.annotations ?? {};
  const asked = askedFor(rules, annotations, before);
  if (asked.length === 0) return { kind: 'stamps', stamps: { [records]: before[records] } };
  const { uid } = request.oldObject?.metadata ?? {};
  if (uid === undefined) {
    return refuse({
      reason: 'RequestRefused',
      message: `${requestAnnotation(rules, asked[0]?.verb ?? '')} asks for something at an object that is there: create it first, then annotate it`,
    });
  }
  const subject = subjectOf(request);
  const stamps: Record<string, string | undefined> = {};
  const list = readList(before[records]);
  for (const { verb, text } of asked) {
    const refusal =
      text.length > MAX_TEXT
        ? {
            reason: 'RequestRefused',
            message: `${requestAnnotation(rules, verb)} has ${text.length} characters; allowed are ${MAX_TEXT}`,
          }
        : await check({ verb, text }, subject);
    if (refusal !== undefined) return refuse(refusal);
    const record: RequestRecord = {
      id: randomUUID(),
      verb,
      text,
      user: request.user,
      groups: (request.groups ?? []).slice(0, MAX_GROUPS),
      at: now().toISOString(),
    };
    list.push({ ...record, seal: sealer.seal('request', sealed(uid, record)) });
    stamps[requestAnnotation(rules, verb)] = undefined;
  }
  return { kind: 'stamps', stamps: { ...stamps, [records]: JSON.stringify(list.slice(-MAX_RECORDS)) } };
}

const refuse = (refusal: Refusal): RequestStamps => ({ kind: 'refused', response: refusedBy(refusal) });

function askedFor(
  rules: RequestRules,
  annotations: Readonly<Record<string, string>>,
  before: Readonly<Record<string, string>>,
): AskedFor[] {
  return rules.verbs.flatMap((verb) => {
    const key = requestAnnotation(rules, verb);
    const text = annotations[key];
    // What stood there before was written while nobody looked, maybe by somebody else.
    return text === undefined || text === before[key] ? [] : [{ verb, text }];
  });
}

/**
 * The records of an object with one that the bridge makes itself; undefined where it is there already.
 *
 * @param asked.id the same id is the same request
 */
export function withRequest(
  { uid, annotations = {} }: { uid?: string; annotations?: Record<string, string> },
  asked: Pick<RequestRecord, 'id' | 'verb' | 'text' | 'user' | 'at'>,
  { rules, sealer }: { rules: RequestRules; sealer: Pick<Sealer, 'seal'> },
): Record<string, string> | undefined {
  const records = recordsAnnotation(rules);
  const list = readList(annotations[records]);
  if (list.some(({ id }) => id === asked.id)) return undefined;
  const record: RequestRecord = { ...asked, groups: [] };
  list.push({ ...record, seal: sealer.seal('request', sealed(uid ?? '', record)) });
  return { ...annotations, [records]: JSON.stringify(list.slice(-MAX_RECORDS)) };
}

interface SealedRecord extends RequestRecord {
  seal?: unknown;
}

function readList(text: string | undefined): SealedRecord[] {
  const list = parseJson(text ?? '');
  return (Array.isArray(list) ? (list as unknown[]) : []).filter(isRecord);
}

const isRecord = (value: unknown): value is SealedRecord =>
  isObject(value) &&
  ['id', 'verb', 'text', 'user', 'at'].every((field) => typeof value[field] === 'string') &&
  Array.isArray(value.groups);

const sealed = (uid: string, { id, verb, text, user, groups, at }: RequestRecord): object => ({
  uid,
  request: { id, verb, text, user, groups, at },
});

/** Requests of an object, and what of it nobody vouches for. */
export interface FoundRequests {
  /** Oldest first. */
  requests: RequestRecord[];
  /** Annotations that ask for something and were never admitted. */
  unverified: AskedFor[];
}

/** Name of whoever asked for what nobody has verified. */
export const UNVERIFIED_USER = '(not verified)';

/**
 * Reads the requests of an object.
 *
 * @param options.allowUnverified lets an annotation count that no admission has seen
 */
export async function readRequests(
  { uid, annotations = {} }: { uid?: string; annotations?: Record<string, string> },
  options: { rules: RequestRules; sealer: Pick<Sealer, 'verify'>; allowUnverified: boolean },
): Promise<FoundRequests> {
  const { rules, sealer, allowUnverified } = options;
  const requests: RequestRecord[] = [];
  for (const { seal, ...record } of readList(annotations[recordsAnnotation(rules)])) {
    const checked = await sealer.verify('request', sealed(uid ?? '', record), seal);
    if (checked.kind === 'sealed') requests.push(record);
  }
  const unverified = askedFor(rules, annotations, {});
  if (!allowUnverified) return { requests, unverified };
  const taken = takenFrom({ uid, annotations }, rules).map((one) => ({ ...one, groups: [], at: '' }));
  return { requests: [...requests, ...taken], unverified: [] };
}

/** Ids of requests that stand at an object, without asking whether they are sealed: enough to tell its workflow of them. */
export function requestIds(
  { uid, annotations = {} }: { uid?: string; annotations?: Record<string, string> },
  options: { rules: RequestRules; allowUnverified: boolean },
): { id: string; verb: string; user: string }[] {
  const { rules, allowUnverified } = options;
  const recorded = readList(annotations[recordsAnnotation(rules)]);
  return [...recorded, ...(allowUnverified ? takenFrom({ uid, annotations }, rules) : [])];
}

/**
 * What annotations ask for that no admission has seen. The same annotation is the same request until it is recorded; the same
 * words after that are another one.
 */
function takenFrom(
  { uid, annotations }: { uid: string | undefined; annotations: Record<string, string> },
  rules: RequestRules,
): Pick<RequestRecord, 'id' | 'verb' | 'text' | 'user'>[] {
  const kept = readList(annotations[recordsAnnotation(rules)]);
  return askedFor(rules, annotations, {}).map(({ verb, text }) => {
    const before = kept.filter(
      (one) => one.user === UNVERIFIED_USER && one.verb === verb && one.text === text,
    ).length;
    const words = [uid, verb, text, ...(before === 0 ? [] : [String(before)])].join('\n');
    const id = createHash('sha256').update(words).digest('hex').slice(0, 32);
    return { id, verb, text, user: UNVERIFIED_USER };
  });
}

/**
 * Annotations of an object with a request recorded that no admission has seen, and taken off, as admission would: so that
 * somebody else can ask for the same. Undefined where that was done before.
 */
export function withUnverified(
  object: { uid?: string; annotations?: Record<string, string> },
  asked: Pick<RequestRecord, 'id' | 'verb' | 'text' | 'user' | 'at'>,
  options: { rules: RequestRules; sealer: Pick<Sealer, 'seal'> },
): Record<string, string> | undefined {
  const annotations = withRequest(object, asked, options);
  if (annotations === undefined) return undefined;
  const key = requestAnnotation(options.rules, asked.verb);
  return Object.fromEntries(
    Object.entries(annotations).filter(([name, text]) => name !== key || text !== asked.text),
  );
}

/** One Update for each request, under its id, until the workflow has taken it up: its history has it then. */
export const requestDeliveries = (
  workflows: Pick<Workflows, 'update'>,
  update: string,
  requests: readonly { id: string; verb: string; user: string }[],
): Delivery[] =>
  requests.map(({ id, verb, user }) => ({
    id,
    about: { request: verb, user },
    send: async (workflowId) => {
      const sent = await workflows.update(workflowId, { id, name: update, argument: { id } });
      return sent.kind === 'notRunning' ? 'notRunning' : 'accepted';
    },
  }));
