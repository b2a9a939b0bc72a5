import { QUOTE_STRING_HINT } from '../../api/core/documents/yaml-hints.js';
import { isRetryable } from '../../kube/error.js';
import type { KubeError } from '../../kube/error.js';
import type { PermanentFailure, RetryableFailure } from './attempt-failure.js';

/** A failed Kubernetes API call as an attempt result, either retryable or permanent (S3.6). */
export type KubeFailure = PermanentFailure | RetryableFailure;

/**
 * Converts a Kubernetes API error into an attempt result. No response, 401 (credentials get refreshed), conflicts, rate
 * limiting and server errors are retryable. They all keep the round, because an earlier call in the same attempt may
 * have taken effect. All other errors are permanent.
 */
export function fromKubeError(
  error: KubeError,
  context: { identity: string; effect: 'Done' | 'None' | 'Unknown' },
): KubeFailure {
  const { effect } = context;
  if (isSchemaFault(error)) {
    return { kind: 'failed', reason: 'Invalid', message: explainSchemaFault(error), effect };
  }
  if (isRetryable(error) || error.code === 401 || error.reason === 'UnknownPath') {
    return {
      kind: 'retry',
      reason: error.reason,
      message: error.message,
      round: 'Unclear',
      effect,
      ...(error.retryAfterMs !== undefined && { afterMs: error.retryAfterMs }),
    };
  }
  return {
    kind: 'failed',
    reason: error.code === 403 ? 'Forbidden' : error.reason,
    message: explain(error, context.identity),
    effect,
  };
}

const CREATED_WITH_VERSION = /resourceVersion should not be set on objects to be created/;

/**
 * API server messages for an object that does not match its schema. They come with a 400, a 422, or a 500 without a
 * reason. Two of the patterns match text that `kube/echo.ts` substitutes for the server's.
 */
const SCHEMA_FAULTS = [
  /strict decoding error/,
  /cannot be handled as a/,
  /the patch does not match the schema/,
  /failed to create typed patch object/,
  /a list item has no/,
  CREATED_WITH_VERSION,
];

/**
 * Whether the API server rejected an object for not matching its schema (an unknown field or a wrong type). Retrying
 * the same object cannot succeed, whatever the status code.
 */
export const isSchemaFault = ({ code, message }: KubeError): boolean =>
  code === UNSUPPORTED ||
  ([400, 422, 500].includes(code) && SCHEMA_FAULTS.some((pattern) => pattern.test(message)));

/** Returned for a strategic merge patch on a kind that does not support it. */
const UNSUPPORTED = 415;

function explainSchemaFault({ code, message }: KubeError): string {
  if (code === UNSUPPORTED) {
    return `${message}; custom resources do not support strategic merge patch: use patchType: merge, or operation Apply`;
  }
  if (CREATED_WITH_VERSION.test(message))
    return `${message}; remove metadata.resourceVersion from the manifest`;
  if (/unknown field|field not declared in schema/.test(message)) {
    return `${message}; correct the spelling, or remove the field`;
  }
  return /of type string|expected string/.test(message) ? `${message}; ${QUOTE_STRING_HINT}` : message;
}

/** How messages refer to the identity used on another cluster. */
export const KUBECONFIG_USER = 'the user of the kubeconfig';

/** Admission also answers with 403, and no permission gets past it. Only the message shows the difference. */
const ADMISSION_REFUSALS: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [/exceeded quota: /, '; raise that ResourceQuota, or delete objects that count against it'],
  [/failed quota: |status unknown for quota: |because it is being terminated/, ''],
  [/admission webhook ".*" denied|ValidatingAdmissionPolicy '|violates PodSecurity /, ''],
];

export const isAdmissionRefusal = (message: string): boolean =>
  ADMISSION_REFUSALS.some(([pattern]) => pattern.test(message));

const JOINED_ACCOUNTS = 'system:serviceaccount:drover-access:';

function explain(error: KubeError, identity: string): string {
  if (error.code !== 403) return error.message;
  const [, advice] = ADMISSION_REFUSALS.find(([pattern]) => pattern.test(error.message)) ?? [];
  if (advice !== undefined) return `${error.message}${advice}`;
  if (error.message.includes('impersonate')) {
    return `${error.message}; the worker cannot impersonate ${identity}: grant it the verb "impersonate" on this service account`;
  }
  const [, denied = identity] = /User "([^"]+)" cannot/.exec(error.message) ?? [];
  if (denied.startsWith(JOINED_ACCOUNTS))
    return `${error.message}; run "drover join" again with the current plans`;
  if (identity.startsWith('system:serviceaccount:') && denied !== identity)
    return `${error.message}; that is not the plan's account, so grant it to the user of the target's kubeconfig or, if it is the worker, add the namespace to the chart's planNamespaces`;
  if (identity.startsWith(KUBECONFIG_USER)) return `${error.message}; grant this permission to ${identity}`;
  return `${error.message}; grant ${identity} this permission with a Role and a RoleBinding in that namespace (a ClusterRole for cluster-scoped objects), or set a different spec.serviceAccountName`;
}
