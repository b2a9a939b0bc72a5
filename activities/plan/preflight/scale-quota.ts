/** Foresees that a ResourceQuota has no room for the pods of a scale-up (O5.9). */
import { parseQuantity } from '../../../api/core/quantity.js';
import {
  hasReplicas,
  podSpecOf,
  type Container,
  type PodSpec,
  type Workload,
} from '../../../api/plan/workloads.js';
import { keyOf } from '../../../kube/client.js';
import { describeKey } from '../../../kube/object.js';
import { warningFinding, type PreflightFinding } from '../../core/finding.js';
import type { Attempt } from '../attempt/handler.js';
import type { ObjectTask } from '../objects/object-task.js';
import { readContainerDefaults, readUnscopedQuotas, type Resources } from './quotas.js';
import { checkPodQuota } from './pod-quota.js';

export type ScaleQuotaCheck = (task: ObjectTask, attempt: Attempt) => Promise<PreflightFinding[]>;

/** What is left of one limit of a quota after the steps so far. */
interface Room {
  quota: string;
  key: string;
  hard: string;
  left: number;
}

interface Namespace {
  rooms: Room[];
  defaults: Resources[];
  /** The replica counts that earlier steps have set. */
  replicas: Map<string, number>;
}

const COMPUTE = /^(?:(requests|limits)\.)?(cpu|memory|ephemeral-storage|[^/]+\/[^/]+)$/;
/** Sums of millicores are not exact. */
const TOLERANCE = 1e-6;

/** The check adds up the steps of one pass, so that a scale-down makes room for a later scale-up. */
export function createScaleQuotaCheck(): ScaleQuotaCheck {
  const namespaces = new Map<string, Namespace>();
  return async (task, attempt) => {
    const wanted: Workload = task.object;
    if (!hasReplicas(wanted) || task.operation === 'Delete' || typeof wanted.spec?.replicas !== 'number')
      return [];
    const id = `${attempt.kube.server} ${wanted.metadata.namespace}`;
    const namespace = namespaces.get(id) ?? (await readNamespace(wanted.metadata.namespace, attempt));
    namespaces.set(id, namespace);
    if (namespace.rooms.length === 0) return [];
    const key = keyOf(task.object);
    const live = await attempt.kube.get<Workload>(key, { signal: attempt.signal });
    const before = namespace.replicas.get(describeKey(key)) ?? live?.spec?.replicas ?? 0;
    const after = task.onlyIfStopped === true && before > 0 ? before : wanted.spec.replicas;
    namespace.replicas.set(describeKey(key), after);
    const full = takeRoom(namespace, podSpecOf(live ?? wanted), after - before);
    if (full === undefined) return after > before ? checkPodQuota(live ?? wanted, attempt) : [];
    const message = `ResourceQuota ${key.namespace}/${full.quota} has no room to scale ${describeKey(key)} to ${after}, because ${full.key} would exceed ${full.hard}; raise the quota`;
    return [warningFinding('failed', 'ScaleQuota', message)];
  };
}

async function readNamespace(name: string | undefined, attempt: Attempt): Promise<Namespace> {
  const rooms = (await readUnscopedQuotas(name, attempt)).flatMap(({ metadata, spec, status }) =>
    Object.entries(spec?.hard ?? {}).map(([key, hard]) => ({
      quota: metadata.name,
      key,
      hard,
      left: (parseQuantity(hard) ?? Infinity) - (parseQuantity(status?.used?.[key] ?? 0) ?? 0),
    })),
  );
  const defaults = rooms.length === 0 ? [] : await readContainerDefaults(name, attempt);
  return { rooms, defaults: defaults ?? [], replicas: new Map() };
}

/** @returns the first limit that the added pods exceed */
function takeRoom({ rooms, defaults }: Namespace, pod: PodSpec, added: number): Room | undefined {
  const exceeded = rooms.filter((room) => {
    const amount = added * measurePod(pod, room.key, defaults);
    room.left -= amount;
    return amount > 0 && room.left < -TOLERANCE;
  });
  return exceeded[0];
}

/** Init containers run one after the other, and before the others. Sidecars run beside them. */
function measurePod(
  { initContainers = [], containers = [] }: PodSpec,
  key: string,
  defaults: Resources[],
): number {
  if (key === 'pods' || key === 'count/pods') return 1;
  const [, side, name] = COMPUTE.exec(key) ?? [];
  if (name === undefined) return 0;
  const amountIn = (resources: Resources): string | undefined =>
    (side === 'limits' ? undefined : resources?.requests?.[name]) ?? resources?.limits?.[name];
  const measure = ({ resources }: Container): number =>
    parseQuantity([resources, ...defaults].map(amountIn).find(Boolean) ?? 0) ?? 0;
  const lasting = [
    ...containers,
    ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always'),
  ];
  return Math.max(
    lasting.reduce((sum, container) => sum + measure(container), 0),
    ...initContainers.map(measure),
  );
}
