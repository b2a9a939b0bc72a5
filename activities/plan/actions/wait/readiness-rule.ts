/** What the rules for `wait.ready` read and return. */
import { isObject } from '../../../../api/core/json.js';
import { quoteLiveText } from '../../../../api/plan/quote-live-value.js';
import type { WaitResult } from './wait-condition.js';

export interface Condition {
  type?: string;
  status?: string;
  reason?: string;
  message?: string;
  observedGeneration?: unknown;
}

/** The fields that the rules read. Kubernetes omits counts that are zero. */
export interface Reconciled {
  /** Argo CD's field for a requested sync. */
  operation?: unknown;
  annotations: Record<string, string>;
  ignoreGeneration: boolean;
  spec: {
    [field: string]: unknown;
    type?: string;
    replicas?: number;
    updateStrategy?: { type?: string; rollingUpdate?: { partition?: number } };
  };
  status: Partial<Record<Count, number>> & {
    [field: string]: unknown;
    phase?: string;
    currentRevision?: string;
    updateRevision?: string;
  };
  /** Returns the condition of a type if it has that status. */
  condition: (type: string, status: string) => Condition | undefined;
}

type Count =
  | 'replicas'
  | 'updatedReplicas'
  | 'readyReplicas'
  | 'availableReplicas'
  | 'desiredNumberScheduled'
  | 'updatedNumberScheduled'
  | 'numberAvailable';

export const READY: WaitResult = { holds: true };
export const waiting = (why: string): WaitResult => ({ holds: false, why });
export const disputed = (why: string): WaitResult => ({ holds: false, isDisputed: true, why });
export const terminal = (why: string): WaitResult => ({ holds: false, isTerminal: true, why });

export const describeCondition = ({ type, status, reason, message }: Condition): string =>
  [`${type} is ${status}`, reason, message].flatMap((part) => (part ? quoteLiveText(part) : [])).join(': ');

export const textAt = (value: unknown, field: string): string | undefined =>
  isObject(value) && typeof value[field] === 'string' ? quoteLiveText(value[field]) : undefined;
