import { join } from 'node:path';
import { packageRoot } from '../../runtime/package-root.js';
import type { Scenario } from '../lib/bench.js';
import { installCommands, timeCommandsInterleaved } from '../lib/command.js';
import { executeRuns, expectSuccess, prepareRuns } from '../lib/load.js';
import { withProgressStep } from '../lib/progress.js';

export const commandsScenario: Scenario = {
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
      await executeRuns(bench, planned, { parallel: 4, limitMs: 300_000, text: 'creating executions' }),
    );
    const [first] = planned;
    if (first === undefined) throw new Error('at least one execution is required');
    const cluster = ['--kubeconfig', bench.system.kubeconfig, '-n', first.namespace];
    const commandArgs: Record<string, readonly string[]> = {
      help: ['--help'],
      get: [...cluster, 'get'],
      'get as YAML': [...cluster, 'get', '-o', 'yaml'],
      describe: [...cluster, 'describe', `execution/${first.name}`],
      validate: ['validate', join(packageRoot(), 'examples', 'minimal', 'plan.yaml')],
    };
    const installed = await installCommands();
    try {
      return await withProgressStep(bench.progress, 'running commands', () =>
        timeCommandsInterleaved((args) => installed.run(args), commandArgs, bench.size('times')),
      );
    } finally {
      await installed.close();
    }
  },
};
