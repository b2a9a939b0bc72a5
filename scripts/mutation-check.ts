/**
 * `npm run mutation-check` breaks one guarantee at a time in a copy of the source, and checks that a test detects it.
 * `npm run mutation-check -- NAME…` runs only the named mutations, and `--guards KIND,…` only those kinds of tests.
 * Exits with 1 if a mutation survives.
 */
import { execFileSync, spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import type { MutationGuard, Mutation } from './mutations/mutation.js';
import { MUTATIONS } from './mutations/all.js';

/** Copies all tracked files, and untracked files that are not ignored, to a temporary directory. */
function copySource(): string {
  const root = mkdtempSync(join(tmpdir(), 'drover-mutation-'));
  const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
    encoding: 'utf8',
  });
  for (const file of files.split('\n').filter((name) => name !== '')) {
    mkdirSync(join(root, dirname(file)), { recursive: true });
    cpSync(file, join(root, file));
  }
  symlinkSync(join(process.cwd(), 'node_modules'), join(root, 'node_modules'));
  return root;
}

/** Applies a mutation and returns a function that undoes it. */
function mutate(root: string, { name, edits }: Mutation): () => void {
  const originals = new Map<string, string>();
  for (const { file, from, to } of edits) {
    const path = join(root, file);
    const source = readFileSync(path, 'utf8');
    if (!originals.has(path)) originals.set(path, source);
    if (source.split(from).length !== 2) {
      throw new Error(
        `mutation "${name}": ${file} does not contain ${JSON.stringify(from)} exactly once; update scripts/mutations`,
      );
    }
    writeFileSync(
      path,
      source.replace(from, () => to),
    );
  }
  return () => {
    for (const [path, source] of originals) writeFileSync(path, source);
  };
}

/** Runs a command and resolves to its exit code. */
function run(root: string, program: string, args: readonly string[]): Promise<number> {
  return new Promise((resolve, reject) => {
    // A mutant's failing case needs no shrinking.
    const env = { ...process.env, DROVER_MODEL_SHRINK_SECONDS: '0' };
    const child = spawn(program, args, { cwd: root, env, stdio: ['ignore', 'inherit', 'inherit'] });
    child.once('error', reject);
    child.once('exit', (code) => {
      resolve(code ?? 1);
    });
  });
}

const bin = (name: string): string => join('node_modules', '.bin', name);

/**
 * A mutation that uses an outdated name would fail any test, and so count as detected. One check covers all mutations,
 * so their edits must not overlap.
 */
async function checkTypes(root: string, mutations: readonly Mutation[]): Promise<void> {
  const restores = mutations.map((mutation) => mutate(root, mutation));
  if ((await run(root, bin('tsc'), ['-p', 'tsconfig.check.json'])) !== 0)
    throw new Error('the mutated source does not compile: a mutation must change only behavior');
  for (const restore of restores.reverse()) restore();
}

async function build(root: string): Promise<void> {
  if ((await run(root, 'npm', ['run', '--silent', 'build:unchecked'])) !== 0)
    throw new Error('the build failed');
}

/** Vitest also exits with 1 if it finds no test or cannot start the servers, which detects nothing. */
async function failsATest(root: string, args: readonly string[]): Promise<boolean> {
  const report = join(root, 'report.json');
  rmSync(report, { force: true });
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile=${report}`];
  await run(root, bin('vitest'), ['run', '--bail', '1', ...reporters, ...args]);
  return (JSON.parse(readFileSync(report, 'utf8')) as { numFailedTests: number }).numFailedTests > 0;
}

const selectTests = ({ files, titled }: { files: readonly string[]; titled?: string }): string[] => [
  ...(titled === undefined ? [] : ['--testNamePattern', titled]),
  ...files,
];

async function detectsMutation(root: string, guard: MutationGuard): Promise<boolean> {
  switch (guard.kind) {
    case 'tests':
      return failsATest(root, selectTests(guard));
    case 'built':
      await build(root);
      return detectsMutation(root, { kind: 'tests', files: guard.files });
    case 'servers':
      await build(root);
      return failsATest(root, ['--config', 'vitest.integration.config.ts', ...selectTests(guard)]);
    case 'faults': {
      await build(root);
      if ((await run(root, bin('tsc'), ['-p', 'tsconfig.faults.json', '--noCheck'])) !== 0)
        throw new Error('the fault harness does not compile');
      return (await run(root, process.execPath, ['dist/test/faults/main.js', ...guard.args])) === 1;
    }
  }
}

const { values, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: { guards: { type: 'string' } },
});
const isWantedGuard = ({ kind }: MutationGuard): boolean => values.guards?.split(',').includes(kind) ?? true;
const unknown = wanted.filter((name) => !MUTATIONS.some((mutation) => mutation.name === name));
if (unknown.length > 0) {
  console.error(
    `no mutation "${unknown.join('", "')}"; available mutations: ${MUTATIONS.map(({ name }) => name).join(', ')}`,
  );
  process.exit(2);
}

const root = copySource();
const lines: string[] = [];
let survived = 0;
try {
  const selected = MUTATIONS.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
  await checkTypes(root, selected);
  for (const mutation of selected) {
    const restore = mutate(root, mutation);
    for (const guard of mutation.guards.filter(isWantedGuard)) {
      const guardName = guard.kind === 'faults' ? `faults ${guard.args.join(' ')}` : guard.files.join(', ');
      console.log(`\n── ${mutation.name}: ${mutation.breaks}; checked by ${guardName}`);
      const detected = await detectsMutation(root, guard);
      if (!detected) survived += 1;
      lines.push(`${detected ? 'detected    ' : 'SURVIVED    '} ${mutation.name.padEnd(14)} by ${guardName}`);
    }
    restore();
  }
} finally {
  rmSync(root, { recursive: true, force: true });
}
console.log(`\n${lines.join('\n')}\n\n${survived} of ${lines.length} survived`);
process.exit(survived === 0 && lines.length > 0 ? 0 : 1);
