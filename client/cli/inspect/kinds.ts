/** The kinds that each command group serves, and the code that each system contributes. */
import { errorMessage } from '../../../api/core/errors.js';
import { GROUP } from '../../../api/core/group.js';
import { findSimilarNames } from '../../../api/core/similar-names.js';
import { ALL_KIND_NAMES } from '../../../api/kind-names.js';
import { MIGRATION_NAME } from '../../../api/migration/names.js';
import { RAMEN_GROUP } from '../../../api/placement/names.js';
import { TERRAFORM_GROUP } from '../../../api/terraform/kind-names.js';
import { usageError } from '../core/cli-error.js';
import type { CommandContext } from '../core/context.js';
import type { CliKind, KindSupport } from '../core/kind-support.js';
import { namesKind, toKindArgument } from '../core/kind-words.js';
import { discoverFlowKinds, resolveFlowKind } from '../task-flow/kinds.js';
import type { InspectVerb, ScopeName } from './request.js';

interface Scope {
  /** Undefined means all API groups. */
  group?: string;
  /** For `get`, the kinds that it lists without an argument. For the other verbs, those that a bare name refers to. */
  defaults: Record<InspectVerb, readonly string[]>;
  aliases?: Readonly<Record<string, string>>;
}

const forAllVerbs = (...kinds: string[]): Scope['defaults'] => ({
  get: kinds,
  describe: kinds,
  explain: kinds,
  watch: kinds,
});

const SCOPES: Record<Exclude<ScopeName, 'flow'>, Scope> = {
  all: {
    defaults: {
      get: ['DRPlan', 'DRPlanExecution', 'DRWorkflow'],
      describe: ['DRPlanExecution', 'DRPlan', 'DRWorkflow'],
      explain: ['DRPlanExecution', 'DRPlan', 'DRTrigger'],
      watch: ['DRPlanExecution'],
    },
  },
  tf: {
    group: TERRAFORM_GROUP,
    defaults: {
      ...forAllVerbs('TerraformRun', 'Workspace'),
      get: ['Workspace', 'TerraformRun'],
      watch: ['TerraformRun'],
    },
    aliases: {
      task: 'runtask',
      tasks: 'runtask',
      trigger: 'runtrigger',
      triggers: 'runtrigger',
      target: 'notificationtarget',
      targets: 'notificationtarget',
    },
  },
  placement: { group: RAMEN_GROUP, defaults: forAllVerbs('DRPlacementControl') },
  migration: { group: MIGRATION_NAME.group, defaults: forAllVerbs(MIGRATION_NAME.kind) },
};

/** The kinds of a group that are known without a cluster. */
export const listBuiltInKinds = (scope: ScopeName): CliKind[] =>
  scope === 'flow' ? [] : ALL_KIND_NAMES.filter(({ group }) => group === (SCOPES[scope].group ?? group));

export const listOperatorKinds = async (context: CommandContext, signal?: AbortSignal): Promise<CliKind[]> =>
  discoverFlowKinds(await context.openCluster(), signal);

export async function listDefaultKinds(
  context: CommandContext,
  scope: ScopeName,
  verb: InspectVerb,
): Promise<CliKind[]> {
  if (scope === 'flow') return (await listOperatorKinds(context)).filter(({ role }) => role === 'flows');
  const known = listBuiltInKinds(scope);
  return SCOPES[scope].defaults[verb].flatMap((name) => known.find(({ kind }) => kind === name) ?? []);
}

type KindSearch = { found: CliKind } | { found: undefined; error: Error };

/**
 * Resolves a word to a kind. The built-in names come first, because the other sources need the schemas or a list of all
 * CRDs. Drover's own kinds therefore win over those of an operator, which `PLURAL.GROUP` still selects.
 */
export async function searchKind(
  context: CommandContext,
  scope: ScopeName,
  word: string,
  signal?: AbortSignal,
): Promise<KindSearch> {
  if (scope === 'flow') return resolveFlowKind(await listOperatorKinds(context, signal), word);
  const { aliases = {} } = SCOPES[scope];
  const spelling = Object.hasOwn(aliases, word) ? aliases[word]! : word;
  const builtIn = listBuiltInKinds(scope);
  const found = builtIn.find((kind) => namesKind(kind, spelling));
  if (found !== undefined) return { found };
  if (scope !== 'all') return { found, error: buildUnknownKindError(word, builtIn) };

  const { ALL_KINDS } = await import('../../../api/kinds.js');
  const described = ALL_KINDS.find((kind) => namesKind(kind, word));
  if (described !== undefined) return { found: described };
  const hints: string[] = [];
  const operatorKinds = await listOperatorKinds(context, signal).catch((error: unknown) => {
    hints.push(`the kinds of operators could not be listed: ${errorMessage(error)}`);
    return [];
  });
  return operatorKinds.some((kind) => namesKind(kind, word))
    ? resolveFlowKind(operatorKinds, word, { withRescues: true })
    : { found: undefined, error: buildUnknownKindError(word, [...ALL_KINDS, ...operatorKinds], hints) };
}

function buildUnknownKindError(
  word: string,
  kinds: readonly CliKind[],
  hints: readonly string[] = [],
): Error {
  const words = kinds.map((kind) => toKindArgument(kind.words));
  const [similar] = findSimilarNames(word, words, 1);
  return usageError(
    `unknown kind "${word}"; expected one of ${words.join(', ')}`,
    similar === undefined ? 'to select one object, use KIND/NAME' : `did you mean "${similar}"?`,
    ...hints,
  );
}

export async function loadKindSupport({ group, kind, role }: CliKind): Promise<KindSupport> {
  if (role !== undefined)
    return role === 'flows' ? (await import('../task-flow/kind-support.js')).FLOW_SUPPORT : {};
  switch (group) {
    case GROUP:
      return (await import('../plan/kind-support.js')).PLAN_SUPPORT[kind] ?? {};
    case TERRAFORM_GROUP:
      return (await import('../terraform/kind-support.js')).findTerraformSupport(kind);
    case RAMEN_GROUP:
      return (await import('../placement/kind-support.js')).findPlacementSupport(kind);
    case MIGRATION_NAME.group:
      return (await import('../migration/kind-support.js')).MIGRATION_SUPPORT;
    default:
      return {};
  }
}
