/** Describes an action for a reader who does not know its YAML. This file loads the action schemas. */
import { stringify } from 'yaml';
import { isObject } from '../../core/json.js';
import { formatTruncatedList } from '../../core/text.js';
import type { ViewFact } from '../../core/view/model.js';
import { toFacts } from '../../core/view/model.js';
import { joinParts } from '../../core/view/parts.js';
import { blockOf, changesNothing, operationOf, rollbackOf } from '../actions/action-defaults.js';
import { findDescriptor } from '../actions/table.js';
import { describePrincipal, listTokenUses } from '../cloud/token-uses.js';
import { RenderError } from '../template/render.js';
import { renderDocuments } from '../template/render-yaml.js';
import { redactDefinition } from './redact-definition.js';
import type { Action, ActionType } from '../types.js';
import { isPassive } from '../undo/action-effect.js';
import { namingScope } from '../validate/sample.js';
import { hideSecretArguments, hideSecretText } from './secret-text.js';
import { lacksUndo, needsNoUndo } from '../undo/missing-undo.js';

const MAX_NAMED_OBJECTS = 5;

const VERBS = new Map([
  ['Create', 'Creates'],
  ['Apply', 'Applies'],
  ['Patch', 'Patches'],
  ['Replace', 'Replaces'],
  ['Delete', 'Deletes'],
  ['Stop', 'Stops'],
  ['Start', 'Starts'],
  ['ConfirmStopped', 'Checks the stop of'],
  ['SuspendGitOps', 'Suspends what would undo a move of'],
]);

const verbOf = (action: Action): string =>
  VERBS.get(operationOf(action) ?? '') ?? `Writes (${operationOf(action)})`;
const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

function describeClusternetWrite(action: Action): string {
  const { name, namespace } = blockOf(action) as { name?: string; namespace?: string };
  return `${verbOf(action)} ${action.type} ${joinParts('/', namespace, name)}`;
}

/** Each gets the action and the `summary` of its type. */
const SENTENCES: Record<ActionType, (action: Action, summary: string) => string> = {
  HTTP: (_, summary) => `Sends ${summary}`,
  Job: ({ job }, summary) =>
    `Runs ${summary || `a Job with ${listImages(job?.template)}`} in namespace ${job?.namespace || 'default'}`,
  Localization: describeClusternetWrite,
  Globalization: describeClusternetWrite,
  HelmChart: describeClusternetWrite,
  Subscription: describeClusternetWrite,
  KubernetesResource: (action, summary) => {
    const isScale = action.resource?.subresource === 'scale';
    const objects = listObjects(action.resource?.manifest ?? '', isScale);
    return joinParts('; ', `${isScale ? 'Scales' : verbOf(action)} ${objects}`, summary);
  },
  Wait: (_, summary) => `Waits ${summary}`,
  Notify: (_, summary) => `Sends a notification ${summary}`,
  Approval: ({ approval }, summary) =>
    `Asks “${hideSecretText(approval?.message ?? '')}” and needs ${summary}`,
  Plan: (_, summary) => capitalize(summary),
  Terraform: (_, summary) => `Terraform ${summary}`,
  Failover: (_, summary) => `A failover ${summary}`,
  Relocate: (_, summary) => `A relocation ${summary}`,
  Exec: (_, summary) => `Runs ${summary}`,
  Workloads: (action, summary) => `${verbOf(action)} ${summary}`,
};

export function describeAction(action: Action): string {
  const [descriptor, block] = [findDescriptor(action.type), blockOf(action)];
  if (descriptor === undefined || block === undefined) return `An action of type ${action.type}`;
  // Once the words of a command are joined, nothing shows where a secret ends.
  const { command } = block as { command?: unknown };
  const shown = Array.isArray(command) ? { ...block, command: hideSecretArguments(command) } : block;
  return SENTENCES[action.type as ActionType](action, hideSecretText(descriptor.summary?.(shown) ?? ''));
}

function listImages(template: unknown): string {
  const pod = ['spec', 'template', 'spec', 'containers'].reduce<unknown>(
    (value, key) => (isObject(value) ? value[key] : undefined),
    template,
  );
  const images = (Array.isArray(pod) ? pod : []).filter(isObject).map(({ image }) => String(image));
  return images.join(', ') || 'no container';
}

function listObjects(manifest: string, isScale: boolean): string {
  try {
    const objects = renderDocuments(manifest, namingScope([manifest]))
      .flatMap((document) =>
        isObject(document) && Array.isArray(document.items) ? (document.items as unknown[]) : [document],
      )
      .filter(isObject)
      .map(({ kind, metadata, spec }) => {
        const { namespace, name } = (isObject(metadata) ? metadata : {}) as {
          namespace?: string;
          name?: string;
        };
        const object =
          name === undefined
            ? joinParts(' in namespace ', `each ${String(kind)}`, namespace)
            : `${String(kind)} ${joinParts('/', namespace, name)}`;
        return isScale && isObject(spec) ? `${object} to ${String(spec.replicas)}` : object;
      });
    return formatTruncatedList(objects, MAX_NAMED_OBJECTS);
  } catch (error) {
    if (!(error instanceof RenderError)) throw error;
    return `a manifest that cannot be read (${hideSecretText(error.message)})`;
  }
}

/** Where the action acts, and as whom, as far as its sentence does not show that. */
export function describeActionTarget(action: Action): string {
  const { target, site, type, wait, http } = action;
  const isInCluster =
    operationOf(action) !== undefined ||
    type === 'Job' ||
    type === 'Exec' ||
    (wait?.for ?? http?.service) !== undefined;
  return joinParts(
    ', ',
    target === undefined
      ? isInCluster && 'this cluster'
      : `the cluster of Secret ${target.kubeconfigSecretRef.name}`,
    site && `from site ${site.name}`,
    ...listTokenUses(action).map((use) => `as ${describePrincipal(use)}`),
  );
}

const AUTOMATIC_UNDO: Partial<Record<ActionType, string>> = {
  Plan: 'Reverts the nested run',
  Failover: 'Moves the applications back',
  Relocate: 'Moves the applications back',
};

export function describeUndo(action: Action): string {
  const rollback = rollbackOf(action);
  if (rollback !== undefined) {
    const isElsewhere = rollback.target?.kubeconfigSecretRef.name !== action.target?.kubeconfigSecretRef.name;
    return joinParts('; target: ', describeAction(rollback), isElsewhere && describeActionTarget(rollback));
  }
  if (lacksUndo(action, changesNothing(action))) return 'None: a revert stops here';
  if (action.job !== undefined) return 'Deletes the Job';
  if (isPassive(action) || changesNothing(action) || (needsNoUndo(action) && action.resource === undefined))
    return 'Not needed';
  if (action.terraform?.undo === 'Destroy')
    return `Destroys ${action.terraform.targets?.join(', ') || "everything in the workspace's state"}`;
  const operation = operationOf(action);
  if (operation === undefined) return AUTOMATIC_UNDO[action.type as ActionType] ?? 'Automatic';
  if (operation === 'Create') return 'Deletes what it created';
  return operation === 'Delete' ? 'Creates the deleted objects again' : 'Restores the prior state';
}

/** The definitions of an action and its rollback, for an operator who must do the step by hand. */
export const listActionDefinitions = (action: Action): ViewFact[] =>
  toFacts({ Definition: formatBlock(action), 'Definition of the undo': formatBlock(rollbackOf(action)) });

function formatBlock(action: Action | undefined): string | undefined {
  const block = action && blockOf(action);
  if (block === undefined) return undefined;
  if (findDescriptor(action?.type)?.carriesSecret?.(block) === true)
    return '# Not shown, because it may contain a secret. Read the DRWorkflow.';
  return stringify(redactDefinition(block), { lineWidth: 0 }).trimEnd();
}
