/** Decides whether an earlier step of a run may remove the cause of a problem that a dry run has found (O5.9). */
import { isPassive } from '../../../api/plan/undo/action-effect.js';
import type { PreflightFinding } from '../../core/finding.js';
import type { CheckedStep } from './preflight.js';
import { isRollbackHook } from '../../../api/plan/order/hooks.js';

/** Reasons that hold only as long as some object is missing, or present. */
const ABOUT_EXISTENCE: ReadonlySet<string> = new Set([
  'NotFound',
  'KindNotFound',
  'NothingSelected',
  'AlreadyExists',
]);

/** Whether a step cannot matter for a later one's problem, although it has no writes that would show that. */
export function isUnrelated({ step: { body }, result }: CheckedStep, later: CheckedStep): boolean {
  const { type, server, writes, findings } = result;
  const isElsewhere = server !== undefined && server !== later.result.server;
  const { resource, wait } = body.action;
  // A write of a status creates and deletes nothing, even if its manifest is known only in a run.
  if (type === 'KubernetesResource')
    return (
      writes.length === 0 &&
      (isElsewhere ||
        resource?.subresource === 'status' ||
        findings.every(({ level }) => level === 'ok' || level === 'warning'))
    );
  const holdsAlready = findings.every(
    ({ level, verdict = 'passed' }) => level === 'ok' && verdict === 'passed',
  );
  const onlyReads = wait?.for?.name !== undefined && wait.condition === 'true';
  return wait?.for !== undefined && (isElsewhere || holdsAlready || onlyReads || isRollbackHook(body.action));
}

export function mayCure(
  { step, result: { type, writes } }: CheckedStep,
  { reason, message, objectKind = '' }: Pick<PreflightFinding, 'reason' | 'message' | 'objectKind'>,
): boolean {
  const { wait, http } = step.body.action;
  const kinds = wait?.for === undefined ? writes.map(({ object }) => object) : [wait.for];
  const hasKind = (pattern: RegExp): boolean => kinds.some(({ kind = '' }) => pattern.test(kind));
  // oxlint-disable-next-line decisions/messages -- the API server reports this only as text
  if (message.includes('exceeded quota') && writes.some(({ operation }) => operation !== 'Create'))
    return true;
  if (reason === 'Forbidden') return hasKind(/Role(Binding)?$|^ResourceQuota$/);
  if (reason !== 'SecretNotFound' && !ABOUT_EXISTENCE.has(reason)) return false;
  // A Job, or the controller of a custom resource, can create anything.
  if (
    hasKind(/^Job$/) ||
    kinds.some(({ apiVersion = '' }) => apiVersion.includes('.') && !apiVersion.includes('.k8s.io/'))
  )
    return true;
  if (reason === 'SecretNotFound' && (kinds.length > 0 || http !== undefined)) return hasKind(/^Secret$/);
  if (http !== undefined) return !['GET', 'HEAD'].includes(http.method ?? 'GET') || http.until !== undefined;
  // A plan waits for an object because something else creates or deletes it.
  if (wait?.for !== undefined) return wait.for.kind === 'Namespace' || wait.for.kind === objectKind;
  if (kinds.length > 0)
    return hasKind(/^(Deployment|\w+Set|Service|Namespace)$/) && CREATED_BY_KUBERNETES.test(objectKind);
  return !isPassive({ type });
}

const CREATED_BY_KUBERNETES =
  /^(Pod|ReplicaSet|PersistentVolumeClaim|Endpoints|EndpointSlice|ServiceAccount)$/;
