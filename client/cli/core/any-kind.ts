/** Generic output for kinds that have no dedicated renderer, based on their printer columns and fields. */
import { isObject } from '../../../api/core/json.js';
import { findByPath, readJsonPath } from '../../../api/core/json-path.js';
import type { KindDescriptor, PrinterColumn } from '../../../api/core/kind-descriptor.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { CliError } from './cli-error.js';
import { listAll } from './list-all.js';
import { fieldLines, timeWithAge } from './render/fields.js';
import type { Style } from './render/style.js';
import { oneLine } from './render/text.js';
import { age } from './render/time.js';

/** Lists all objects of a kind, sorted by namespace and name. An undefined namespace means all namespaces. */
export async function listObjectsOfKind(
  kube: KubeClient,
  { group, version, kind, scope }: KindDescriptor,
  namespace: string | undefined,
): Promise<KubeObject[]> {
  const items = await listAll<KubeObject>(
    kube,
    { apiVersion: `${group}/${version}`, kind },
    scope === 'Namespaced' ? namespace : undefined,
  );
  const sortKey = ({ metadata }: KubeObject): string => `${metadata.namespace ?? ''}/${metadata.name}`;
  return items.sort((a, b) => sortKey(a).localeCompare(sortKey(b)));
}

/**
 * Gets an object by name.
 *
 * @throws CliError if the object does not exist
 */
export async function getObjectOfKind(
  kube: KubeClient,
  { group, version, kind, scope, word, words }: KindDescriptor,
  at: { namespace: string; name: string; formatCommand: (command: string) => string },
): Promise<KubeObject> {
  const within = scope === 'Namespaced' ? { namespace: at.namespace } : {};
  const found = await kube.get<KubeObject>({
    apiVersion: `${group}/${version}`,
    kind,
    name: at.name,
    ...within,
  });
  if (found !== undefined) return found;
  const where = scope === 'Namespaced' ? ` in namespace ${at.namespace}` : '';
  throw new CliError(`${word} "${at.name}" not found${where}`, {
    hints: [`to list them, run: ${at.formatCommand(`get ${words}`)}`],
  });
}

/** Builds the table header and rows as `kubectl get` would show them. */
export function buildObjectTable(
  { columns }: KindDescriptor,
  objects: readonly KubeObject[],
  { now, withNamespace }: { now: number; withNamespace: boolean },
): { header: string[]; rows: string[][] } {
  const shown = columns.filter(({ priority }) => priority === undefined);
  return {
    header: [...(withNamespace ? ['NAMESPACE'] : []), 'NAME', ...shown.map(({ name }) => name.toUpperCase())],
    rows: objects.map((object) => [
      ...(withNamespace ? [oneLine(object.metadata.namespace ?? '')] : []),
      oneLine(object.metadata.name),
      ...shown.map((column) => formatCell(column, object, now)),
    ]),
  };
}

/** Describes an object: its name, all printer columns, and its conditions. */
export function describeGenericObject(
  { word, columns }: KindDescriptor,
  object: KubeObject,
  { style, now }: { style: Style; now: number },
): string[] {
  const { metadata } = object;
  const title = `${word.slice(0, 1).toUpperCase()}${word.slice(1)}`;
  const lines = fieldLines(
    [
      [title, style.bold(oneLine(metadata.name))],
      ['Namespace', metadata.namespace === undefined ? undefined : oneLine(metadata.namespace)],
      ...columns
        .filter(({ jsonPath }) => jsonPath !== '.metadata.creationTimestamp')
        .map((column) => [column.name, formatCell(column, object, now)] as const),
      ['Created', timeWithAge(metadata.creationTimestamp, age(metadata.creationTimestamp, now))],
    ],
    style,
  );
  const conditions = conditionsOf(object);
  return conditions.length === 0
    ? lines
    : [
        ...lines,
        '',
        style.dim('Conditions:'),
        ...conditions.map(
          ({ type, status, reason, message }) => `  ${oneLine(`${type} ${status} ${reason}: ${message}`)}`,
        ),
      ];
}

function conditionsOf({ status }: KubeObject & { status?: unknown }): Record<string, string>[] {
  const list = isObject(status) && Array.isArray(status.conditions) ? (status.conditions as unknown[]) : [];
  return list.filter(isObject).map(({ type, status: is, reason, message }) => ({
    type: textOf(type),
    status: textOf(is),
    reason: textOf(reason),
    message: textOf(message),
  }));
}

function formatCell({ type, jsonPath }: PrinterColumn, object: KubeObject, now: number): string {
  const path = readJsonPath(jsonPath);
  const [value] = path.ok ? findByPath(path.steps, object) : [];
  return type === 'date' ? age(textOf(value) || undefined, now) : oneLine(textOf(value));
}

function textOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}
