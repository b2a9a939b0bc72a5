import { readdir, readFile, stat } from 'node:fs/promises';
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
const SUFFIXES = ['.yaml', '.yml', '.json'];

/**
 * Reads files, directories (all YAML and JSON files in them) and, for `-`, standard input. Input that is not text is
 * returned as a fault.
 *
 * @throws CliError if a path is missing or unreadable, or a directory has no such files
 */
export async function readManifestSources(
  paths: readonly string[],
  stdin: () => Promise<Uint8Array>,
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
      if (seen.has(file)) continue;
      seen.add(file);
      const { size } = await stat(file);
      if (size > MAX_SOURCE_BYTES) faults.push({ file, line: 1, column: 1, message: tooLarge(size) });
      else add(file, await readFile(file));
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
  const entries = await readdir(path, { withFileTypes: true, recursive: true });
  const files = entries
    .filter((entry) => entry.isFile() && SUFFIXES.some((suffix) => entry.name.endsWith(suffix)))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => !file.slice(path.length).split(/[\\/]/).some(isHidden))
    .sort();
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

const isHidden = (part: string): boolean =>
  part === 'node_modules' || (part.length > 1 && part.startsWith('.'));

function decode(bytes: Uint8Array): { text: string } | { fault: string } {
  if (bytes.length > MAX_SOURCE_BYTES) return { fault: tooLarge(bytes.length) };
  const [first, second] = bytes;
  if ((first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff)) {
    return { fault: 'is UTF-16; save it as UTF-8' };
  }
  try {
    // Strips a byte order mark, as kubectl does.
    return { text: new TextDecoder('utf-8', { fatal: true }).decode(bytes) };
  } catch {
    return { fault: 'is not UTF-8 text; save it as UTF-8, or leave the file out' };
  }
}

const tooLarge = (bytes: number): string =>
  `is ${(bytes / 1024 / 1024).toFixed(1)} MiB, but the limit is ${MAX_SOURCE_BYTES / 1024 / 1024} MiB; split it`;

export async function readStdin(stream: AsyncIterable<unknown>): Promise<Uint8Array> {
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
