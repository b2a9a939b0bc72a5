/** The manifests of a directory, changed in memory and then written. A document that is not changed keeps its text. */
import { readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Document, isCollection, isMap, isSeq, parseDocument, visit, type Node } from 'yaml';
import { GROUP } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import type { KubeObject } from '../../../../kube/object.js';
import { CliError } from '../../core/cli-error.js';
import { writeNewFiles } from '../../core/write-new-files.js';
import { parseManifests } from '../manifests/parse.js';
import { readManifestSources, type SourceText } from '../manifests/sources.js';

/** One YAML document. A List has several objects. */
interface Part {
  text: string;
  objects: object[];
}

export interface ManifestFile {
  name: string;
  /** Undefined if the file is new. */
  original: string | undefined;
  parts: Part[];
  /** The name under which the original is kept, because an object has been removed from it. */
  copy?: string;
}

export interface Directory {
  path: string;
  files: ManifestFile[];
  /** The names of all its entries. */
  names: string[];
}

const MAX_FLOW_CHARACTERS = 110;
// kubectl reads YAML 1.1, in which a name such as "no" needs quotes.
const YAML_VERSION = { version: '1.1', aliasDuplicateObjects: false } as const;
const YAML_STYLE = { singleQuote: true, lineWidth: 0, flowCollectionPadding: false };

/** Reads the files that `kubectl apply -f` would. @throws CliError if one with Drover's objects cannot be parsed */
export async function readDirectory(path: string): Promise<Directory> {
  // A path that is no directory is reported when it is written.
  const names = (await readdir(path).catch(() => [])).sort();
  const files: ManifestFile[] = [];
  for (const name of names.filter((one) => /^[^.].*\.(ya?ml|json)$/.test(one))) {
    if ((await stat(join(path, name)).catch(() => undefined))?.isFile() !== true) continue;
    const { texts } = await readManifestSources([join(path, name)]);
    for (const source of texts) {
      const [fault] = parseManifests(source).faults;
      if (fault === undefined) files.push({ name, original: source.text, parts: splitDocuments(source) });
      else if (source.text.includes(GROUP))
        throw new CliError(`${fault.file}:${fault.line}:${fault.column}: ${fault.message}`, {
          hints: ['correct the file; nothing was written'],
        });
    }
  }
  return { path, files, names };
}

const splitDocuments = ({ file, text: whole }: SourceText): Part[] =>
  whole
    .split(/^(?=---(?:\s|$))/m)
    .map((text) => ({ text, objects: parseManifests({ file, text }).objects.map(({ value }) => value) }));

export const listObjectsOf = <T = KubeObject>({ files }: Directory, kind: string): T[] =>
  files
    .flatMap(({ parts }) => parts.flatMap(({ objects }) => objects as KubeObject[]))
    .filter((object) => object.kind === kind && isObject(object.metadata)) as T[];

export const findFileOf = ({ files }: Directory, object: object): ManifestFile | undefined =>
  files.find(({ parts }) => parts.some(({ objects }) => objects.includes(object)));

function findOwnPart(directory: Directory, object: object): { file: ManifestFile; part: Part } {
  const file = findFileOf(directory, object);
  const part = file?.parts.find(({ objects }) => objects.includes(object));
  if (
    file !== undefined &&
    part !== undefined &&
    !file.name.endsWith('.json') &&
    parseDocument(part.text).get('kind') === (object as KubeObject).kind
  )
    return { file, part };
  const { kind, metadata } = object as KubeObject;
  throw new CliError(
    `${kind} "${metadata.name}" must change, but ${file?.name} has it as JSON or in a List`,
    {
      hints: ['give it a YAML document of its own; nothing was written'],
    },
  );
}

export function appendObject(directory: Directory, name: string, object: object, text: string): void {
  const file = directory.files.find((one) => one.name === name) ?? { name, original: undefined, parts: [] };
  if (!directory.files.includes(file)) directory.files.push(file);
  const last = file.parts.at(-1)?.text;
  const separator = last === undefined ? '' : `${last.endsWith('\n') ? '' : '\n'}---\n`;
  file.parts.push({ text: withLineEndsOf(file, separator + text), objects: [object] });
}

/** Adds the fields and list items that `wanted` has beyond the object. Comments stay. */
export function extendObject(directory: Directory, object: object, wanted: object): void {
  const additions = listAdditions([], object, JSON.parse(JSON.stringify(wanted)));
  if (additions.length === 0) return;
  const { file, part } = findOwnPart(directory, object);
  const document = parseDocument(part.text.replaceAll('\r\n', '\n'), YAML_VERSION);
  for (const { path, value, isItem } of additions) {
    const node = styleNode(document.createNode(value));
    if (isItem) document.addIn(path, node);
    else document.setIn(path, node);
  }
  part.text = withLineEndsOf(file, document.toString(YAML_STYLE));
  part.objects = [wanted];
}

function listAdditions(
  path: string[],
  before: unknown,
  after: unknown,
): { path: string[]; value: unknown; isItem: boolean }[] {
  if (after === null) return [];
  if (before === undefined || before === null) return [{ path, value: after, isItem: false }];
  if (Array.isArray(before) && Array.isArray(after))
    return (after as unknown[])
      .filter((value) => !before.some((one) => isDeepStrictEqual(one, value)))
      .map((value) => ({ path, value, isItem: true }));
  if (!isObject(before) || !isObject(after)) return [];
  return Object.entries(after).flatMap(([key, value]) => listAdditions([...path, key], before[key], value));
}

/** The whole original stays beside it, under a name that kubectl ignores. */
export function removeObject(directory: Directory, object: object): void {
  const { file, part } = findOwnPart(directory, object);
  file.parts = file.parts.filter((one) => one !== part);
  for (let count = 1; file.copy === undefined; count += 1) {
    const name = `${file.name}.old${count === 1 ? '' : count}`;
    if (!directory.names.includes(name)) file.copy = name;
  }
}

const withLineEndsOf = ({ original = '' }: ManifestFile, text: string): string =>
  original.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text;

/** Short collections get one line. */
function styleNode<T extends Node>(root: T): T {
  visit(root, {
    Collection(_, node) {
      const isListOfMaps = isSeq(node) && node.items.some(isMap);
      const text = JSON.stringify(node);
      node.flow = !isListOfMaps && text.length < MAX_FLOW_CHARACTERS && !text.includes('\\n');
    },
  });
  return root;
}

/** @param comments by the field of the spec that they go above */
export function formatObject(object: object, comments: Record<string, string | undefined>): string {
  const document = new Document(object, YAML_VERSION);
  const spec = document.get('spec');
  if (isCollection(document.contents)) styleNode(document.contents).flow = false;
  if (isMap(spec)) {
    spec.flow = false;
    for (const pair of spec.items) {
      const comment = comments[String(pair.key)];
      if (comment !== undefined)
        pair.key = Object.assign(document.createNode(String(pair.key)), { commentBefore: ` ${comment}` });
    }
  }
  return document.toString(YAML_STYLE);
}

const textOf = ({ parts }: ManifestFile): string => parts.map(({ text }) => text).join('');
export const isEmptied = ({ copy, parts }: ManifestFile): boolean =>
  copy !== undefined && parts.every(({ objects }) => objects.length === 0);

export const listTexts = ({ path, files }: Directory): SourceText[] =>
  files.map((file) => ({ file: join(path, file.name), text: textOf(file) }));

/** New files and copies come first, so that an interrupted write loses nothing. @returns the files that have changed */
export async function writeDirectory({ path, files }: Directory): Promise<ManifestFile[]> {
  const changed = files
    .filter((file) => textOf(file) !== file.original)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const created = changed.flatMap((file): [string, string][] => {
    if (file.original === undefined) return [[file.name, textOf(file)]];
    return file.copy === undefined ? [] : [[file.copy, file.original]];
  });
  await writeNewFiles(path, new Map(created));
  for (const file of changed.filter(({ original }) => original !== undefined)) {
    const target = join(path, file.name);
    if (isEmptied(file)) await rm(target);
    else {
      // The suffix hides an interrupted write from kubectl.
      await writeFile(`${target}.new`, textOf(file));
      await rename(`${target}.new`, target);
    }
  }
  return changed;
}
