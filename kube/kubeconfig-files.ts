/** Reads and merges kubeconfig files by the rules of client-go, so that Drover and kubectl select the same cluster. */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { parse } from 'yaml';
import { errorMessage } from '../api/core/errors.js';
import { isObject } from '../api/core/json.js';

type Fields = Record<string, unknown>;
type Section = 'cluster' | 'user' | 'context';
type Entry<S extends Section> = { name: string } & Record<S, Fields>;

/** A kubeconfig in its file format, with every path absolute. */
export interface KubeconfigDocument {
  apiVersion: 'v1';
  kind: 'Config';
  'current-context': string;
  clusters: Entry<'cluster'>[];
  users: Entry<'user'>[];
  contexts: Entry<'context'>[];
}

/** Fields that hold a path relative to the kubeconfig. `token-file` is the Node.js client's spelling of `tokenFile`. */
const PATH_FIELDS = ['certificate-authority', 'client-certificate', 'client-key', 'tokenFile', 'token-file'];

/** Returns the files that kubectl would read: those in KUBECONFIG, or else ~/.kube/config, without missing ones. */
export function findDefaultKubeconfigFiles(env: NodeJS.ProcessEnv): string[] {
  const list = env['KUBECONFIG'];
  const files = list ? list.split(delimiter) : [join(env['HOME'] || homedir(), '.kube', 'config')];
  return files.filter((file) => file !== '' && existsSync(file));
}

/**
 * Merges files. The first file that sets the current context wins, and so does the first entry of each name.
 *
 * @throws Error if a file cannot be read or is not a kubeconfig
 */
export function readKubeconfigFiles(files: readonly string[]): KubeconfigDocument {
  const documents = files.map(readKubeconfigFile);
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': documents.map((one) => one['current-context']).find((name) => name !== '') ?? '',
    clusters: firstOfEachName(documents.flatMap(({ clusters }) => clusters)),
    users: firstOfEachName(documents.flatMap(({ users }) => users)),
    contexts: firstOfEachName(documents.flatMap(({ contexts }) => contexts)),
  };
}

const firstOfEachName = <T extends { name: string }>(entries: readonly T[]): T[] =>
  entries.filter(({ name }, index) => entries.findIndex((other) => other.name === name) === index);

function readKubeconfigFile(file: string): Omit<KubeconfigDocument, 'apiVersion' | 'kind'> {
  try {
    const parsed: unknown = parse(readFileSync(file, 'utf8'), { merge: true }) ?? {};
    if (!isObject(parsed)) throw new Error('expected a mapping with clusters, users and contexts');
    const folder = dirname(resolve(file));
    const current = parsed['current-context'];
    return {
      'current-context': typeof current === 'string' ? current : '',
      clusters: readEntries(parsed, 'cluster', folder),
      users: readEntries(parsed, 'user', folder),
      contexts: readEntries(parsed, 'context', folder),
    };
  } catch (error) {
    // The rest of a YAML error quotes the file, which holds credentials.
    const [reason] = errorMessage(error).split('\n');
    throw new Error(`cannot read kubeconfig "${file}": ${reason}`, { cause: error });
  }
}

function readEntries<S extends Section>(document: Fields, section: S, folder: string): Entry<S>[] {
  const list = document[`${section}s`] ?? [];
  if (!Array.isArray(list)) throw new Error(`${section}s must be a list`);
  return list.map((entry: unknown, index) => {
    if (!isObject(entry) || typeof entry['name'] !== 'string')
      throw new Error(`${section}s[${index}].name must be a string`);
    const fields = entry[section];
    return {
      name: entry['name'],
      [section]: resolvePaths(isObject(fields) ? fields : {}, folder),
    } as Entry<S>;
  });
}

function resolvePaths(fields: Fields, folder: string): Fields {
  const resolved = { ...fields };
  for (const field of PATH_FIELDS) {
    const path = fields[field];
    if (typeof path === 'string' && path !== '') resolved[field] = resolve(folder, path);
  }
  const { exec } = fields;
  // A command without a slash is looked up on the PATH.
  if (isObject(exec) && typeof exec['command'] === 'string' && /[/\\]/.test(exec['command']))
    resolved['exec'] = { ...exec, command: resolve(folder, exec['command']) };
  return resolved;
}
