/** Determines whether an object is ready from its own spec and status. */
import { isObject } from '../../../../api/core/json.js';
import type { KubeObject } from '../../../../kube/object.js';

export type ObjectReadiness =
  | { kind: 'ready' }
  | { kind: 'waiting'; for: string }
  /** The object will not become ready without intervention. */
  | { kind: 'failed'; why: string };

const READY: ObjectReadiness = { kind: 'ready' };
const waiting = (text: string): ObjectReadiness => ({ kind: 'waiting', for: text });
const failed = (why: string): ObjectReadiness => ({ kind: 'failed', why });

/**
 * Applies Drover's readiness rule for the object's kind. A status from an older generation is ignored. An object of a
 * kind without a rule is ready if it exists, unless it has a Ready condition that is not True.
 */
export function evaluateObjectReadiness(object: KubeObject): ObjectReadiness {
  const spec = asRecord(object.spec);
  const status = asRecord(object.status);
  const generation = object.metadata.generation ?? 0;
  const observed = status.observedGeneration;
  const rule = RULES[`${groupOf(object)}/${object.kind ?? ''}`];
  const isBehind = typeof observed === 'number' && observed < generation;
  if (isBehind || (rule?.observes === true && observed === undefined)) {
    return waiting(`its controller to observe generation ${generation}`);
  }
  if (rule !== undefined) return rule.evaluate(spec, status);
  const ready = conditionOf(status, 'Ready');
  return ready === undefined || ready.status === 'True'
    ? READY
    : waiting(`condition Ready, which is ${String(ready.status)}${formatReason(ready)}`);
}

interface Rule {
  /**
   * Whether the kind's controller sets observedGeneration, so that a missing value means it has not reconciled the
   * object yet.
   */
  observes?: boolean;
  evaluate(spec: Record<string, unknown>, status: Record<string, unknown>): ObjectReadiness;
}

const RULES: Record<string, Rule | undefined> = {
  'apps/Deployment': {
    observes: true,
    evaluate(spec, status) {
      const wanted = numberOr(spec.replicas, 1);
      const progressing = conditionOf(status, 'Progressing');
      if (progressing?.status === 'False' && progressing.reason === 'ProgressDeadlineExceeded') {
        return failed(`its rollout is stuck${formatReason(progressing)}`);
      }
      const updated = numberOr(status.updatedReplicas, 0);
      if (updated < wanted) return waiting(`${updated} of ${wanted} replicas to be updated`);
      const old = numberOr(status.replicas, 0) - updated;
      if (old > 0) return waiting(`${old} old replicas to terminate`);
      return checkReplicaCount(status.availableReplicas, wanted, 'available');
    },
  },
  'apps/StatefulSet': {
    observes: true,
    evaluate(spec, status) {
      const wanted = numberOr(spec.replicas, 1);
      const strategy = asRecord(spec.updateStrategy);
      if (strategy.type !== 'OnDelete') {
        const partition = numberOr(asRecord(strategy.rollingUpdate).partition, 0);
        const toUpdate = Math.max(0, wanted - partition);
        const updated = numberOr(status.updatedReplicas, 0);
        if (updated < toUpdate) return waiting(`${updated} of ${toUpdate} replicas to be updated`);
      }
      return checkReplicaCount(status.readyReplicas, wanted, 'ready');
    },
  },
  'apps/ReplicaSet': {
    observes: true,
    evaluate: (spec, status) =>
      checkReplicaCount(status.availableReplicas, numberOr(spec.replicas, 1), 'available'),
  },
  'apps/DaemonSet': {
    observes: true,
    evaluate(spec, status) {
      const wanted = numberOr(status.desiredNumberScheduled, 0);
      if (asRecord(spec.updateStrategy).type !== 'OnDelete') {
        const updated = numberOr(status.updatedNumberScheduled, 0);
        if (updated < wanted) return waiting(`${updated} of ${wanted} pods to be updated`);
      }
      return checkReplicaCount(status.numberAvailable, wanted, 'available');
    },
  },
  'batch/Job': {
    evaluate(spec, status) {
      const end = conditionOf(status, 'Failed');
      if (end?.status === 'True') return failed(`it failed${formatReason(end)}`);
      if (conditionOf(status, 'Complete')?.status === 'True') return READY;
      return waiting(spec.suspend === true ? 'completion, but it is suspended' : 'completion');
    },
  },
  '/Pod': {
    evaluate(_spec, status) {
      if (status.phase === 'Succeeded') return READY;
      if (status.phase === 'Failed') return failed('it terminated in phase Failed');
      return conditionOf(status, 'Ready')?.status === 'True' ? READY : waiting('it to be Ready');
    },
  },
  '/Service': {
    evaluate(spec, status) {
      const ingress = asRecord(status.loadBalancer).ingress;
      const has = Array.isArray(ingress) && ingress.length > 0;
      return spec.type === 'LoadBalancer' && !has ? waiting('a load balancer address') : READY;
    },
  },
  '/PersistentVolumeClaim': {
    // Pending can be normal, because some storage classes wait for the first consumer.
    evaluate: (_spec, status) => (status.phase === 'Lost' ? failed('its volume is lost') : READY),
  },
  'apiextensions.k8s.io/CustomResourceDefinition': {
    evaluate: (_spec, status) =>
      conditionOf(status, 'Established')?.status === 'True' ? READY : waiting('it to be established'),
  },
};

function checkReplicaCount(have: unknown, wanted: number, what: string): ObjectReadiness {
  const count = numberOr(have, 0);
  return count < wanted ? waiting(`${count} of ${wanted} replicas to be ${what}`) : READY;
}

interface ConditionLike {
  status: unknown;
  reason: unknown;
  message: unknown;
}

function conditionOf(status: Record<string, unknown>, type: string): ConditionLike | undefined {
  const list = Array.isArray(status.conditions) ? (status.conditions as unknown[]) : [];
  const found = list.find((condition) => isObject(condition) && condition.type === type);
  return isObject(found) ? { status: found.status, reason: found.reason, message: found.message } : undefined;
}

function formatReason({ reason, message }: ConditionLike): string {
  const parts = [reason, message].filter((part) => typeof part === 'string' && part !== '');
  return parts.length === 0 ? '' : ` (${parts.join(': ')})`;
}

const groupOf = ({ apiVersion = '' }: KubeObject): string =>
  apiVersion.includes('/') ? (apiVersion.split('/', 1)[0] ?? '') : '';

const asRecord = (value: unknown): Record<string, unknown> => (isObject(value) ? value : {});

const numberOr = (value: unknown, absent: number): number => (typeof value === 'number' ? value : absent);
