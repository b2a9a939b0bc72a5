/**
 * Names, IDs and keys that Drover derives. Each is a pure function of its subject, so every replica computes the same
 * value, including after a crash.
 */
import { createHash } from 'node:crypto';
import { FIELD_MANAGER } from '../core/group.js';
import type { ActionAddress } from './snapshot/run.js';

const HASH_LENGTH = 8;
const MAX_LABEL_VALUE_LENGTH = 63;
/** Leaves space for a stage suffix within the limits of Temporal and the API server (S6.2). */
const MAX_RUN_ID_NAME_LENGTH = 100;

const hashOf = (text: string, length = HASH_LENGTH): string =>
  createHash('sha256').update(text).digest('hex').slice(0, length);

interface Charset {
  /** Matches characters that are not allowed anywhere. */
  unsafe: RegExp;
  /** Matches characters that are not allowed at the start. */
  head: RegExp;
  /** Matches characters that are not allowed at the end. */
  tail: RegExp;
}

const DNS_LABEL: Charset = { unsafe: /[^a-z0-9-]+/g, head: /^-+/, tail: /-+$/ };
const DNS_SUBDOMAIN: Charset = { unsafe: /[^a-z0-9.-]+/g, head: /^[.-]+/, tail: /[.-]+$/ };
const LABEL_VALUE: Charset = {
  unsafe: /[^A-Za-z0-9._-]+/g,
  head: /^[^A-Za-z0-9]+/,
  tail: /[^A-Za-z0-9]+$/,
};

/**
 * Returns text that is already valid and short enough unchanged. Anything else is sanitized and gets a hash of the full
 * text, so that different inputs do not collide.
 */
function sanitizeName(text: string, max: number, charset: Charset): string {
  const cased = charset === LABEL_VALUE ? text : text.toLowerCase();
  const safe = cased.replace(charset.unsafe, '-').replace(charset.head, '').replace(charset.tail, '');
  if (safe === text && text.length <= max && text !== '') return text;
  const hash = hashOf(text, Math.min(HASH_LENGTH, max));
  const maxHeadLength = max - hash.length - 1;
  const head = maxHeadLength > 0 ? safe.slice(0, maxHeadLength).replace(charset.tail, '') : '';
  return head === '' ? hash : `${head}-${hash}`;
}

/**
 * Returns a DNS-1123 label of at most `max` characters. A name that already qualifies is unchanged. Any other is
 * sanitized, truncated and always given a hash of the full name.
 */
export function shortenDnsLabel(name: string, max: number): string {
  return sanitizeName(name, max, DNS_LABEL);
}

/** Converts any text to a valid Kubernetes label value (at most 63 characters). An empty string stays empty. */
export function labelValue(text: string): string {
  return text === '' ? '' : sanitizeName(text, MAX_LABEL_VALUE_LENGTH, LABEL_VALUE);
}

/** Temporal workflow id of an execution's run, at most 200 characters (S6.2). */
export function runWorkflowId(execution: {
  cluster: string;
  namespace: string;
  name: string;
  uid: string;
}): string {
  const name = sanitizeName(execution.name, MAX_RUN_ID_NAME_LENGTH, DNS_SUBDOMAIN);
  return `dr/${execution.cluster}/${execution.namespace}/${name}/${execution.uid.slice(0, 8)}`;
}

const RUN_ID = /^dr\/[^/]+\/([^/]+)\/([^/]+)\/[0-9a-f]{8}(\/|$)/;

/**
 * Extracts the execution's `namespace/name` from the workflow ID of a run or stage. Omits it if the name may have been
 * truncated.
 */
export function executionFromWorkflowId(workflowId: string): { execution?: string } {
  const [, namespace, name = ''] = RUN_ID.exec(workflowId) ?? [];
  return namespace === undefined || name.length >= MAX_RUN_ID_NAME_LENGTH
    ? {}
    : { execution: `${namespace}/${name}` };
}

/** Clusternet does not aggregate the feed status of a Subscription with a longer name. */
const MAX_SUBSCRIPTION_NAME_LENGTH = 57;

/**
 * The name of the Subscription that a PerCluster action writes for one cluster. It is unique per cluster, even across
 * namespaces.
 *
 * @param cluster `namespace/name` of the ManagedCluster; a namespace cannot contain a dot, so names do not collide
 */
export function childSubscriptionName(name: string, cluster: string): string {
  return sanitizeName(`${name}--${cluster.replace('/', '.')}`, MAX_SUBSCRIPTION_NAME_LENGTH, DNS_SUBDOMAIN);
}

/** Position of an action as a label value: `<stage>.<workflow>.<action>`. */
export function positionLabel(at: ActionAddress): string {
  return `${at.stage}.${at.workflow}.${at.action}`;
}

/**
 * The identity of one side effect (S3.7): `<uid>/s0/w1/a2/forward/0`. A lost or ambiguous attempt keeps its round, and
 * therefore its key. A definite failure or a manual retry increments the round. A per-cluster effect includes the
 * cluster: `<uid>/s0/w1/a2@namespace/name/forward/0`.
 */
export function idempotencyKey(effect: {
  /** The execution's UID. For an undo, the UID of the execution being undone. */
  uid: string;
  at: ActionAddress;
  direction: 'forward' | 'undo';
  round: number;
}): string {
  const { uid, at, direction, round } = effect;
  const action = at.cluster === undefined ? `a${at.action}` : `a${at.action}@${at.cluster}`;
  return `${uid}/s${at.stage}/w${at.workflow}/${action}/${direction}/${round}`;
}

export const isSameRunsKey = (key: string | undefined, other: string): boolean =>
  key?.split('/')[0] === other.split('/')[0];

export const isUndoKey = (key: string | undefined): boolean => /\/undo\/\d+$/.test(key ?? '');

/**
 * The name of an effect's Job: a DNS-1123 label of at most 63 characters that is stable for a given key and ends with
 * the round (S3.25).
 */
export function jobName(job: EffectNames): string {
  return effectName(job);
}

/**
 * The name of a nested plan's execution. Derived like {@link jobName}, so that a retry finds what a lost attempt
 * created, and short enough to derive further names from.
 */
export function nestedExecutionName(nested: EffectNames): string {
  return effectName(nested);
}

/** The inputs to the name of an object that an action creates. */
interface EffectNames {
  executionName: string;
  actionName: string;
  /** From {@link idempotencyKey}. */
  key: string;
}

function effectName({ executionName, actionName, key }: EffectNames): string {
  const round = key.slice(key.lastIndexOf('/') + 1);
  const suffix = `${hashOf(key)}-${shortenDnsLabel(round, 10)}`;
  const action = shortenDnsLabel(actionName, 24);
  const execution = shortenDnsLabel(
    executionName,
    MAX_LABEL_VALUE_LENGTH - suffix.length - action.length - 2,
  );
  return `${execution}-${action}-${suffix}`;
}

/**
 * The name of the ControllerRevision that stores a snapshot. It depends only on the content, so identical content is
 * written once. Additional parts are named `<name>-1`, `<name>-2`, …
 */
export function snapshotName(snapshot: { planName: string; digest: string }): string {
  return `${shortenDnsLabel(snapshot.planName, 63)}-${snapshot.digest.slice(0, 16)}`;
}

/** Name of part `index` of the snapshot `name`. */
export function snapshotPartName(name: string, index: number): string {
  return index === 0 ? name : `${name}-${index}`;
}

/** The value of the `snapshot` label. A full digest is one character too long for a label value. */
export const snapshotLabel = (digest: string): string => digest.slice(0, MAX_LABEL_VALUE_LENGTH);

/** The name of the Secret that stores the state captured before an action. */
export function priorSecretName(prior: { executionName: string; uid: string; at: ActionAddress }): string {
  const { stage, workflow, action, cluster } = prior.at;
  const part = cluster === undefined ? '' : `-${hashOf(cluster)}`;
  return `${shortenDnsLabel(prior.executionName, 63)}-${prior.uid.slice(0, 8)}-prior-${stage}-${workflow}-${action}${part}`;
}

/** Identifies an action by names instead of indexes. Field managers are derived from it. */
export interface ActionNamePath {
  plan: { namespace: string; name: string };
  stage: string;
  /** `use` is the zero-based index among the stage's uses of this workflow. */
  workflow: { namespace: string; name: string; use: number };
  /** The item of a `forEach` copy. */
  item?: string;
  action: string;
}

const MANAGER_HEAD_MAX_BYTES = 100;
const MANAGER_DIGEST_LENGTH = 12;

/**
 * The digest that makes an action's field manager unique. It is the same in every run and is unaffected by changes to
 * other actions.
 */
export function managerDigest({ plan, stage, workflow, item, action }: ActionNamePath): string {
  const { namespace, name, use } = workflow;
  const place = [plan.namespace, plan.name, stage, namespace, name, use, action];
  return hashOf(JSON.stringify(item === undefined ? place : [...place, item]), MANAGER_DIGEST_LENGTH);
}

/**
 * The field manager of an action: `drover/<plan>/<action>/<digest>`, at most 113 of the 128 bytes that the API server
 * allows (S3.46). Invalid characters become "-", and the digest prevents collisions.
 */
export function fieldManager(action: { planName: string; actionName: string; digest: string }): string {
  const { planName, actionName, digest } = action;
  const head = `${FIELD_MANAGER}/${planName}/${actionName}`.replace(/[^\x21-\x7e]|["\\]/gu, '-');
  return `${head.slice(0, MANAGER_HEAD_MAX_BYTES)}/${digest}`;
}
