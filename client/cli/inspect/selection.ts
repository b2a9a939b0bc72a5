/** Turns `NAME`, `KIND`, `KIND/NAME`, `-A` and `-l` into objects (O12.1). */
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { CliError, usageError } from '../core/cli-error.js';
import type { CommandContext } from '../core/context.js';
import type { CliKind } from '../core/kind-support.js';
import { buildMissingObjectError } from '../core/not-found.js';
import { listBuiltInKinds, listDefaultKinds, searchKind } from './kinds.js';
import type { InspectFlags, InspectRequest } from './request.js';
import { openKindSource, type KindSource } from './source.js';

export type Selection =
  /** Whole kinds, which have not been read yet. */
  | { by: 'kind'; sources: KindSource[] }
  /** At least one object. */
  | { by: 'name'; name: string; matches: Match[] };

export interface Match {
  source: KindSource;
  object: KubeObject;
}

/** Flags that select the runs of one owner. */
const OWNER_FLAGS = {
  plan: { kind: 'DRPlanExecution', words: 'executions', read: (spec: OwnedSpec) => spec.planRef },
  workspace: { kind: 'TerraformRun', words: 'runs', read: (spec: OwnedSpec) => spec.workspaceRef?.name },
} as const;

interface OwnedSpec {
  planRef?: string;
  workspaceRef?: { name?: string };
}

const listOwnerFlags = (flags: InspectFlags): (keyof typeof OWNER_FLAGS)[] =>
  (['plan', 'workspace'] as const).filter((flag) => flags[flag] !== undefined);

export const matchesOwner = ({ spec = {} }: KubeObject, flags: InspectFlags): boolean =>
  listOwnerFlags(flags).every((flag) => OWNER_FLAGS[flag].read(spec as OwnedSpec) === flags[flag]);

/** @throws CliError if the arguments are invalid, or if no object has the name */
export async function resolveSelection(context: CommandContext, request: InspectRequest): Promise<Selection> {
  const { scope, verb, flags } = request;
  const { word, name } = splitTarget(request);
  if (word === undefined) {
    const [owner] = listOwnerFlags(flags);
    const kinds =
      owner === undefined
        ? await listDefaultKinds(context, scope, verb)
        : listBuiltInKinds(scope).filter(({ kind }) => kind === OWNER_FLAGS[owner].kind);
    return selectKinds(context, kinds, flags);
  }
  const canBeName = verb !== 'get' || scope === 'placement' || scope === 'migration';
  if (name === undefined && canBeName) return resolveBareWord(context, request, word);
  const search = await searchKind(context, scope, word);
  if (search.found === undefined) throw search.error;
  if (name === undefined) return selectKinds(context, [search.found], flags);
  return requireMatches(context, name, await findByName(context, [search.found], { name, flags }));
}

function splitTarget({ target, name }: InspectRequest): { word?: string; name?: string } {
  if (target === undefined) return {};
  const parts = [...target.split('/'), ...(name === undefined ? [] : [name])];
  if (parts.length > 2 || parts.includes(''))
    throw usageError(
      `"${[target, name ?? []].flat().join(' ')}" is not of the form NAME, KIND or KIND/NAME`,
      'name one object, and use -n for the namespace',
    );
  return { word: parts[0], name: parts[1] };
}

/** A name wins over a kind, so that an object called `run` keeps working. `-A` and `-l` reverse that. */
async function resolveBareWord(
  context: CommandContext,
  request: InspectRequest,
  word: string,
): Promise<Selection> {
  const { scope, verb, flags } = request;
  const prefersKind = flags.allNamespaces === true || flags.selector !== undefined;
  const early = prefersKind ? await searchKind(context, scope, word) : undefined;
  if (early?.found !== undefined) return selectKinds(context, [early.found], flags);
  if (early !== undefined && flags.selector !== undefined) throw early.error;

  const named = await findByName(context, await listDefaultKinds(context, scope, verb), {
    name: word,
    flags,
  });
  const late = named.matches.length > 0 ? undefined : (early ?? (await searchKind(context, scope, word)));
  return late?.found === undefined
    ? requireMatches(context, word, named)
    : selectKinds(context, [late.found], flags);
}

async function selectKinds(
  context: CommandContext,
  kinds: readonly CliKind[],
  flags: InspectFlags,
): Promise<Selection> {
  for (const flag of listOwnerFlags(flags)) {
    const { kind, words } = OWNER_FLAGS[flag];
    if (kinds.some((each) => each.kind !== kind))
      throw usageError(`--${flag} applies only to ${words}`, `remove it, or use "get ${words}"`);
  }
  return {
    by: 'kind',
    sources: await Promise.all(kinds.map((kind) => openKindSource(context, kind, flags))),
  };
}

interface NameSearch {
  matches: Match[];
  /** The kinds that could be read. */
  sources: KindSource[];
  /** Why the first of the other kinds could not be read. */
  failure: Error | undefined;
}

/** A bare name must also work for a user who may read only some of its kinds, and on a cluster that lacks a CRD. */
async function findByName(
  context: CommandContext,
  kinds: readonly CliKind[],
  { name, flags }: { name: string; flags: InspectFlags },
): Promise<NameSearch> {
  const [filter] = [...(flags.selector === undefined ? [] : ['selector']), ...listOwnerFlags(flags)];
  if (filter !== undefined)
    throw usageError(`--${filter} cannot be combined with the name "${name}"`, 'pass only the kind');
  const results = await Promise.all(
    kinds.map(async (kind) => {
      const source = await openKindSource(context, kind, flags);
      try {
        return { source, objects: await source.find(name) };
      } catch (error) {
        if (error instanceof KubeError && (error.code === 403 || error.reason === 'KindNotFound'))
          return { source, failure: error };
        throw error;
      }
    }),
  );
  return {
    matches: results.flatMap(({ source, objects = [] }) => objects.map((object) => ({ source, object }))),
    sources: results.flatMap(({ source, objects }) => (objects === undefined ? [] : [source])),
    failure: results.find(({ failure }) => failure !== undefined)?.failure,
  };
}

async function requireMatches(
  { formatCommand }: CommandContext,
  name: string,
  { matches, sources, failure }: NameSearch,
): Promise<Selection> {
  if (matches.length > 0) return { by: 'name', name, matches };
  const [first] = sources;
  if (first === undefined)
    throw failure ?? new CliError(`"${name}" not found: the cluster has no kinds with flows`);
  const kinds = sources.map(({ kind }) => kind);
  const error = await buildMissingObjectError(first.cluster.kube, kinds, {
    namespace: first.namespace,
    name,
    formatCommand,
  });
  if (failure === undefined) throw error;
  throw new CliError(error.message, {
    hints: [...error.hints, `not every kind could be searched: ${failure.message}`],
  });
}

/** Reads a source in the order of `get`: runs newest first, and other kinds by namespace and name. */
export async function listInOrder<Shown>(
  source: KindSource,
  { scope, flags }: InspectRequest,
  show: (object: KubeObject) => Shown,
): Promise<Shown[]> {
  const all = await source.list((object) => {
    const { namespace = '', name, creationTimestamp: created = '' } = object.metadata;
    return matchesOwner(object, flags)
      ? [{ place: `${namespace}/${name}`, created, shown: show(object) }]
      : [];
  });
  const isNewestFirst = scope === 'tf' || source.support.isNewestFirst === true;
  all.sort((a, b) => (isNewestFirst ? b.created.localeCompare(a.created) : a.place.localeCompare(b.place)));
  return all.map(({ shown }) => shown);
}

export async function readMatches(selection: Selection, request: InspectRequest): Promise<Match[]> {
  if (selection.by === 'name') return selection.matches;
  const lists = selection.sources.map((source) =>
    listInOrder(source, request, (object) => ({ source, object })),
  );
  return (await Promise.all(lists)).flat();
}

export const listSources = (selection: Selection): KindSource[] =>
  selection.by === 'kind' ? selection.sources : [...new Set(selection.matches.map(({ source }) => source))];

export function reportNoneFound(
  { terminal }: CommandContext,
  selection: Selection,
  { flags }: InspectRequest,
): void {
  const sources = listSources(selection);
  const namespaced = sources.find(({ kind }) => kind.scope === 'Namespaced');
  const where =
    namespaced?.namespace === undefined ? ' in any namespace' : ` in namespace ${namespaced.namespace}`;
  const labels = flags.selector === undefined ? '' : ` with the labels ${flags.selector}`;
  const words = sources.map(({ kind }) => kind.words).join(', ') || 'kinds with flows';
  terminal.note(`no ${words}${labels}${namespaced === undefined ? '' : where}`);
  const disambiguation = sources.length === 1 ? sources[0]?.kind.disambiguation : undefined;
  if (disambiguation !== undefined) terminal.note(disambiguation);
}
