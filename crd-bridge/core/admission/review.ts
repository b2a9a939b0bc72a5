/** Parses AdmissionReviews from untrusted JSON and builds their responses. */
import { GROUP } from '../../../api/core/group.js';
import { isObject } from '../../../api/core/json.js';
import { describeProblems, errorsOf, warningsOf } from '../../../api/core/problem.js';
import type { Problem } from '../../../api/core/problem.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { truncateWithEllipsis } from '../../../api/core/text.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';

/** An object under review. Only the shape of its metadata has been validated. */
export interface ReviewedObject {
  metadata: {
    name: string;
    namespace?: string;
    uid?: string;
    generation?: number;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    generateName?: string;
    finalizers?: string[];
    deletionTimestamp?: string;
  };
  [field: string]: unknown;
}

/** An admission request. */
export interface ReviewRequest {
  uid: string;
  kind: string;
  operation: string;
  user: string;
  groups?: string[];
  userUid?: string;
  /** Extra user information from the API server's authenticators, which authorizers may use. */
  userExtra?: Record<string, string[]>;
  namespace: string;
  /** The client's own claim, so it may decide only about warnings. */
  fieldManager?: string;
  isDryRun?: true;
  /** A deletion that has the garbage collector delete the object's children first. */
  isForeground?: true;
  object?: ReviewedObject;
  oldObject?: ReviewedObject;
}

/** An entry of `details.causes` in the Status of a rejection. */
export interface StatusCause {
  field: string;
  reason: string;
  message: string;
}

export type ReviewResponse =
  | { allowed: true; warnings: Warning[]; patch?: JsonPatch }
  | {
      allowed: false;
      code: number;
      reason: string;
      message: string;
      causes: StatusCause[];
      warnings: Warning[];
    };

/** Reviews a request to a path of the webhook server. Returns undefined for an unknown path. */
export type AdmissionRules = (
  path: string,
  request: ReviewRequest,
) => Promise<ReviewResponse> | ReviewResponse | undefined;

export type JsonPatch = (
  | { op: 'add' | 'replace'; path: string; value: unknown }
  | { op: 'remove'; path: string }
)[];

const MAX_PROBLEMS = 20;
const MAX_MESSAGE = 4000;
const MAX_CAUSE = 1000;
/** The API server may truncate longer warnings, and may truncate all warnings if there are many. */
const MAX_WARNING = 250;
const MAX_WARNINGS = 15;

/**
 * Parses an AdmissionReview.
 *
 * @returns the request, or an error message
 */
export function parseAdmissionReview(value: unknown): ReviewRequest | string {
  if (!isObject(value) || !isObject(value.request)) return 'not an AdmissionReview: it has no request';
  const { uid, kind, operation, userInfo, namespace, object, oldObject, options, dryRun } = value.request;
  if (typeof uid !== 'string') return 'request.uid is not a string';
  if (!isObject(kind) || typeof kind.kind !== 'string') return 'request.kind.kind is not a string';
  if (typeof operation !== 'string') return 'request.operation is not a string';
  const user = isObject(userInfo) && typeof userInfo.username === 'string' ? userInfo.username : '';
  const groups =
    isObject(userInfo) && Array.isArray(userInfo.groups)
      ? userInfo.groups.filter((group): group is string => typeof group === 'string')
      : [];
  const userUid = isObject(userInfo) && typeof userInfo.uid === 'string' ? userInfo.uid : undefined;
  const userExtra = isObject(userInfo) ? readExtra(userInfo.extra) : undefined;
  const readObjects = { object: readObject(object), oldObject: readObject(oldObject) };
  for (const [field, result] of Object.entries(readObjects)) {
    if (typeof result === 'string') return `request.${field} ${result}`;
  }
  return {
    uid,
    kind: kind.kind,
    operation,
    user,
    groups,
    ...(userUid !== undefined && { userUid }),
    ...(userExtra !== undefined && { userExtra }),
    namespace: typeof namespace === 'string' ? namespace : '',
    ...(isObject(options) &&
      typeof options.fieldManager === 'string' && { fieldManager: options.fieldManager }),
    ...(isObject(options) && options.propagationPolicy === 'Foreground' && { isForeground: true as const }),
    ...(dryRun === true && { isDryRun: true as const }),
    ...(typeof readObjects.object === 'object' && { object: readObjects.object }),
    ...(typeof readObjects.oldObject === 'object' && { oldObject: readObjects.oldObject }),
  };
}

function readExtra(value: unknown): Record<string, string[]> | undefined {
  if (!isObject(value)) return undefined;
  const entries = Object.entries(value).flatMap(([key, texts]): [string, string[]][] =>
    Array.isArray(texts) ? [[key, texts.filter((text): text is string => typeof text === 'string')]] : [],
  );
  return Object.fromEntries(entries);
}

function readObject(value: unknown): ReviewedObject | string | undefined {
  if (value === undefined || value === null) return undefined;
  if (!isObject(value)) return 'is not an object';
  const { metadata = {} } = value;
  if (!isObject(metadata)) return 'has metadata that is not an object';
  for (const field of ['name', 'generateName', 'namespace', 'uid', 'deletionTimestamp'] as const) {
    if (!['string', 'undefined'].includes(typeof metadata[field]))
      return `has a metadata.${field} that is not a string`;
  }
  for (const field of ['labels', 'annotations'] as const) {
    if (metadata[field] !== undefined && !isStringMap(metadata[field]))
      return `has metadata.${field} that is not a map of strings`;
  }
  const { finalizers } = metadata;
  if (
    finalizers !== undefined &&
    !(Array.isArray(finalizers) && finalizers.every((one) => typeof one === 'string'))
  )
    return 'has metadata.finalizers that is not a list of strings';
  return { ...value, metadata: { name: '', ...metadata } };
}

const isStringMap = (value: unknown): boolean =>
  isObject(value) && Object.values(value).every((text) => typeof text === 'string');

/** Rejects an object that has errors. Other problems become warnings. */
export function responseForProblems(problems: readonly Problem[]): ReviewResponse {
  const errors = errorsOf(problems);
  const warnings = warningsOf(problems);
  if (errors.length === 0) return { allowed: true, warnings };
  const shown = errors.slice(0, MAX_PROBLEMS);
  const more = errors.length > shown.length ? `; and ${errors.length - shown.length} more` : '';
  return {
    allowed: false,
    code: 422,
    reason: 'Invalid',
    message: `${truncateWithEllipsis(describeProblems(shown), MAX_MESSAGE)}${more}`,
    causes: shown.map(({ path, reason, message }) => ({
      field: path,
      reason,
      message: truncateWithEllipsis(message, MAX_CAUSE),
    })),
    warnings,
  };
}

/** Rejects a request that the state of other objects does not allow. */
export function forbiddenResponse(refusal: Refusal, warnings: Warning[] = []): ReviewResponse {
  return {
    allowed: false,
    code: 403,
    reason: 'Forbidden',
    message: truncateWithEllipsis(refusal.message, MAX_MESSAGE),
    causes: [
      { field: '', reason: refusal.reason, message: truncateWithEllipsis(refusal.message, MAX_CAUSE) },
    ],
    warnings,
  };
}

const TOO_MANY_REQUESTS = 429;

/** Turns a rejection into one that kubectl, Helm and controllers retry by themselves, up to ten times. */
export const withRetry = (response: ReviewResponse): ReviewResponse =>
  response.allowed ? response : { ...response, code: TOO_MANY_REQUESTS, reason: 'TooManyRequests' };

export const allowedResponse = (warnings: Warning[] = []): ReviewResponse => ({ allowed: true, warnings });

/** Builds the patch that sets these annotations. An undefined value removes an annotation. */
export function annotationPatch(
  { metadata: { annotations } }: ReviewedObject,
  wanted: Record<string, string | undefined>,
): JsonPatch {
  const patch: JsonPatch = [];
  for (const [key, value] of Object.entries(wanted)) {
    if (annotations?.[key] === value) continue;
    const path = `/metadata/annotations/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
    patch.push(value === undefined ? { op: 'remove', path } : { op: 'add', path, value });
  }
  if (annotations === undefined && patch.length > 0)
    patch.unshift({ op: 'add', path: '/metadata/annotations', value: {} });
  return patch;
}

/** Builds the AdmissionReview to send back. */
export function buildAdmissionReview(
  { uid, kind, object, oldObject }: ReviewRequest,
  response: ReviewResponse,
): object {
  const { warnings } = response;
  const shown = warnings
    .slice(0, MAX_WARNINGS)
    .map((text) => truncateWithEllipsis(oneLine(text), MAX_WARNING));
  if (warnings.length > shown.length) shown.push(`and ${warnings.length - shown.length} more warnings`);
  return {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    response: {
      uid,
      allowed: response.allowed,
      ...(shown.length > 0 && { warnings: shown }),
      ...(response.allowed
        ? response.patch !== undefined &&
          response.patch.length > 0 && {
            patchType: 'JSONPatch',
            patch: Buffer.from(JSON.stringify(response.patch)).toString('base64'),
          }
        : {
            status: {
              code: response.code,
              reason: response.reason,
              message: response.message,
              // kubectl and other clients list the causes under the object's name.
              details: {
                group: GROUP,
                kind,
                name: (object ?? oldObject)?.metadata.name,
                causes: response.causes,
                ...(response.code === TOO_MANY_REQUESTS && { retryAfterSeconds: 1 }),
              },
            },
          }),
    },
  };
}

// oxlint-disable-next-line no-control-regex -- warnings are sent as HTTP headers, which allow no control characters
const oneLine = (text: string): string => text.replaceAll(/[\u0000-\u001f\u007f]+/g, ' ');

/** How an unauthorized request is handled: rejected, admitted with a warning, or not checked. */
export type AuthorizationMode = 'Enforce' | 'Warn' | 'Off';

/** Applies a rejection to a response according to the authorization mode. */
export function applyAuthorization(
  mode: AuthorizationMode,
  refusal: Refusal | undefined,
  response: ReviewResponse,
): ReviewResponse {
  if (refusal === undefined || mode === 'Off' || !response.allowed) return response;
  if (mode === 'Enforce') return forbiddenResponse(refusal, response.warnings);
  return {
    ...response,
    warnings: [
      asWarning('NotAuthorized', `would be refused with --authorization=Enforce: ${refusal.message}`),
      ...response.warnings,
    ],
  };
}
