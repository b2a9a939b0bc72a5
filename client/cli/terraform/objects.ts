/** Looks up objects of the Terraform kinds for CLI commands. */
import { TERRAFORM_KIND_NAMES } from '../../../api/terraform/kind-names.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../../api/terraform/schema/run-trigger.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { KubeClient } from '../../../kube/client.js';
import type { ObjectKey } from '../../../kube/object.js';
import { listAll } from '../core/list-all.js';
import { parseObjectArgument } from '../core/kind-words.js';
import { buildMissingObjectError } from '../core/not-found.js';

/** Maps each kind to its object type. */
export interface TfObjectOf {
  Workspace: Workspace;
  TerraformRun: TerraformRun;
  RunTask: RunTask;
  RunTrigger: RunTrigger;
  NotificationTarget: NotificationTarget;
}

export type TfKind = keyof TfObjectOf;

const typeOf = (kind: TfKind): { apiVersion: string; kind: TfKind } => {
  const { group, version } = TERRAFORM_KIND_NAMES[kind];
  return { apiVersion: `${group}/${version}`, kind };
};

/** The kind and apiVersion of a run, for watches. */
export const RUN_TYPE = typeOf('TerraformRun');

export const tfKey = (kind: TfKind, namespace: string, name: string): ObjectKey => ({
  ...typeOf(kind),
  namespace,
  name,
});

/** Parses `NAME` or `KIND/NAME`. @throws CliError if the kind is not one of `kinds` */
export const parseTfName = (text: string, kinds: readonly TfKind[]): { kind?: TfKind; name: string } => {
  const { kind, name } = parseObjectArgument(
    text,
    kinds.map((each) => TERRAFORM_KIND_NAMES[each]),
  );
  return { kind: kind?.kind, name };
};

/** Lists the objects of a kind, newest first. An undefined namespace means all namespaces. */
export async function listTf<K extends TfKind>(
  kube: KubeClient,
  kind: K,
  namespace: string | undefined,
): Promise<TfObjectOf[K][]> {
  const found = await listAll<TfObjectOf[K]>(kube, typeOf(kind), namespace);
  const created = ({ metadata }: TfObjectOf[K]): string => metadata.creationTimestamp ?? '';
  return found.sort((a, b) => created(b).localeCompare(created(a)));
}

/** The cluster and namespace in which a command looks up objects. */
export interface TfLookupScope {
  kube: KubeClient;
  namespace: string;
  formatCommand: (command: string) => string;
}

/** Gets an object by name. @throws CliError with similar names as a hint if the object does not exist */
export async function getTf<K extends TfKind>(
  { kube, namespace, formatCommand }: TfLookupScope,
  kind: K,
  name: string,
): Promise<TfObjectOf[K]> {
  const object = await kube.get<TfObjectOf[K]>(tfKey(kind, namespace, name));
  if (object !== undefined) return object;
  throw await buildMissingObjectError(kube, [TERRAFORM_KIND_NAMES[kind]], { namespace, name, formatCommand });
}
