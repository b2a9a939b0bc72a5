import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import type { Scenario } from '../lib/bench.js';
import { installCommands, timeInTurn } from '../lib/command.js';
import { execute, expectSuccess, prepareRuns } from '../lib/load.js';
import { during } from '../lib/progress.js';

export const commands: Scenario = {
  name: 'commands',
  summary: 'the duration of CLI commands, run one at a time',
  sizes: {
    times: { value: 15, meaning: 'times that each command is run' },
    executions: { value: 10, meaning: 'executions that "get" lists' },
  },
  async run(bench) {
    const planned = await prepareRuns(bench, {
      shape: { stages: 1, actions: 1 },
      count: bench.size('executions'),
    });
    expectSuccess(
      bench,
      await execute(bench, planned, { parallel: 4, limitMs: 300_000, text: 'creating executions' }),
    );
    const [first] = planned;
    if (first === undefined) throw new Error('at least one execution is required');
    const cluster = ['--kubeconfig', bench.system.kubeconfig, '-n', first.namespace];
    const shown: Record<string, readonly string[]> = {
      help: ['--help'],
      get: [...cluster, 'get'],
      'get as YAML': [...cluster, 'get', '-o', 'yaml'],
      describe: [...cluster, 'describe', `execution/${first.name}`],
      validate: ['validate', join(packageRoot(), 'examples', 'minimal', 'plan.yaml')],
    };
    const installed = await installCommands();
    try {
      return await during(bench.progress, 'running commands', () =>
        timeInTurn((args) => installed.run(args), shown, bench.size('times')),
      );
    } finally {
      await installed.close();
    }
  },
};
