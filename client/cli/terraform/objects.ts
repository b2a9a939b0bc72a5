/** The objects of Terraform runs, as commands look for them. */
import { isCalled } from '../../../api/core/kind-descriptor.js';
import { nearNames } from '../../../api/core/near.js';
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

/** Types of the kinds, by name. */
export interface TfObjectOf {
  Workspace: Workspace;
  TerraformRun: TerraformRun;
  RunTask: RunTask;
  RunTrigger: RunTrigger;
  NotificationTarget: NotificationTarget;
}

/** A kind of Terraform runs. */
export type TfKind = keyof TfObjectOf;

/** All of them. */
export const TF_KINDS = Object.keys(TERRAFORM_KIND_NAMES) as TfKind[];

const typeOf = (kind: TfKind): { apiVersion: string; kind: TfKind } => {
  const { group, version } = TERRAFORM_KIND_NAMES[kind];
  return { apiVersion: `${group}/${version}`, kind };
};

/** Kind and apiVersion of a run, for a watch. */
export const RUN_TYPE = typeOf('TerraformRun');

/** Key of an object. */
export const tfKey = (kind: TfKind, namespace: string, name: string): ObjectKey => ({
  ...typeOf(kind),
  namespace,
  name,
});

/** What a person calls one of a kind. */
export const tfWordOf = (kind: TfKind): string => TERRAFORM_KIND_NAMES[kind].word;

/** The kind that a word of the command line means. */
export const tfKindOf = (word: string): TfKind | undefined =>
  TF_KINDS.find((kind) => isCalled(TERRAFORM_KIND_NAMES[kind], word));

/**
 * The name in `NAME` or `KIND/NAME`.
 *
 * @throws CliError when a kind is given that is none of these
 */
export function tfNameOf(text: string, kinds: readonly TfKind[]): { kind?: TfKind; name: string } {
  const slash = text.indexOf('/');
  if (slash === -1) return { name: text };
  const kind = tfKindOf(text.slice(0, slash));
  if (kind !== undefined && kinds.includes(kind)) return { kind, name: text.slice(slash + 1) };
  throw usageError(
    `"${text}" does not name a ${kinds.map(tfWordOf).join(' or ')}`,
    `give a name, or ${kinds.map((each) => `${tfWordOf(each).replaceAll(' ', '')}/NAME`).join(' or ')}; a namespace goes after -n`,
  );
}

/** All objects of a kind, in a namespace or (undefined) in all, the newest first. */
export async function listTf<K extends TfKind>(
  kube: KubeClient,
  kind: K,
  namespace: string | undefined,
): Promise<TfObjectOf[K][]> {
  const found = await listAll<TfObjectOf[K]>(kube, typeOf(kind), namespace);
  const created = ({ metadata }: TfObjectOf[K]): string => metadata.creationTimestamp ?? '';
  return found.sort((a, b) => created(b).localeCompare(created(a)));
}

/** Where a command looks. */
export interface TfPlace {
  kube: KubeClient;
  namespace: string;
  say: (command: string) => string;
}

/** An object by name. @throws CliError that suggests near names when it is not there */
export async function getTf<K extends TfKind>(
  { kube, namespace, say }: TfPlace,
  kind: K,
  name: string,
): Promise<TfObjectOf[K]> {
  const object = await kube.get<TfObjectOf[K]>(tfKey(kind, namespace, name));
  if (object !== undefined) return object;
  const names = (await listTf(kube, kind, namespace)).map(({ metadata }) => metadata.name);
  const near = nearNames(name, names);
  const { word, words } = TERRAFORM_KIND_NAMES[kind];
  throw new CliError(`there is no ${word} "${name}" in namespace ${namespace}`, {
    hints: [
      near.length > 0
        ? `did you mean ${near.map((other) => `"${other}"`).join(', ')}?`
        : names.length === 0
          ? `the namespace has no ${words} at all; choose another one with -n NAMESPACE`
          : `see what is there: ${say(`tf get ${words.replaceAll(' ', '')}`)}`,
    ],
  });
}
