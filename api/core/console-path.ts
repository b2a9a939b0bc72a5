/** Stands for the namespace of a cluster-scoped object, and for all namespaces in a list. */
export const NO_NAMESPACE = '-';

export interface ObjectAddress {
  group: string;
  plural: string;
  namespace?: string | undefined;
  name: string;
}

/** Returns the path of an object's page in the web console, or of one of its tabs (O10.5). */
export function consolePath({ group, plural, namespace, name }: ObjectAddress, tab?: string): string {
  const segments = [group, plural, namespace ?? NO_NAMESPACE, name, ...(tab === undefined ? [] : [tab])];
  return `/objects/${segments.map(encodeURIComponent).join('/')}`;
}
