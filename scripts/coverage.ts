/** Adds the calls that a run with `--coverage` has collected in a folder to the report in `coverage/`. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { groupBy } from '../api/core/group-by.js';
import { readCalls } from './coverage/calls.js';
import { listEnclosing, listFunctions, type FoundFunction } from './coverage/functions.js';

const NOT_MEASURED = /^(test|scripts|bench|components\/console\/web)\/|\/testing\/|\.(test|d|config)\.ts$/;
/** The start offsets of the called functions, by the digest of their file, so an edit resets only that file. */
const CALLED = 'coverage/called.json';
const REPORT = 'coverage/never-called.tsv';

interface Source {
  file: string;
  digest: string;
  functions: FoundFunction[];
  called: Set<number>;
}

function readSources(): Source[] {
  const earlier = JSON.parse(existsSync(CALLED) ? readFileSync(CALLED, 'utf8') : '{}') as Record<
    string,
    number[]
  >;
  return execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard', '*.ts'], {
    encoding: 'utf8',
  })
    .split('\n')
    .filter((file) => existsSync(file) && !NOT_MEASURED.test(file))
    .map((file) => {
      const code = readFileSync(file, 'utf8');
      const digest = createHash('sha256').update(file).update(code).digest('hex');
      return { file, digest, functions: listFunctions(code, 'ts'), called: new Set(earlier[digest]) };
    });
}

/** Omits the functions inside one that is listed. */
function listNeverCalled({
  file,
  functions,
  called,
}: Source): [lines: number, place: string, name: string][] {
  const missed = functions.filter(({ start }) => !called.has(start));
  return missed
    .filter((one) => !missed.some(({ start, end }) => start < one.start && one.end <= end))
    .map(({ name, body: { start, end } }) => [end[0] - start[0] + 1, `${file}:${start[0] + 1}`, name]);
}

function formatShare(folder: string, own: readonly Source[]): string {
  const all = own.reduce((total, { functions }) => total + functions.length, 0);
  const called = own.reduce((total, source) => total + source.called.size, 0);
  return `${folder.padEnd(12)} ${((100 * called) / all).toFixed(1).padStart(5)}% of ${all} functions were called`;
}

console.log('\nMapping the calls to their sources …');
const sources = readSources();
const byFile = new Map(sources.map((source) => [source.file, source]));
for await (const { file, at } of readCalls(process.argv[2] ?? '')) {
  const source = byFile.get(file);
  for (const { start } of listEnclosing(source?.functions ?? [], at)) source?.called.add(start);
}
mkdirSync('coverage', { recursive: true });
writeFileSync(
  CALLED,
  JSON.stringify(Object.fromEntries(sources.map(({ digest, called }) => [digest, [...called]]))),
);
const rows = [
  ['lines', 'place', 'function'],
  ...sources.flatMap(listNeverCalled).sort((a, b) => b[0] - a[0]),
];
writeFileSync(REPORT, rows.map((row) => `${row.join('\t')}\n`).join(''));
for (const [folder, own] of groupBy(sources, ({ file }) => file.split('/')[0] ?? ''))
  console.log(formatShare(folder, own));
console.log(`${REPORT} lists the others, largest first. Runs add up until you remove that folder.`);
