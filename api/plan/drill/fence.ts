/** The rules of a drill's fence (O4.3). Each function returns why a write is refused, or undefined if it is allowed. */
import { LABELS } from '../../core/group.js';
import { isObject } from '../../core/json.js';
import { ALL_KINDS } from '../../kinds.js';
import { formatList, matchesHost } from '../policy.js';
import type { DrillFence } from '../types.js';

/** The value of the label with which administrators open a namespace or a cluster to drills. */
export const DRILL_TARGET_ALLOWED = 'allowed';
export const DRILL_TARGET_LABEL = `${LABELS.drillTarget}=${DRILL_TARGET_ALLOWED}`;

const outsideFence = (what: string, fence: DrillFence, field: keyof DrillFence): string =>
  `${what} is outside the drill's fence: spec.drill.fence.${field} allows ${formatList(fence[field] ?? [])}`;

export const refuseAddressInFence = (
  fence: DrillFence,
  field: 'hosts' | 'clusters',
  { host, port }: { host: string; port: number },
): string | undefined =>
  fence[field]?.some((entry) => !entry.includes('*') && matchesHost(entry, host, port)) === true
    ? undefined
    : outsideFence(`${host}:${port}`, fence, field);

/** An object that an action writes. */
export interface WrittenObject {
  apiVersion: string;
  kind: string;
  name: string;
  /** Undefined for a cluster-scoped object. */
  namespace: string | undefined;
}

const groupOf = (apiVersion: string): string => apiVersion.split('/').slice(0, -1).join('/');

/** Drover would act on an object of its own kinds, outside the fence. */
const isDroverKind = ({ apiVersion, kind }: WrittenObject): boolean =>
  ALL_KINDS.some((own) => own.kind === kind && own.group === groupOf(apiVersion));

/** Whether an action of this type may only request a test failover, which `fence.placements` governs. */
export const isPlacementAction = (type: string): boolean => type === 'Failover' || type === 'Relocate';

/** @param actionType the type of the action that writes the object */
export function refuseObjectInFence(
  fence: DrillFence,
  object: WrittenObject,
  actionType: string,
): string | undefined {
  const { kind, name, namespace } = object;
  const what = `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`;
  if (isPlacementAction(actionType)) {
    const isListed = kind === 'DRPlacementControl' && fence.placements?.includes(`${namespace}/${name}`);
    return isListed === true ? undefined : outsideFence(what, fence, 'placements');
  }
  if (namespace === undefined || isDroverKind(object)) {
    const why = namespace === undefined ? 'it is cluster-scoped' : 'Drover itself acts on this kind';
    return `${what} is outside every drill's fence, because ${why}; set drill: DryRun or Skip on the action`;
  }
  return fence.namespaces?.includes(namespace) === true ? undefined : outsideFence(what, fence, 'namespaces');
}

/** @param labels the namespace's labels, or undefined if it does not exist */
export function refuseUnlabelledNamespace(
  name: string,
  labels: Readonly<Record<string, string>> | undefined,
): string | undefined {
  if (labels?.[LABELS.drillTarget] === DRILL_TARGET_ALLOWED) return undefined;
  const state = labels === undefined ? 'does not exist' : `lacks the label ${DRILL_TARGET_LABEL}`;
  return `namespace "${name}" of spec.drill.fence.namespaces ${state}; an administrator opens a namespace to drills with: kubectl label namespace ${name} ${DRILL_TARGET_LABEL}`;
}

/** Whether Clusternet distributes what an object of this kind lists to other clusters. */
export const isSubscription = ({ apiVersion, kind }: Pick<WrittenObject, 'apiVersion' | 'kind'>): boolean =>
  kind === 'Subscription' && groupOf(apiVersion) === 'apps.clusternet.io';

/** A Subscription may select only clusters that are open to drills. */
export function refuseSubscribers(name: string, subscription: Record<string, unknown>): string | undefined {
  const fieldOf = (value: unknown, field: string): unknown => (isObject(value) ? value[field] : undefined);
  const subscribers = fieldOf(subscription.spec, 'subscribers');
  const index = (Array.isArray(subscribers) ? subscribers : [undefined]).findIndex(
    (subscriber) =>
      ['clusterAffinity', 'matchLabels', LABELS.drillTarget].reduce(fieldOf, subscriber) !==
      DRILL_TARGET_ALLOWED,
  );
  return index < 0
    ? undefined
    : `Subscription ${name} is outside the drill's fence: subscribers[${index}].clusterAffinity.matchLabels must select ${DRILL_TARGET_LABEL}`;
}
