/**
 * Built-in Kubernetes kinds that most operators use. Their types declare the commonly read fields and allow all others.
 */
import { isTerminating } from './context.js';
import { resourceType } from './kind.js';
import type { ObjectOf } from './kind.js';

type Open<T = unknown> = T & Record<string, unknown>;
type Conditions = { type: string; status: string; message?: string }[];

export const Pod = resourceType<{
  spec: Open<{ containers: Open<{ name: string; image: string }>[]; nodeName?: string }>;
  status?: { phase?: string; podIP?: string; hostIP?: string; conditions?: Conditions };
}>('v1', 'Pod');
export const ConfigMap = resourceType<{ data?: Record<string, string> }>('v1', 'ConfigMap');
export const Secret = resourceType<{ data?: Record<string, string>; stringData?: Record<string, string> }>(
  'v1',
  'Secret',
);
export const Service = resourceType<{ spec: Open<{ clusterIP?: string }> }>('v1', 'Service');
export const PersistentVolumeClaim = resourceType<{ spec: Open }>('v1', 'PersistentVolumeClaim');
export const Job = resourceType<{ spec: Open; status?: { conditions?: Conditions } }>('batch/v1', 'Job');

/** Whether a Pod exists, is Ready and is not being deleted. */
export const isPodReady = (pod: ObjectOf<typeof Pod> | undefined): boolean =>
  pod !== undefined &&
  !isTerminating(pod) &&
  pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
