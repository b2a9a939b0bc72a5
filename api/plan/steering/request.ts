/** The requests with which users steer a running execution (O1). Workflow code may import this file. */
import { GROUP } from '../../core/group.js';
import { isObject, parseJson } from '../../core/json.js';
import type { Refusal } from '../../core/refusal.js';
import { cutText } from '../../core/text.js';
import type { Intervention, ParamOverride, Scalar } from '../types.js';

export const STEER_VERBS = ['pause', 'resume', 'retry', 'skip', 'abort', 'clean-up'] as const;
export type SteerVerb = (typeof STEER_VERBS)[number];

export const isSteerVerb = (verb: string): verb is SteerVerb => STEER_VERBS.some((one) => one === verb);

/** The annotation with which a user makes a request. */
export const steerAnnotation = (verb: SteerVerb): string => `${GROUP}/${verb}`;
/** The annotation in which admission records the requests. */
export const REQUESTS_ANNOTATION = `${GROUP}/requests`;

/** The verb and the ID of a forced cancel in the audit trail. */
export const FORCED_CANCEL = 'force-cancel';

export const MAX_REASON_LENGTH = 500;
const MAX_REPEATS = 20;

/** The value of a request's annotation (O1.2). */
export interface SteerArguments {
  reason?: string;
  /** The position of a workflow, such as `1/0`, or of an action, such as `1/0/2`. */
  at?: string;
  /** The round of the failure that the user saw. A request for another round is refused. */
  round?: number;
  params?: Record<string, Scalar>;
  /** A retry changes parameters although a failed action may have had an effect. A skip gives up a running action. */
  force?: boolean;
  /** A retry continues the executions of nested plans instead of starting new ones. */
  continue?: boolean;
  /** A retry also runs these actions of its workflow again, which have succeeded. By name. */
  repeat?: string[];
}

/** A request as the bridge sends it to the run. */
export interface SteerRequest extends SteerArguments {
  id: string;
  verb: SteerVerb;
  user: string;
  verified: boolean;
  time: string;
  /** `params` with their declared types, sealed for the workflow at `at`. */
  override?: ParamOverride;
  /** Set if the bridge has already found that the request cannot be applied. The run records it. */
  refusal?: Refusal;
  /** The bridge's seal over the other fields. */
  seal?: string;
}

/** Parses a position of a workflow or an action. */
export function parsePosition(at = ''): { stage: number; workflow: number; action?: number } | undefined {
  const match = /^(\d{1,4})\/(\d{1,4})(?:\/(\d{1,4}))?$/.exec(at);
  if (match === null) return undefined;
  const [, stage, workflow, action] = match;
  return {
    stage: Number(stage),
    workflow: Number(workflow),
    ...(action !== undefined && { action: Number(action) }),
  };
}

const isScalar = (value: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof value);

type Field = keyof SteerArguments;

const FIELDS: Record<Field, { expected: string; accepts: (value: unknown) => boolean }> = {
  reason: {
    expected: `a text of at most ${MAX_REASON_LENGTH} characters`,
    accepts: (value) => typeof value === 'string' && value.length <= MAX_REASON_LENGTH,
  },
  at: {
    expected: 'the position of a workflow or an action, such as "1/0" or "1/0/2"',
    accepts: (value) => typeof value === 'string' && parsePosition(value) !== undefined,
  },
  round: {
    expected: 'a whole number from 0',
    accepts: (value) => Number.isSafeInteger(value) && Number(value) >= 0,
  },
  params: {
    expected: 'a map from at least one name to a string, a number or a boolean',
    accepts: (value) =>
      isObject(value) && Object.keys(value).length > 0 && Object.values(value).every(isScalar),
  },
  repeat: {
    expected: `a list of 1 to ${MAX_REPEATS} action names`,
    accepts: (value) =>
      Array.isArray(value) &&
      value.length > 0 &&
      value.length <= MAX_REPEATS &&
      value.every((name) => typeof name === 'string'),
  },
  continue: { expected: 'true or false', accepts: (value) => typeof value === 'boolean' },
  force: { expected: 'true or false', accepts: (value) => typeof value === 'boolean' },
};

const FIELDS_BY_VERB: Record<SteerVerb, readonly Field[]> = {
  pause: ['reason'],
  resume: ['reason'],
  'clean-up': ['reason'],
  retry: ['reason', 'at', 'round', 'params', 'force', 'continue', 'repeat'],
  skip: ['reason', 'at', 'round', 'force'],
  abort: ['reason', 'at', 'round'],
};

/** Whether a request changes what the plan's author wrote. It then needs a reason and the RBAC verb `override`. */
export const isOverride = (verb: SteerVerb, { params }: SteerArguments): boolean =>
  verb === 'skip' || params !== undefined;

/** Parses the value of a request's annotation: a JSON object, or otherwise the reason. */
export function parseSteerArguments(
  verb: SteerVerb,
  text: string,
): { ok: true; args: SteerArguments } | { ok: false; refusal: Refusal } {
  const trimmed = text.trim();
  const value = trimmed.startsWith('{') ? parseJson(trimmed) : { reason: trimmed };
  const problem = isObject(value)
    ? (findInvalidField(verb, value) ?? findMissingField(verb, value))
    : `the value ${quote(text)} begins with "{" but is not a JSON object`;
  if (problem !== undefined) {
    const message = `annotation ${steerAnnotation(verb)}: ${problem}`;
    return { ok: false, refusal: { reason: 'InvalidRequest', message } };
  }
  const { reason, ...args } = value as SteerArguments;
  return { ok: true, args: { ...args, ...(hasText(reason) && { reason }) } };
}

const hasText = (text: string | undefined): text is string => (text ?? '').trim() !== '';
const quote = (value: unknown): string => cutText(JSON.stringify(value), 80, '…');

function findInvalidField(verb: SteerVerb, value: Record<string, unknown>): string | undefined {
  const allowed = FIELDS_BY_VERB[verb];
  for (const [name, given] of Object.entries(value)) {
    const field = allowed.find((one) => one === name);
    if (field === undefined)
      return `${verb} has no field ${quote(name)}; its fields are ${allowed.join(', ')}`;
    if (!FIELDS[field].accepts(given))
      return `${field} is ${quote(given)}; must be ${FIELDS[field].expected}`;
  }
  return value.continue === true && value.params !== undefined
    ? 'continue keeps the parameters of a nested execution, so it cannot be combined with params'
    : undefined;
}

function findMissingField(verb: SteerVerb, args: SteerArguments): string | undefined {
  const example = '{"at": "1/0/2", "reason": "…"}';
  if (FIELDS_BY_VERB[verb].includes('at') && args.at === undefined)
    return `at is missing; ${verb} needs the position of a workflow or an action, as in ${example}`;
  if (!isOverride(verb, args) || hasText(args.reason)) return undefined;
  return `reason is missing; ${verb === 'skip' ? 'a skip' : 'changing a parameter'} needs a reason for the audit trail, as in ${example}`;
}

/** The messages of requests that are applied but change nothing. Audit trails store them, so they must not be reworded. */
export const UNCHANGED_MESSAGES = {
  pause: 'the run was already paused',
  resume: 'the run was not paused',
} as const;

/** What a run did with a request. */
export type SteerResult = { result: 'Applied'; message: string; waitingSince?: string } | Refusal;

/** Builds the entry of the audit trail for a request. */
export function buildIntervention(
  request: Pick<
    SteerRequest,
    'id' | 'verb' | 'user' | 'verified' | 'time' | 'at' | 'reason' | 'params' | 'repeat'
  >,
  outcome: SteerResult,
): Intervention {
  const { id, verb, user, verified, time, at, reason, params, repeat } = request;
  return {
    id,
    verb,
    user,
    verified,
    time,
    ...(at !== undefined && { at }),
    ...(reason !== undefined && { reason }),
    ...(params !== undefined && { params }),
    ...(repeat !== undefined && { repeat }),
    ...('result' in outcome
      ? outcome
      : { result: 'Refused', refusal: outcome.reason, message: outcome.message }),
  };
}

/** The refusal of a request whose position is not in the state that it applies to. */
export const stateChanged = (message: string): Refusal => ({ reason: 'StateChanged', message });
