/** Identifies what an action writes. */

/** Stands for a value that only the run itself knows. */
export const UNKNOWN = 'drover-unknown';

/** Any part may be {@link UNKNOWN}. */
export interface WriteTarget {
  /** Empty for Drover's own cluster, or else the kubeconfig Secret as `namespace/name`. */
  cluster: string;
  /** The API group, if it is known. */
  group?: string | undefined;
  kind: string;
  /** Empty if the object is known to be cluster-scoped. A manifest without a namespace has its plan's. */
  namespace: string;
  name: string;
}

export function groupOf(apiVersion: unknown): string | undefined {
  if (typeof apiVersion !== 'string' || apiVersion.includes(UNKNOWN)) return undefined;
  return apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
}

const mayBeEqual = (a = UNKNOWN, b = UNKNOWN): boolean => a === b || a === UNKNOWN || b === UNKNOWN;

export const mayBeSameTarget = (a: WriteTarget, b: WriteTarget): boolean =>
  mayBeEqual(a.name, b.name) &&
  mayBeEqual(a.kind, b.kind) &&
  mayBeEqual(a.group, b.group) &&
  mayBeEqual(a.cluster, b.cluster) &&
  (mayBeEqual(a.namespace, b.namespace) || a.namespace === '' || b.namespace === '');

export const isExactTarget = ({ cluster, kind, namespace, name }: WriteTarget): boolean =>
  ![cluster, kind, namespace, name].includes(UNKNOWN);

export const formatTarget = ({ kind, namespace, name }: WriteTarget): string =>
  `${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`.replaceAll(UNKNOWN, '*');
