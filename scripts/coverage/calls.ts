/** Reads what `preload.cjs` has written. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { mapCalls, type Position } from './functions.js';

const MAP_COMMENT = '//# sourceMappingURL=';

function readRangesByScript(folder: string): Map<string, Set<string>> {
  const scripts = new Map<string, Set<string>>();
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.calls')))
    // A killed process may have left its last line incomplete.
    for (const line of readFileSync(join(folder, name), 'utf8').split('\n').slice(0, -1)) {
      const [hash = '', ...ranges] = line.split(' ');
      const known = scripts.get(hash) ?? new Set();
      for (const range of ranges) known.add(range);
      scripts.set(hash, known);
    }
  return scripts;
}

function readSourceMap(code: string, url: string): string | undefined {
  const at = code.lastIndexOf(MAP_COMMENT);
  if (at < 0) return undefined;
  const [reference = ''] = code.slice(at + MAP_COMMENT.length).split(/\s/, 1);
  if (reference.startsWith('data:')) return Buffer.from(reference.split(',')[1] ?? '', 'base64').toString();
  const file = new URL(reference, url);
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
}

/** Yields a position inside each called function, with the path of its source file from the working directory. */
export async function* readCalls(folder: string): AsyncGenerator<{ file: string; at: Position }> {
  for (const [hash, ranges] of readRangesByScript(folder)) {
    const script = readFileSync(join(folder, `${hash}.script`), 'utf8');
    const { url, code } = JSON.parse(script) as { url: string; code: string };
    const map = readSourceMap(code, url);
    if (map === undefined) continue;
    for (const { source, at } of await mapCalls(code, map, ranges))
      yield {
        file: relative('.', url.startsWith('file:') ? fileURLToPath(new URL(source, url)) : source),
        at,
      };
  }
}
