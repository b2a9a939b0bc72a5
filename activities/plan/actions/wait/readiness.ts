/**
 * Decides whether an object has finished reconciling (S8.15). The rules follow kstatus, and for workloads agree with
 * `kubectl rollout status`.
 */
import { isObject } from '../../../../api/core/json.js';
import type { KubeObject } from '../../../../kube/object.js';
import { argoApplication } from './argo-application.js';
import { byCommonFields, GOOD_CONDITIONS, veleroOperation } from './custom-readiness.js';
import {
  describeCondition,
  READY,
  terminal,
  waiting,
  type Condition,
  type Reconciled,
} from './readiness-rule.js';
import { isOlderGeneration, type WaitResult } from './wait-condition.js';

export interface ReadinessOptions {
  ignoreGeneration: boolean;
  /** Whether the kind has a status subresource, so that an object without a status has not been reconciled yet. */
  expectsStatus: boolean;
}

export function evaluateReadiness(object: KubeObject | null, options: ReadinessOptions): WaitResult {
  if (object === null) return { holds: false };
  const { apiVersion = '', kind, metadata } = object;
  if (metadata.deletionTimestamp !== undefined) return waiting('it is being deleted');
  const status = isObject(object.status) ? object.status : undefined;
  if (status === undefined && options.expectsStatus) return waiting('it has no status yet');
  const group = apiVersion.includes('/') ? apiVersion.split('/', 1)[0] : '';
  const rule = RULES.get(`${group}/${kind}`);
  const listed: unknown[] = Array.isArray(status?.conditions) ? status.conditions : [];
  const conditions = listed.filter(isObject) as Condition[];
  // The controllers of workloads always report a generation, so its absence means that they have not started.
  const observed = [
    status?.observedGeneration ?? (group === 'apps' && rule !== undefined ? 0 : undefined),
    ...(rule === undefined ? listDecisive(conditions).map((one) => one.observedGeneration) : []),
  ];
  const stale = observed.find((one) => isOlderGeneration(one, metadata.generation));
  if (stale !== undefined && !options.ignoreGeneration)
    return waiting(`its controller has not observed generation ${metadata.generation} yet`);
  return (rule ?? byCommonFields)({
    spec: isObject(object.spec) ? object.spec : {},
    status: status ?? {},
    operation: object.operation,
    annotations: metadata.annotations ?? {},
    ignoreGeneration: options.ignoreGeneration,
    condition: (type, value) => conditions.find((one) => one.type === type && one.status === value),
  });
}

/** The conditions on which the verdict for a custom resource rests. */
function listDecisive(conditions: readonly Condition[]): Condition[] {
  const types = conditions.some(({ type }) => type === 'Ready') ? ['Ready'] : GOOD_CONDITIONS;
  return conditions.filter(({ type = '' }) => [...types, 'Reconciling', 'Stalled'].includes(type));
}

/** The first count that differs from what is wanted. */
function byCounts(
  counts: readonly (readonly [what: string, have: number | undefined, want: number])[],
): WaitResult {
  const short = counts.find(([, have = 0, want]) => have < want);
  return short === undefined ? READY : waiting(`${short[1] ?? 0} of ${short[2]} ${short[0]}`);
}

function byReplicas({ spec: { replicas: want = 1 }, status }: Reconciled, updated: number): WaitResult {
  const counted = byCounts([
    ['replicas are updated', status.updatedReplicas, updated],
    ['replicas are ready', status.readyReplicas, want],
    ['replicas are available', status.availableReplicas, want],
  ]);
  const surplus = (status.replicas ?? 0) - want;
  return counted.holds && surplus > 0 ? waiting(`${surplus} old replicas have not terminated`) : counted;
}

function deployment(object: Reconciled): WaitResult {
  const stuck = object.condition('Progressing', 'False');
  const refusal = object.condition('ReplicaFailure', 'True');
  const cause = refusal === undefined ? '' : `; ${describeCondition(refusal)}`;
  if (stuck?.reason === 'ProgressDeadlineExceeded') return terminal(describeCondition(stuck) + cause);
  const counted = byReplicas(object, object.spec.replicas ?? 1);
  return counted.holds ? counted : waiting(`${counted.why}${cause}`);
}

function statefulSet(object: Reconciled): WaitResult {
  const { replicas = 1, updateStrategy = {} } = object.spec;
  // With OnDelete, pods are updated only when a user deletes them.
  if (updateStrategy.type === 'OnDelete') return byReplicas(object, 0);
  const partition = updateStrategy.rollingUpdate?.partition;
  const counted = byReplicas(object, replicas - (partition ?? 0));
  const { currentRevision, updateRevision } = object.status;
  const isBehind = counted.holds && partition === undefined && currentRevision !== updateRevision;
  return isBehind ? waiting(`the update to revision ${updateRevision} is not complete`) : counted;
}

function daemonSet({ spec, status }: Reconciled): WaitResult {
  const want = status.desiredNumberScheduled ?? 0;
  return byCounts([
    ['pods are updated', status.updatedNumberScheduled, spec.updateStrategy?.type === 'OnDelete' ? 0 : want],
    ['pods are available', status.numberAvailable, want],
  ]);
}

function job({ condition }: Reconciled): WaitResult {
  const failed = condition('Failed', 'True');
  if (failed !== undefined) return terminal(describeCondition(failed));
  return condition('Complete', 'True') === undefined ? waiting('it has not completed') : READY;
}

function pod({ status: { phase = 'Pending' }, condition }: Reconciled): WaitResult {
  if (phase === 'Failed') return terminal('its phase is Failed');
  if (phase === 'Succeeded' || condition('Ready', 'True') !== undefined) return READY;
  const blocked = condition('PodScheduled', 'False') ?? condition('Ready', 'False');
  return waiting(blocked === undefined ? `its phase is ${phase}` : describeCondition(blocked));
}

function claim({ status: { phase = 'Pending' } }: Reconciled): WaitResult {
  if (phase === 'Bound') return READY;
  return (phase === 'Lost' ? terminal : waiting)(`its phase is ${phase}`);
}

function customResourceDefinition({ condition }: Reconciled): WaitResult {
  const rejected = condition('NamesAccepted', 'False');
  if (rejected !== undefined) return terminal(describeCondition(rejected));
  return condition('Established', 'True') === undefined ? waiting('it is not established') : READY;
}

function service({ spec, status: { loadBalancer } }: Reconciled): WaitResult {
  const hasAddress =
    isObject(loadBalancer) && Array.isArray(loadBalancer.ingress) && loadBalancer.ingress.length > 0;
  return spec.type !== 'LoadBalancer' || hasAddress ? READY : waiting('its load balancer has no address yet');
}

/** By `group/kind`. */
const RULES = new Map<string, (object: Reconciled) => WaitResult>([
  ['apps/Deployment', deployment],
  ['apps/StatefulSet', statefulSet],
  ['apps/DaemonSet', daemonSet],
  ['apps/ReplicaSet', (object) => byReplicas(object, 0)],
  ['batch/Job', job],
  ['/Pod', pod],
  ['/PersistentVolumeClaim', claim],
  ['apiextensions.k8s.io/CustomResourceDefinition', customResourceDefinition],
  ['/Service', service],
  ['/ConfigMap', () => READY],
  ['/Secret', () => READY],
  ['/ServiceAccount', () => READY],
  ['argoproj.io/Application', argoApplication],
  ['velero.io/Backup', veleroOperation],
  ['velero.io/Restore', veleroOperation],
]);
