import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import { expandApplication } from './applications.js';
import type { FileObject } from './objects.js';
import type { ExternalObjects } from './external-objects.js';

/** Indexes the objects in files by name. If two have the same name, the first wins. */
export interface FileSet {
  find: (kind: string, namespace: string, name: string) => FileObject | undefined;
  /** Finds a workflow in the files, then among those of their applications, then in the external objects. */
  workflow: (namespace: string, name: string) => DRWorkflow | undefined;
  /** Finds a plan in the same order. */
  plan: (namespace: string, name: string) => DRPlan | undefined;
}

export function createFileSet(
  objects: readonly FileObject[],
  external: Pick<ExternalObjects, 'workflow' | 'plan'>,
): FileSet {
  const byKey = new Map<string, FileObject>();
  const keyOf = (kind: string, namespace: string, name: string): string => `${kind}/${namespace}/${name}`;
  for (const entry of objects) {
    const key = keyOf(entry.kind, entry.namespace, entry.name);
    if (!byKey.has(key)) byKey.set(key, entry);
  }
  const owned = new Map(
    objects
      .map(expandApplication)
      .flatMap(({ plans, workflows }) => [...plans, ...workflows])
      .map((one) => [keyOf(one.kind ?? '', one.metadata.namespace ?? '', one.metadata.name), one]),
  );
  const find: FileSet['find'] = (kind, namespace, name) => byKey.get(keyOf(kind, namespace, name));
  const findDefinition = <T>(kind: string, namespace: string, name: string): T | undefined =>
    (find(kind, namespace, name)?.object ?? owned.get(keyOf(kind, namespace, name))) as T | undefined;
  return {
    find,
    workflow: (namespace, name) =>
      findDefinition<DRWorkflow>('DRWorkflow', namespace, name) ?? external.workflow(namespace, name),
    plan: (namespace, name) =>
      findDefinition<DRPlan>('DRPlan', namespace, name) ?? external.plan(namespace, name),
  };
}
