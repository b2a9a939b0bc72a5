/**
 * Users make manual requests with an annotation `<group>/<verb>: <arguments>`. Admission checks the permission, removes
 * the annotation, and records the request with its user and time in `<group>/requests`, which users cannot write. Each
 * record is sealed for its object, so a record that bypassed admission is ignored.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { Refusal } from '../../../api/core/refusal.js';
import {
  parseRequestRecords,
  UNVERIFIED_USER,
  type RequestRecord,
} from '../../../api/core/request-records.js';
import type { Sealer } from '../../../api/core/seal.js';
import type { Workflows } from '../../../temporal/workflows.js';
import { subjectOf } from './access.js';
import type { Subject } from './access.js';
import type { Delivery } from '../kind.js';
import { forbiddenResponse } from './review.js';
import type { ReviewedObject, ReviewRequest, ReviewResponse } from './review.js';

export { UNVERIFIED_USER, type RequestRecord };

/** The requests that a kind supports. */
export interface RequestRules {
  /** The annotation prefix, without the slash. */
  group: string;
  verbs: readonly string[];
}

/** A user's request before it is validated and recorded. */
export interface RequestedAction {
  verb: string;
  text: string;
}

/** An object keeps only this many of its latest requests. */
const MAX_RECORDS = 50;
/** Maximum length of a request's value. */
const MAX_TEXT = 2000;
/** A user can be in hundreds of groups, and an object keeps fifty records. */
const MAX_GROUPS = 40;

export const requestAnnotation = ({ group }: Pick<RequestRules, 'group'>, verb: string): string =>
  `${group}/${verb}`;
/** The annotation that holds the records. */
export const recordsAnnotation = ({ group }: Pick<RequestRules, 'group'>): string => `${group}/requests`;

/** The annotation changes that admission makes for requests. An undefined value removes the annotation. */
export type RequestStamps =
  | { kind: 'stamps'; stamps: Record<string, string | undefined> }
  | { kind: 'refused'; response: ReviewResponse };

/**
 * Turns new requests into records.
 *
 * @param options.check called for each new request; returns a refusal if the request is invalid or not permitted
 */
export async function stampRequests(
  request: ReviewRequest,
  object: ReviewedObject,
  options: {
    rules: RequestRules;
    sealer: Pick<Sealer, 'seal'>;
    check: (requested: RequestedAction, subject: Subject) => Promise<Refusal | undefined>;
    now?: () => Date;
  },
): Promise<RequestStamps> {
  const { rules, sealer, check, now = () => new Date() } = options;
  const records = recordsAnnotation(rules);
  const { annotations = {} } = object.metadata;
  const before = request.oldObject?.metadata.annotations ?? {};
  const requested = findNewRequests(rules, annotations, before);
  if (requested.length === 0) return { kind: 'stamps', stamps: { [records]: before[records] } };
  const { uid } = request.oldObject?.metadata ?? {};
  if (uid === undefined) {
    return refuse({
      reason: 'RequestRefused',
      message: `${requestAnnotation(rules, requested[0]?.verb ?? '')} can only be set on an existing object: create the object first, then annotate it`,
    });
  }
  const subject = subjectOf(request);
  const stamps: Record<string, string | undefined> = {};
  const list = parseRequestRecords(before[records]);
  for (const { verb, text } of requested) {
    const refusal =
      text.length > MAX_TEXT
        ? {
            reason: 'RequestRefused',
            message: `${requestAnnotation(rules, verb)} has ${text.length} characters; the maximum is ${MAX_TEXT}`,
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

const refuse = (refusal: Refusal): RequestStamps => ({
  kind: 'refused',
  response: forbiddenResponse(refusal),
});

function findNewRequests(
  rules: RequestRules,
  annotations: Readonly<Record<string, string>>,
  before: Readonly<Record<string, string>>,
): RequestedAction[] {
  return rules.verbs.flatMap((verb) => {
    const key = requestAnnotation(rules, verb);
    const text = annotations[key];
    // An unchanged annotation was written without admission, possibly by a different user.
    return text === undefined || text === before[key] ? [] : [{ verb, text }];
  });
}

/**
 * Returns an object's annotations with a request from the bridge itself added. Undefined if it is already recorded.
 *
 * @param asked.id identifies the request
 */
export function withRequest(
  { uid, annotations = {} }: { uid?: string; annotations?: Record<string, string> },
  requested: Pick<RequestRecord, 'id' | 'verb' | 'text' | 'user' | 'at'>,
  { rules, sealer }: { rules: RequestRules; sealer: Pick<Sealer, 'seal'> },
): Record<string, string> | undefined {
  const records = recordsAnnotation(rules);
  const list = parseRequestRecords(annotations[records]);
  if (list.some(({ id }) => id === requested.id)) return undefined;
  const record: RequestRecord = { ...requested, groups: [] };
  list.push({ ...record, seal: sealer.seal('request', sealed(uid ?? '', record)) });
  return { ...annotations, [records]: JSON.stringify(list.slice(-MAX_RECORDS)) };
}

const sealed = (uid: string, { id, verb, text, user, groups, at }: RequestRecord): object => ({
  uid,
  request: { id, verb, text, user, groups, at },
});

/** An object's verified and unverified requests. */
export interface FoundRequests {
  /** Oldest first. */
  requests: RequestRecord[];
  /** Request annotations that never went through admission. */
  unverified: RequestedAction[];
}

/**
 * Reads the requests of an object.
 *
 * @param options.allowUnverified also accepts annotations that did not go through admission
 */
export async function readRequests(
  { uid, annotations = {} }: { uid?: string; annotations?: Record<string, string> },
  options: { rules: RequestRules; sealer: Pick<Sealer, 'verify'>; allowUnverified: boolean },
): Promise<FoundRequests> {
  const { rules, sealer, allowUnverified } = options;
  const requests: RequestRecord[] = [];
  for (const { seal, ...record } of parseRequestRecords(annotations[recordsAnnotation(rules)])) {
    const checked = await sealer.verify('request', sealed(uid ?? '', record), seal);
    if (checked.kind === 'sealed') requests.push(record);
  }
  const unverified = findNewRequests(rules, annotations, {});
  if (!allowUnverified) return { requests, unverified };
  const derived = deriveUnverifiedRequests({ uid, annotations }, rules).map((one) => ({
    ...one,
    groups: [],
    at: '',
  }));
  return { requests: [...requests, ...derived], unverified: [] };
}

/** Lists an object's requests without verifying their seals, which is enough to notify its workflow. */
export function requestIds(
  { uid, annotations = {} }: { uid?: string; annotations?: Record<string, string> },
  options: { rules: RequestRules; allowUnverified: boolean },
): { id: string; verb: string; user: string }[] {
  const { rules, allowUnverified } = options;
  const recorded = parseRequestRecords(annotations[recordsAnnotation(rules)]);
  return [...recorded, ...(allowUnverified ? deriveUnverifiedRequests({ uid, annotations }, rules) : [])];
}

/**
 * Derives requests from annotations that did not go through admission. An annotation keeps the same request ID until it
 * is recorded. After that, the same text is a new request.
 */
function deriveUnverifiedRequests(
  { uid, annotations }: { uid: string | undefined; annotations: Record<string, string> },
  rules: RequestRules,
): Pick<RequestRecord, 'id' | 'verb' | 'text' | 'user'>[] {
  const kept = parseRequestRecords(annotations[recordsAnnotation(rules)]);
  return findNewRequests(rules, annotations, {}).map(({ verb, text }) => {
    const before = kept.filter(
      (one) => one.user === UNVERIFIED_USER && one.verb === verb && one.text === text,
    ).length;
    const hashInput = [uid, verb, text, ...(before === 0 ? [] : [String(before)])].join('\n');
    const id = createHash('sha256').update(hashInput).digest('hex').slice(0, 32);
    return { id, verb, text, user: UNVERIFIED_USER };
  });
}

/**
 * Records an unverified request and removes its annotation, as admission would, so that the same request can be made
 * again. Returns the new annotations, or undefined if the request is already recorded.
 */
export function withUnverifiedRequest(
  object: { uid?: string; annotations?: Record<string, string> },
  requested: Pick<RequestRecord, 'id' | 'verb' | 'text' | 'user' | 'at'>,
  options: { rules: RequestRules; sealer: Pick<Sealer, 'seal'> },
): Record<string, string> | undefined {
  const annotations = withRequest(object, requested, options);
  if (annotations === undefined) return undefined;
  const key = requestAnnotation(options.rules, requested.verb);
  return Object.fromEntries(
    Object.entries(annotations).filter(([name, text]) => name !== key || text !== requested.text),
  );
}

/** Sends one Update per request, with the request's ID, until the workflow accepts it into its history. */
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
