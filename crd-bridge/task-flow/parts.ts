import type { Definition } from '../../api/task-flow/definition.js';
import type { ActivityGuard } from '../../api/task-flow/guard.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import type { Operator } from '../../api/task-flow/operator.js';
import type { RescueObject } from '../../api/task-flow/rescue.js';
import type { Cacheable, Informer } from '../../kube/informer.js';
import type { Services } from '../core/services.js';
import type { ReaderFactory } from './warnings.js';

/** A kind that an operator's bridge manages. */
export interface ServedKind {
  definition: Definition;
  cache: Informer<FlowObject>;
  /** The digest of each object's status as this process last wrote or observed it, by uid. */
  statusDigests: Map<string, string>;
}

/** Dependencies shared by the parts of an operator's bridge. */
export interface FlowBridge extends Pick<
  Services,
  'cache' | 'cluster' | 'events' | 'gate' | 'kube' | 'log' | 'mutex' | 'temporal' | 'workflows' | 'writer'
> {
  operator: Operator;
  guard: ActivityGuard;
  createReader: ReaderFactory;
  /** By kind. */
  served: ReadonlyMap<string, ServedKind>;
  rescues: Informer<RescueObject>;
  readIdentity: Services['runs']['readIdentity'];
  /** Interval between checks that a workflow with no activity is still running, in milliseconds. */
  silenceMs: number;
  hasAdmission: boolean;
  /** Whether a signal may request an action without a rescue object. */
  acceptsSignalVerbs: boolean;
}

/** Reads an object from the API server and updates the cache. */
export async function readAndCache<T extends Cacheable>(
  { kube }: Pick<FlowBridge, 'kube'>,
  cache: Informer<T>,
  { namespace, name }: { namespace?: string; name: string },
): Promise<T | undefined> {
  if (!/^[a-z0-9][-.a-z0-9]*$/.test(name)) return undefined;
  const object = await kube.get<T>({ apiVersion: cache.apiVersion, kind: cache.kind, namespace, name });
  if (object !== undefined) cache.learn(structuredClone(object));
  return object;
}

/** Returns an object's annotations without the given key. */
export const annotationsWithout = ({ metadata }: Cacheable, key: string): Record<string, string> =>
  Object.fromEntries(Object.entries(metadata.annotations ?? {}).filter(([name]) => name !== key));
