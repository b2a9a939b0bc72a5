import { createReadStream } from 'node:fs';
import { readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { CliError } from '../../core/cli-error.js';

/** The text of a manifest file. */
export interface SourceText {
  /** The path as the user gave it, or `stdin`. */
  file: string;
  text: string;
}

/** An error that prevents a file, or part of it, from being read as objects. */
export interface SourceFault {
  file: string;
  line: number;
  column: number;
  message: string;
  /** Absent if the file cannot be parsed. */
  reason?: 'UnknownKind';
}

/** A larger file is unlikely to contain plans, and would take minutes to parse. */
export const MAX_SOURCE_BYTES = 8 * 1024 * 1024;
const MAX_FILES = 5000;
const BROKEN_LINK = 'is a symbolic link whose target cannot be read; repair the link, or remove it';
const TOO_LARGE = `is larger than the limit of ${MAX_SOURCE_BYTES / 1024 / 1024} MiB; split it`;
const SUFFIXES = ['.yaml', '.yml', '.json'];

/**
 * Reads files, directories (all YAML and JSON files in them) and, for `-`, standard input. Input that is not text is
 * returned as a fault.
 *
 * @throws CliError if a path is missing or unreadable, or a directory has no such files
 */
export async function readManifestSources(
  paths: readonly string[],
  stdin = (): Promise<Uint8Array> => readSource(process.stdin),
): Promise<{ texts: SourceText[]; faults: SourceFault[] }> {
  const texts: SourceText[] = [];
  const faults: SourceFault[] = [];
  const add = (file: string, bytes: Uint8Array): void => {
    const decoded = decode(bytes);
    if ('text' in decoded) texts.push({ file, text: decoded.text });
    else faults.push({ file, line: 1, column: 1, message: decoded.fault });
  };
  const seen = new Set<string>();
  for (const path of paths) {
    if (path === '-') {
      if (!seen.has('-')) add('stdin', await stdin());
      seen.add('-');
      continue;
    }
    for (const file of await listManifestFiles(path)) {
      // A pipe, such as /dev/stdin, has no real path.
      const real = await realpath(file).catch(() => file);
      if (seen.has(real)) continue;
      seen.add(real);
      const found = await stat(file).catch(() => undefined);
      if (found === undefined) faults.push({ file, line: 1, column: 1, message: BROKEN_LINK });
      else add(file, await readSource(createReadStream(file)));
    }
  }
  return { texts, faults };
}

async function listManifestFiles(path: string): Promise<string[]> {
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => {
    const why = error.code === 'ENOENT' ? 'does not exist' : `cannot be read: ${error.message}`;
    throw new CliError(`${path} ${why}`, {
      hints: ['specify files, directories, or - for standard input'],
      cause: error,
    });
  });
  if (!found.isDirectory()) return [path];
  const files = (await listDirectory(path, new Set())).sort();
  if (files.length === 0) {
    throw new CliError(`directory ${path} contains no ${SUFFIXES.join(', ')} files`, {
      hints: ['specify the files, or another directory'],
    });
  }
  if (files.length > MAX_FILES) {
    throw new CliError(`directory ${path} contains ${files.length} files; the limit is ${MAX_FILES}`, {
      hints: ['specify a subdirectory'],
    });
  }
  return files;
}

/**
 * Lists the manifest files under a directory, following symbolic links. A broken link is listed, so that it is
 * reported.
 *
 * @param visited the real paths of the directories listed so far, because links can form a cycle
 */
async function listDirectory(directory: string, visited: Set<string>): Promise<string[]> {
  const real = await realpath(directory);
  if (visited.has(real)) return [];
  visited.add(real);
  const files: string[] = [];
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (entry.name === 'node_modules' || entry.name.startsWith('.')) continue;
    const path = join(directory, entry.name);
    const target = entry.isSymbolicLink() ? await stat(path).catch(() => undefined) : entry;
    const isManifest = SUFFIXES.some((suffix) => entry.name.endsWith(suffix));
    if (target?.isDirectory() === true) files.push(...(await listDirectory(path, visited)));
    else if (isManifest && target?.isFile() !== false) files.push(path);
  }
  return files;
}

function decode(bytes: Uint8Array): { text: string } | { fault: string } {
  if (bytes.length > MAX_SOURCE_BYTES) return { fault: TOO_LARGE };
  const encoding = UTF16_MARKS[Buffer.from(bytes.subarray(0, 2)).toString('hex')] ?? 'UTF-8';
  try {
    // Strips a byte order mark, as kubectl does.
    return { text: new TextDecoder(encoding, { fatal: true }).decode(bytes) };
  } catch {
    return { fault: `is not ${encoding} text; save it as UTF-8, or leave the file out` };
  }
}

/** Encodings by their byte order mark. Windows PowerShell writes UTF-16 when output is redirected. */
const UTF16_MARKS: Record<string, string> = { fffe: 'UTF-16LE', feff: 'UTF-16BE' };

/** Stops soon after the limit, because a pipe has no size and may never end. */
export async function readSource(stream: AsyncIterable<unknown>): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of stream) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : Buffer.from(chunk as Uint8Array);
    chunks.push(bytes);
    size += bytes.length;
    if (size > MAX_SOURCE_BYTES) break;
  }
  return Buffer.concat(chunks);
}
