import type { Cacheable } from '../../kube/informer.js';

/** The target of a write. */
export interface ObjectRef {
  namespace: string | undefined;
  name: string;
  /** Prevents writing to a different object with the same name. */
  uid: string | undefined;
}

export const refOf = ({ metadata }: Pick<Cacheable, 'metadata'>): ObjectRef => ({
  name: metadata.name,
  namespace: metadata.namespace,
  uid: metadata.uid,
});

/** The key of an object in queues and logs: `namespace/name`. */
export const keyOf = ({ metadata }: Pick<Cacheable, 'metadata'>): string =>
  `${metadata.namespace ?? ''}/${metadata.name}`;
