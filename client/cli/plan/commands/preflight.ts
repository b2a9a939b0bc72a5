import { type Command, Option } from 'commander';
import {
  addExamples,
  collectRepeatedOption,
  outputOption,
  type CommandRunner,
} from '../../core/commands/shared.js';
import type { PreflightOptions } from '../work/preflight.js';

export function addPreflight(program: Command, perform: CommandRunner): void {
  const command = program
    .command('preflight')
    .summary('test a plan with a server-side dry run')
    .description(
      "Render every action of a plan and submit it as a server-side dry run, impersonating the plan's ServiceAccount. Nothing is stored, sent or started. Reports requests that would be forbidden or invalid, conflicts with other field managers, and kinds that are not installed. Exits with code 1 if there are problems.",
    )
    .argument('<plan>', 'name of the plan')
    .option('-p, --param <name=value>', 'set a parameter (repeatable)', collectRepeatedOption)
    .option(
      '-f, --file <path>',
      'prefer the plan or workflows in this file or directory to those in the cluster',
      collectRepeatedOption,
    )
    .addOption(new Option('--run-mode <mode>', 'run mode to test').choices(['Planned', 'Emergency', 'Drill']))
    .option(
      '--assume-down <name>',
      'predict an Emergency run without this host, kubeconfig Secret or site (repeatable); exit with 1 unless it recovers in time',
      collectRepeatedOption,
    )
    .option('--service-account <name>', 'ServiceAccount to impersonate if the plan does not specify one')
    .option('--render', 'also print the objects that would be written, with secrets redacted')
    .option('--strict', 'also exit with code 1 on warnings and on actions that could not be tested')
    .addOption(outputOption())
    .action((plan: string, options: PreflightOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/preflight.js')).runPreflightCommand(context, plan, options),
      ),
    );
  addExamples(command, [
    ['preflight shop-switchover -p to=site-b', 'check whether a failover would succeed right now'],
    ['preflight shop-switchover -f plans/ --render', 'test a plan that is not in the cluster yet'],
    ['preflight shop-switchover --assume-down site-a', 'find the steps that need the old site'],
    ['preflight shop-switchover -o json', 'print the results as JSON'],
  ]);
}
