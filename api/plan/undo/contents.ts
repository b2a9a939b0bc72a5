/** Deleting a Namespace or a CRD also deletes what it contains. Workflow code imports this file. */

interface Typed {
  apiVersion?: string | undefined;
  kind?: string | undefined;
}

export const isNamespace = ({ apiVersion, kind }: Typed): boolean =>
  apiVersion === 'v1' && kind === 'Namespace';

export const isCrd = ({ apiVersion = '', kind }: Typed): boolean =>
  kind === 'CustomResourceDefinition' && apiVersion.startsWith('apiextensions.k8s.io/');

export const hasContents = (object: Typed): boolean => isNamespace(object) || isCrd(object);

/** What the records of executions show about the Namespaces and CRDs that an action has created. */
export interface RecordedContents {
  /** The objects in them that other runs have in effect. A run of another namespace is not named. */
  writes: {
    key: { apiVersion: string; kind: string; namespace?: string; name: string };
    execution?: string | undefined;
  }[];
  /** The StatefulSets in them that the run itself has created. */
  ownStatefulSets: { namespace?: string | undefined; name: string }[];
}
