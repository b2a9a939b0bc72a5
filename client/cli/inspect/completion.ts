/** Completes the names of kinds and objects (O12.9). */
import type { Command } from 'commander';
import type { CommandContext } from '../core/context.js';
import type { CliKind } from '../core/kind-support.js';
import { toKindArgument, typeOfKind } from '../core/kind-words.js';
import type { ValuePosition } from '../core/work/completion.js';
import { listBuiltInKinds, listDefaultKinds, listOperatorKinds, searchKind } from './kinds.js';
import type { InspectVerb, ScopeName } from './request.js';
import { openKindSource } from './source.js';

const MAX_NAMES = 500;

/** Arguments and options with these names take the name of an object of the kind that the same word selects. */
const KIND_WORDS: Readonly<Record<string, string>> = {
  plan: 'plan',
  execution: 'execution',
  workspace: 'workspace',
  run: 'run',
  task: 'runtask',
  placement: 'placement',
  migration: 'migration',
};

const scopeOf = ({ parent }: Command): ScopeName =>
  parent?.parent === null ? 'all' : (parent?.name() as ScopeName);

/** Lists the candidates for an argument or for the value of an option. The caller filters them by prefix. */
export async function listValueCompletions(
  context: CommandContext,
  position: ValuePosition,
): Promise<string[]> {
  const { command, name, isOption, earlier, signal } = position;
  if (isOption && name === 'namespace') {
    const { kube } = await context.openCluster();
    const { items } = await kube.list({ apiVersion: 'v1', kind: 'Namespace' }, { limit: MAX_NAMES, signal });
    return items.map(({ metadata }) => metadata.name);
  }
  // The option --placement names a Placement of Open Cluster Management.
  const word = isOption && name === 'placement' ? undefined : KIND_WORDS[name];
  if (word !== undefined) return listNamesOf(context, 'all', word, signal);
  if (isOption) return [];
  if (name === 'kind/name') return listTargets(context, 'flow', position);
  if (command.registeredArguments[0]?.name() !== 'target') return [];
  return name === 'target'
    ? listTargets(context, scopeOf(command), position)
    : listNamesOf(context, scopeOf(command), earlier[0] ?? '', signal);
}

async function listTargets(
  context: CommandContext,
  scope: ScopeName,
  { command, typed, signal }: ValuePosition,
): Promise<string[]> {
  if (typed.includes('/')) {
    const [word = ''] = typed.split('/');
    return (await listNamesOf(context, scope, word, signal)).map((name) => `${word}/${name}`);
  }
  if (scope === 'flow') return listFlowTargets(context, command, signal);
  const verb = command.name() as InspectVerb;
  const takesName = verb !== 'get' || scope === 'placement' || scope === 'migration';
  const nameKinds = takesName ? await listDefaultKinds(context, scope, verb) : [];
  const names = await Promise.all(nameKinds.map((kind) => orNothing(listNames(context, kind, signal))));
  const known = [...names.flat(), ...listBuiltInKinds(scope).map(toWord)];
  // Listing all CRDs is slow, so it must not delay the completion of a name.
  const wantsMore = scope === 'all' && (!takesName || !known.some((word) => word.startsWith(typed)));
  return wantsMore ? [...known, ...(await orNothing(listOperatorKinds(context, signal))).map(toWord)] : known;
}

async function listFlowTargets(
  context: CommandContext,
  command: Command,
  signal: AbortSignal,
): Promise<string[]> {
  const kinds = (await listOperatorKinds(context, signal)).filter(({ role }) => role === 'flows');
  const lists = kinds.map(async (kind) =>
    (await orNothing(listNames(context, kind, signal))).map((name) => `${kind.word}/${name}`),
  );
  const takesKind = command.registeredArguments[0]?.name() === 'target';
  return [...(takesKind ? kinds.map(toWord) : []), ...(await Promise.all(lists)).flat()];
}

/** Kinds are still offered without a cluster, or without the permission to list something. */
const orNothing = <T>(list: Promise<T[]>): Promise<T[]> => list.catch(() => []);

const toWord = ({ words }: CliKind): string => toKindArgument(words);

async function listNamesOf(
  context: CommandContext,
  scope: ScopeName,
  word: string,
  signal: AbortSignal,
): Promise<string[]> {
  const { found } = await searchKind(context, scope, word, signal);
  return found === undefined ? [] : listNames(context, found, signal);
}

async function listNames(context: CommandContext, kind: CliKind, signal: AbortSignal): Promise<string[]> {
  const { cluster, namespace } = await openKindSource(context, kind, {});
  const { items } = await cluster.kube.list(typeOfKind(kind), {
    namespace,
    limit: MAX_NAMES,
    metadataOnly: true,
    signal,
  });
  return items.map(({ metadata }) => metadata.name);
}
