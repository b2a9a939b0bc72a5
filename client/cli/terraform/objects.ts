/** Looks up objects of the Terraform kinds for CLI commands. */
import { matchesKindName } from '../../../api/core/kind-descriptor.js';
import { findSimilarNames } from '../../../api/core/similar-names.js';
import { TERRAFORM_KIND_NAMES } from '../../../api/terraform/kind-names.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../../api/terraform/schema/run-trigger.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { KubeClient } from '../../../kube/client.js';
import type { ObjectKey } from '../../../kube/object.js';
import { CliError, usageError } from '../core/cli-error.js';
import { listAll } from '../core/list-all.js';

/** Maps each kind to its object type. */
export interface TfObjectOf {
  Workspace: Workspace;
  TerraformRun: TerraformRun;
  RunTask: RunTask;
  RunTrigger: RunTrigger;
  NotificationTarget: NotificationTarget;
}

export type TfKind = keyof TfObjectOf;

export const TF_KINDS = Object.keys(TERRAFORM_KIND_NAMES) as TfKind[];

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

/** Returns the human-readable name of a kind. */
export const tfKindDisplayName = (kind: TfKind): string => TERRAFORM_KIND_NAMES[kind].word;

/** Resolves a kind name given on the command line. */
export const parseTfKind = (word: string): TfKind | undefined =>
  TF_KINDS.find((kind) => matchesKindName(TERRAFORM_KIND_NAMES[kind], word));

/**
 * Parses `NAME` or `KIND/NAME`.
 *
 * @throws CliError if the kind is not one of `kinds`
 */
export function parseTfName(text: string, kinds: readonly TfKind[]): { kind?: TfKind; name: string } {
  const slash = text.indexOf('/');
  if (slash === -1) return { name: text };
  const kind = parseTfKind(text.slice(0, slash));
  if (kind !== undefined && kinds.includes(kind)) return { kind, name: text.slice(slash + 1) };
  throw usageError(
    `"${text}" does not name a ${kinds.map(tfKindDisplayName).join(' or ')}`,
    `specify a name, or ${kinds.map((each) => `${tfKindDisplayName(each).replaceAll(' ', '')}/NAME`).join(' or ')}; use -n for the namespace`,
  );
}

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
  const names = (await listTf(kube, kind, namespace)).map(({ metadata }) => metadata.name);
  const similar = findSimilarNames(name, names);
  const { word, words } = TERRAFORM_KIND_NAMES[kind];
  throw new CliError(`${word} "${name}" not found in namespace ${namespace}`, {
    hints: [
      similar.length > 0
        ? `did you mean ${similar.map((other) => `"${other}"`).join(', ')}?`
        : names.length === 0
          ? `the namespace has no ${words}; select another one with -n NAMESPACE`
          : `list them: ${formatCommand(`tf get ${words.replaceAll(' ', '')}`)}`,
    ],
  });
}
