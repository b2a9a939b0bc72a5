/** The steps of `verify.js`, and the order in which each suite runs them. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs';
import { availableParallelism, tmpdir, totalmem } from 'node:os';
import { join, relative, resolve } from 'node:path';

export const MINUTE = 60_000;
/** The memory that one stack and its tests need, in bytes. */
const STACK_BYTES = 3 * 1024 ** 3;
/**
 * At most one stack per processor. With one more, the load reaches ten, and runs that normally take seconds stall for a
 * minute.
 */
const STACKS =
  process.env.DROVER_TEST_STACKS ??
  String(Math.max(1, Math.min(availableParallelism(), Math.floor(totalmem() / STACK_BYTES))));
/** Where the steps of this run write their reports. */
export const results = mkdtempSync(join(tmpdir(), 'drover-verify-'));
export const hookFailuresOf = (name) => join(results, `${name}.hook-failures.jsonl`);
/** Where the OceanBase simulator records the statements that it receives, for the step "sql-grammar". */
const SQL_ENV = { DROVER_TEST_SQL_DIR: resolve(process.env.DROVER_TEST_SQL_DIR || join(results, 'sql')) };
mkdirSync(SQL_ENV.DROVER_TEST_SQL_DIR, { recursive: true });
const vitest = (name, config) => [
  'vitest',
  'run',
  '--config',
  config,
  '--reporter=default',
  '--reporter=json',
  '--reporter=./scripts/verify/hook-failures.js',
  `--outputFile=${join(results, `${name}.json`)}`,
];

/** One whole run and one crash for each of the five systems. */
const SYSTEMS = 'test/systems/';

/** What may differ from one version of Node to the next: processes, TLS, HTTP, watches, cryptography. */
const SMOKE = [
  'test/actions/job.test.ts',
  'test/admission/approval.test.ts',
  'test/bridge/informer.test.ts',
  'test/e2e/cancel.test.ts',
  'test/e2e/cli.test.ts',
  'test/e2e/run.test.ts',
  'test/actions/http-responses.test.ts',
  'test/security/encryption.test.ts',
];

/** The fix for an unformatted file. */
const FORMAT = 'run "npm run format"';

/** Builds an integration test step, whose failed files are retried once. */
const integration = (name, args, limit) => ({
  name,
  command: [...vitest(name, 'vitest.integration.config.ts'), ...args.filters, ...args.files],
  limit,
  tests: true,
  env: { ...SQL_ENV, DROVER_TEST_STACKS: STACKS },
  again: (files) => [
    ...vitest(`${name}-again`, 'vitest.integration.config.ts'),
    ...args.filters,
    ...files.map((file) => relative(process.cwd(), file)),
  ],
});

/** Every step. @param {{ nightly?: boolean }} options whether tests with the tag "nightly" run */
export const allSteps = ({ nightly = false } = {}) => [
  { name: 'format', command: ['oxfmt', '--check'], limit: MINUTE, advice: FORMAT },
  {
    name: 'types',
    command: ['tsc', '-p', 'tsconfig.check.json'],
    limit: 5 * MINUTE,
  },
  { name: 'page-types', command: ['tsc', '-p', 'components/console/web'], limit: 5 * MINUTE },
  { name: 'lint', command: ['oxlint'], limit: 10 * MINUTE },
  // Builds only what is outdated, and without a type check, which is the step "types".
  { name: 'build', command: ['npm', 'run', '--silent', 'prepare'], limit: 5 * MINUTE },
  {
    name: 'generated',
    command: [process.execPath, 'dist/scripts/generate.js', '--check'],
    limit: 2 * MINUTE,
  },
  { name: 'dead-code', command: ['knip'], limit: 3 * MINUTE },
  { name: 'unit', command: vitest('unit', 'vitest.config.ts'), limit: 20 * MINUTE, tests: true },
  {
    name: 'programs',
    command: [process.execPath, 'dist/scripts/test-programs.js'],
    limit: 45 * MINUTE,
    // It prints nothing when all are installed, and progress during the minutes of a first run.
    live: true,
  },
  integration('systems', { files: [SYSTEMS], filters: [] }, 20 * MINUTE),
  integration(
    'integration',
    { files: [], filters: ['--exclude', `${SYSTEMS}**`, ...(nightly ? [] : ['--tags-filter', '!nightly'])] },
    180 * MINUTE,
  ),
  { ...integration('smoke', { files: SMOKE, filters: [] }, 20 * MINUTE), onlyByName: true },
  {
    name: 'faults-build',
    command: ['tsc', '-p', 'tsconfig.faults.json', '--noCheck'],
    limit: 5 * MINUTE,
  },
  {
    name: 'faults',
    command: [
      process.execPath,
      'dist/test/faults/main.js',
      ...['--seed', '1', '--faults', '40', '--journeys', '5', '--seconds', '120', '--pause', '10'],
      ...['--piece', 'selector-apply'],
      ...['--report', join(results, 'faults.json')],
    ],
    limit: 20 * MINUTE,
    tests: true,
    env: SQL_ENV,
  },
  {
    name: 'sql-grammar',
    command: [process.execPath, 'dist/scripts/sql-grammar.js'],
    limit: 15 * MINUTE,
    env: SQL_ENV,
  },
];

/**
 * The steps of `npm test`. Phases run in order. Each phase holds sequences that run in parallel, and the steps of a
 * sequence run in order. Most checks use one processor, and tests with servers use all of them.
 */
export const QUICK = [
  [
    ['types', 'page-types'],
    ['build', 'generated'],
  ],
  [['programs', 'lint', 'dead-code', 'format'], ['unit']],
  [['systems']],
];

/** `npm run test:full`. */
export const FULL = [
  ...QUICK,
  [['faults-build', 'faults']],
  [['integration']],
  [['smoke']],
  [['sql-grammar']],
];

/** Returns the step sequences for the inner loop: the checks that the changed files can affect, without servers. */
export function stepsForChanges(commit) {
  const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).split('\n');
  const files = [
    ...new Set([...git('diff', '--name-only', commit), ...git('ls-files', '--others', '--exclude-standard')]),
  ].filter((file) => file !== '' && existsSync(file));
  const code = files.filter((file) => /\.(js|tsx?)$/.test(file));
  const stepOf = (wanted) => allSteps().find(({ name }) => name === wanted);
  const format = {
    name: 'format',
    command: ['oxfmt', '--check', '--no-error-on-unmatched-pattern', ...files],
    limit: MINUTE,
    advice: FORMAT,
  };
  const unit = {
    ...stepOf('unit'),
    command: [...vitest('unit', 'vitest.config.ts'), '--changed', commit, '--passWithNoTests'],
  };
  const lint = { name: 'lint', command: ['oxlint', ...code], limit: 5 * MINUTE };
  return [
    [...(files.length > 0 ? [format] : []), stepOf('types'), stepOf('page-types')],
    ...(code.length > 0 ? [[lint]] : []),
    [unit],
  ];
}
