import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import type { FileObject } from './objects.js';
import type { ExternalObjects } from './external-objects.js';

/** Indexes the objects in files by name. If two have the same name, the first wins. */
export interface FileSet {
  find: (kind: string, namespace: string, name: string) => FileObject | undefined;
  /** Finds a workflow in the files, then in the external objects. */
  workflow: (namespace: string, name: string) => DRWorkflow | undefined;
  /** Finds a plan in the files, then in the external objects. */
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
  const find: FileSet['find'] = (kind, namespace, name) => byKey.get(keyOf(kind, namespace, name));
  return {
    find,
    workflow: (namespace, name) =>
      (find('DRWorkflow', namespace, name)?.object as DRWorkflow | undefined) ??
      external.workflow(namespace, name),
    plan: (namespace, name) =>
      (find('DRPlan', namespace, name)?.object as DRPlan | undefined) ?? external.plan(namespace, name),
  };
}
