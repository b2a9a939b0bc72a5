import type { Informer } from '../../../kube/informer.js';
import type { CachedRun, RunIndex } from '../types.js';

/** Creates an index of runs by workspace that stays in sync with the cache. */
export function createRunIndex(cache: Pick<Informer<CachedRun>, 'onChange'>): RunIndex {
  const byWorkspace = new Map<string, Map<string, CachedRun>>();
  const keyOf = ({ metadata, spec }: CachedRun): string =>
    `${metadata.namespace ?? ''}/${spec.workspaceRef.name}`;
  cache.onChange(({ kind, object }) => {
    const key = keyOf(object);
    const runs = byWorkspace.get(key) ?? new Map<string, CachedRun>();
    if (kind === 'set') byWorkspace.set(key, runs.set(object.metadata.uid ?? '', object));
    else if (runs.delete(object.metadata.uid ?? '') && runs.size === 0) byWorkspace.delete(key);
  });
  return {
    of: (namespace, workspace) => [...(byWorkspace.get(`${namespace ?? ''}/${workspace}`)?.values() ?? [])],
    workspaces: () => [...byWorkspace.keys()],
  };
}
