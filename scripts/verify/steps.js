/**
 * The steps of the four test commands.
 *
 * @typedef {object} Step
 * @property {string} name
 * @property {string[]} command
 * @property {number} limitMinutes the step is stopped and fails after this time
 * @property {string[]} [files] the test files of a Vitest step, each of which must get a result
 * @property {number} [expectedMinutes] the step starts only if this much of the time budget is left
 * @property {Record<string, string>} [env] defaults for environment variables
 * @property {boolean} [isPrerequisite] every selection runs it, and if it fails, no further step starts
 * @property {boolean} [stopsRun] if it fails, no further step starts
 * @property {string} [area] without it, each of its files has the area of its path
 * @property {boolean} [needsArea] it checks what the other tests of its area have recorded in the same run
 * @property {boolean} [live] its output is streamed even if other steps run beside it
 * @property {boolean} [usesSqlLog] it writes or reads the statements that the OceanBase simulator receives
 * @property {string} [advice] how to fix a failure
 *
 * @typedef {Step[][][]} Plan phases that run in order, each of sequences that run in parallel
 */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { areaOf, CHECKS, groupOf, listTestFiles } from './test-files.js';

/** The memory that one stack and its tests need. */
const STACK_BYTES = 3 * 1024 ** 3;
/** With more stacks than processors, runs that normally take seconds stall for a minute. */
const STACKS = Math.max(1, Math.min(availableParallelism(), Math.floor(totalmem() / STACK_BYTES)));

const TEST_FILES = listTestFiles();
const filesOf = (...groups) => TEST_FILES.filter((file) => groups.includes(groupOf(file)));
const node = (file, ...args) => [process.execPath, '--enable-source-maps', `dist/${file}.js`, ...args];
const check = (name, command, more = {}) => ({ name, command, limitMinutes: 15, ...more });
const vitest = (config) => ['vitest', 'run', '--allowOnly=false', '--config', config];
const onServers = (name, files, env = {}) => ({
  name,
  command: vitest('vitest.integration.config.ts'),
  files,
  limitMinutes: 240,
  env: { DROVER_TEST_STACKS: String(STACKS), ...env },
  usesSqlLog: true,
});
const inOrder = (...steps) => steps.map((step) => [[step]]);

const staticCheck = (name, command, more) => check(name, command, { area: CHECKS, ...more });
const format = staticCheck('format', ['oxfmt', '--check'], { advice: 'run "npm run format"' });
const types = [
  staticCheck('types', ['tsc', '-p', 'tsconfig.check.json'], { stopsRun: true }),
  staticCheck('page-types', ['tsc', '-p', 'components/console/web'], { stopsRun: true }),
];
const lint = staticCheck('lint', ['oxlint'], { stopsRun: true });
const generated = staticCheck('generated', node('scripts/generate', '--check'));
const deadCode = staticCheck('dead-code', ['knip']);
// Builds only what is outdated, and without a type check.
const build = check('build', ['npm', 'run', '--silent', 'prepare'], { isPrerequisite: true });
const programs = check('programs', node('scripts/test-programs'), {
  limitMinutes: 45,
  isPrerequisite: true,
  live: true,
});
const unit = check('unit', vitest('vitest.config.ts'), { files: filesOf('unit'), limitMinutes: 30 });

/** Most of these use one processor, and tests with servers use all of them. */
const WITHOUT_SERVERS = [
  [types, [build, lint]],
  [[programs, generated, deadCode, format], [unit]],
];

/** @returns {Plan} */
function planRelease() {
  const onNode = filesOf('release').filter((file) => areaOf(file) === 'real-node');
  const others = filesOf('release').filter((file) => !onNode.includes(file));
  // With less than two processors for a node, its admission webhooks time out.
  const nodes = { DROVER_TEST_STACKS: String(Math.ceil(STACKS / 2)) };
  return inOrder(build, programs, onServers('release', others), onServers('real-node', onNode, nodes));
}

/** @param {number} seed @returns {Plan} */
function planSoak(seed) {
  const taking = (expectedMinutes, step) => ({
    ...step,
    area: step.name,
    expectedMinutes,
    limitMinutes: 15 + 3 * expectedMinutes,
  });
  const program = (file) => (name, minutes, args) =>
    taking(minutes, check(name, node(file, ...args.split(' '))));
  const [faults, fuzz, mutate] = ['test/faults/main', 'test/fuzz/main', 'scripts/mutation-check'].map(
    program,
  );
  const models = (name, minutes, cases) =>
    taking(minutes, {
      name,
      command: [...unit.command, '--testTimeout=0'],
      files: filesOf('models').filter((file) => file.startsWith('test/fuzz/')),
      env: { DROVER_PLACEMENT_CASES: cases, DROVER_SCHEDULES: cases, DROVER_FUZZ_CASES: cases },
    });
  const planModel = (name, minutes, cases) =>
    taking(
      minutes,
      onServers(name, ['test/verdicts/model.test.ts', 'test/verdicts/readiness.test.ts'], {
        DROVER_MODEL_CASES: cases,
        DROVER_MODEL_SEED: String(100 * seed),
      }),
    );
  const compile = (name) =>
    check(`build-${name}`, ['tsc', '-p', `tsconfig.${name}.json`, '--noCheck'], { isPrerequisite: true });
  // Load tests measure delays, so they need the machine for themselves.
  const alone = { DROVER_TEST_STACKS: '1' };
  const smallLoad = {
    ...alone,
    DROVER_BIG_EXECUTIONS: '500',
    DROVER_BIG_PLANS: '50',
    DROVER_BIG_WORKSPACES: '15',
    DROVER_BIG_WORKSPACE_RUNS: '3',
    DROVER_BIG_KILLING_SECONDS: '90',
  };
  return [
    ...inOrder(build, programs, compile('faults'), compile('fuzz')),
    [
      [
        faults(
          'faults-plans',
          5,
          `--seed ${seed} --faults 40 --journeys 5 --seconds 120 --pause 10 --piece selector-apply,dead-site`,
        ),
        fuzz('fuzz-admission', 2, `--seed ${seed} --cases 10000`),
        fuzz('fuzz-undo', 1, `--seed ${seed} --cases 2000 --undo`),
        models('fuzz-models', 5, '1000'),
      ],
      [mutate('mutations-unit', 9, '--guards tests,built')],
    ],
    ...inOrder(
      planModel('plan-model', 8, '200'),
      taking(10, onServers('fault-samples', filesOf('fault-samples'))),
      taking(15, onServers('load', filesOf('load'), smallLoad)),
      mutate('mutations-servers', 70, '--guards servers'),
      mutate('mutations-faults', 16, '--guards faults'),
      // The same kinds of runs at larger sizes. With the mutations, they take about four hours.
      faults('long-plans', 14, `--seed ${seed} --faults 117`),
      faults('long-replicas', 7, `--seed ${seed} --faults 100 --replicas 2`),
      faults('long-terraform', 10, `terraform --seed ${seed} --faults 60`),
      faults('long-placement', 11, `placement --seed ${seed} --faults 200`),
      faults('long-evacuation', 12, `placement --seed ${seed} --evacuate --journeys 12 --faults 100`),
      faults('long-task-flow', 9, 'flow --at statements'),
      faults('long-migration', 8, `migration --rounds ${seed % 8},${(seed + 4) % 8}`),
      faults('long-kafka', 11, `migration --kafka --sides ${seed % 2 === 0 ? 'before' : 'after'}`),
      fuzz('long-admission', 2, `--seed ${seed} --cases 30000`),
      taking(
        13,
        onServers(
          'long-git-models',
          ['test/terraform/commit-order.test.ts', 'test/terraform/whole-configuration.test.ts'],
          { DROVER_MODEL_CASES: '20' },
        ),
      ),
      planModel('long-plan-model', 16, '300'),
      taking(
        17,
        onServers('long-shared-cluster', ['test/verdicts/shared-cluster.test.ts'], {
          DROVER_MODEL_CASES: '200',
          DROVER_MODEL_SEED: String(seed),
        }),
      ),
      taking(
        7,
        onServers('long-two-sites', ['test/continuity/histories.test.ts'], {
          DROVER_MODEL_CASES: '8',
          DROVER_MODEL_SEED: String(seed),
        }),
      ),
      taking(
        4,
        onServers('long-opposite-runs', ['test/round-trip/opposite-runs.test.ts'], {
          DROVER_MODEL_CASES: '200',
        }),
      ),
      models('long-models', 4, '3000'),
      taking(22, onServers('long-load', filesOf('load'), alone)),
    ),
  ];
}

/** @type {Record<string, (seed: number) => Plan>} */
export const SUITES = {
  quick: () => [...WITHOUT_SERVERS, ...inOrder(onServers('systems', filesOf('systems')))],
  full: () => [
    ...WITHOUT_SERVERS,
    ...inOrder(
      { ...unit, name: 'models', files: filesOf('models') },
      onServers('integration', filesOf('systems', 'integration')),
      check('sql-grammar', node('scripts/sql-grammar'), {
        usesSqlLog: true,
        area: 'task-flow',
        needsArea: true,
      }),
    ),
  ],
  release: planRelease,
  soak: planSoak,
};

/** The inner loop: the checks that changed files can affect, without servers. @param {string} commit @returns {Plan} */
export function planForChanges(commit) {
  const git = (...args) => execFileSync('git', args, { encoding: 'utf8' }).split('\n');
  const files = [
    ...new Set([...git('diff', '--name-only', commit), ...git('ls-files', '--others', '--exclude-standard')]),
  ].filter((file) => file !== '' && existsSync(file));
  const code = files.filter((file) => /\.(js|tsx?)$/.test(file));
  const adding = (step, ...args) => ({ ...step, files: undefined, command: [...step.command, ...args] });
  return [
    [
      [...(files.length > 0 ? [adding(format, '--no-error-on-unmatched-pattern', ...files)] : []), ...types],
      code.length > 0 ? [adding(lint, ...code)] : [],
      [adding(unit, '--changed', commit, '--passWithNoTests')],
    ],
  ];
}
