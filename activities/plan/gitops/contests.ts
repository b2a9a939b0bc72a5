/** The one rule for all plans: a field is contested if a syncer declares it and does not ignore it (S19.2). */
import { isDeepStrictEqual } from 'node:util';
import { getOwn, isObject, parseJson } from '../../../api/core/json.js';
import { listManifestFields, type FieldPath } from '../../../api/plan/effects/fields.js';
import { joinPointer } from '../../../api/core/documents/json-pointer.js';
import type { GitOps } from '../../../api/plan/gitops.js';
import type { KubeObject } from '../../../kube/object.js';
import type { ObjectTask } from '../objects/object-task.js';
import { isIgnored, listSyncOptions } from './ignore-rules.js';
import { findSuspension, isActive, isVisible, type Syncer, type SyncerFinder } from './syncers.js';

/** A field that a step writes. */
export interface Field {
  /** As the cluster has it, with its managedFields. */
  object: KubeObject;
  path: FieldPath;
  /** The step removes this entry of a map of strings, such as an annotation. */
  isRemoved?: boolean;
}

export interface Contest {
  syncer: Syncer;
  fields: Field[];
}

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** The built-in maps that are owned as a whole. */
const ATOMIC_MAPS = ['selector', 'nodeSelector'];
const STRING_MAPS = ['annotations', 'labels', 'data'];

const indexOfItem = (list: unknown[], name: string): number =>
  list.findIndex((item) => getOwn(item, 'name') === name);

const stepInto = (value: unknown, name: string): unknown =>
  Array.isArray(value) ? value[indexOfItem(value, name)] : getOwn(value, name);

export const readField = (object: unknown, path: FieldPath): unknown => path.reduce(stepInto, object);

/** The path with an index for each list item. */
export const toIndexedPath = ({ object, path }: Field): FieldPath =>
  path.map((name, depth) => {
    const parent = readField(object, path.slice(0, depth));
    return Array.isArray(parent) ? String(indexOfItem(parent, name)) : name;
  });

/** The smallest object that has a value in a field. */
export const nestValue = (path: FieldPath, value: unknown): Partial<KubeObject> =>
  path.reduceRight((inner, name) => ({ [name]: inner }), value) as Partial<KubeObject>;

/** Such as `shop/Deployment/web /spec/replicas`. */
export const formatField = (field: Field): string => {
  const { kind, metadata } = field.object;
  return `${[metadata.namespace ?? [], kind, metadata.name].flat().join('/')} ${joinPointer(toIndexedPath(field))}`;
};

/** The fields of an existing object to which a task gives another value. */
export function listChangedFields(
  { object, operation, patchType, subresource }: ObjectTask,
  live: KubeObject,
): Field[] {
  if (operation === 'Create' || operation === 'Delete' || subresource === 'status') return [];
  return listManifestFields(object, { keepsListItems: operation !== 'Patch' || patchType === 'strategic' })
    .filter((path) => !isDeepStrictEqual(readField(object, path) ?? undefined, readField(live, path)))
    .map((path) => ({
      object: live,
      path,
      ...(readField(object, path) === null && STRING_MAPS.includes(path.at(-2) ?? '') && { isRemoved: true }),
    }));
}

function isInFieldSet(fieldSet: unknown, { object, path }: Field): boolean {
  let node = fieldSet;
  for (const [depth, name] of path.entries()) {
    if (!isObject(node)) return false;
    const isList = Array.isArray(readField(object, path.slice(0, depth)));
    if (depth > 0 && Object.keys(node).length === 0)
      return isList || ATOMIC_MAPS.includes(path[depth - 1] ?? '');
    node = node[isList ? `k:${JSON.stringify({ name })}` : `f:${name}`];
  }
  return node !== undefined;
}

/** Whether the cluster shows that Git has the field. It no longer does once another client has changed the value. */
export function isDeclared({ kind, manager, object: syncer }: Syncer, field: Field): boolean {
  // An ApplicationSet replaces the whole spec of its Applications.
  if (kind === 'ApplicationSet') return field.path[0] === 'spec';
  const { annotations = {}, managedFields = [] } = field.object.metadata;
  const entries = managedFields.filter((entry) => entry.manager === manager);
  if (kind === 'Application') {
    const options = [
      ...(syncer === undefined ? [] : listSyncOptions(syncer)),
      ...(annotations['argocd.argoproj.io/sync-options']?.split(/\s*,\s*/) ?? []),
    ];
    if (options.includes('Replace=true')) return true;
    // A client-side apply also owns the fields that the server has defaulted, but it records what Git has.
    const applied = parseJson(annotations[LAST_APPLIED] ?? '');
    if (isObject(applied) && !entries.some(({ operation }) => operation === 'Apply'))
      return readField(applied, field.path) !== undefined;
  }
  return entries.some(({ fieldsV1 }) => isInFieldSet(fieldsV1, field));
}

export interface ContestOptions {
  finder: SyncerFinder;
  gitOps?: GitOps | undefined;
  /** Whether Git had the field before another client took it. */
  wasDeclared?: ((syncer: Syncer, field: Field) => boolean) | undefined;
}

/** The syncers that would put back one of the fields, also those that are suspended now. */
export async function findContests(
  fields: readonly Field[],
  { finder, gitOps, wasDeclared }: ContestOptions,
): Promise<Contest[]> {
  const contests = new Map<string, Contest>();
  const syncers = await Promise.all(fields.map(({ object }) => finder.of(object)));
  for (const [index, field] of fields.entries())
    for (const syncer of syncers[index] ?? []) {
      if (gitOps?.uncontested?.includes(syncer.id) === true) continue;
      if (!isDeclared(syncer, field) && wasDeclared?.(syncer, field) !== true) continue;
      if (isVisible(syncer) && isIgnored(syncer, { ...field, path: toIndexedPath(field) })) continue;
      const contest = contests.get(syncer.id) ?? { syncer, fields: [] };
      contests.set(syncer.id, contest);
      contest.fields.push(field);
    }
  return [...contests.values()];
}

/**
 * Adds the parents that would resume a syncer, by the same rule, outermost first. A parent whose manifests do not
 * mention the suspension leaves it alone, and goes on deploying its other children.
 */
export async function withResumingParents(
  contest: Contest,
  options: ContestOptions,
  children: readonly string[] = [],
): Promise<Contest[]> {
  const { id, kind, object } = contest.syncer;
  // Flux's root applies itself.
  if (children.includes(id)) return [];
  if (object === undefined) return [contest];
  const path =
    kind === 'ApplicationSet' ? ['spec', 'ignoreApplicationDifferences'] : findSuspension(kind).path;
  const parents = await findContests([{ object, path }], options);
  const chains = await Promise.all(
    parents
      .filter(({ syncer }) => isActive(syncer))
      .map((parent) => withResumingParents(parent, options, [...children, id])),
  );
  return [...chains.flat(), contest];
}
