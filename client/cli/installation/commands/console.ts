import type { Command } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
import { addServerOptions } from '../../terraform/commands/shared.js';
import type { ConsoleFlags } from '../work/console.js';

export function addConsole(program: Command, perform: CommandRunner): void {
  const command = program
    .command('console')
    .summary('print a sign-in link to the web console')
    .description(
      'Serve the web console on 127.0.0.1 until interrupted, and print a link that signs a browser in once, within 5 minutes. The console acts with your kubeconfig. For the local environment, whose console is already running, it prints a new link and exits, unless you pass one of the options of this command. Terraform plans and logs come from drover-server, as for "tf logs".',
    )
    .option('--port <number>', 'port to listen on (default: a free port)')
    .option('--flow-groups <groups>', 'API groups of task-flow operators to show (comma-separated)')
    .option('--temporal-ui-url <url>', "address of Temporal's Web UI, which runs link to");
  addServerOptions(command).action((flags: ConsoleFlags, self: Command) =>
    perform(self, async (context) => (await import('../work/console.js')).runConsoleCommand(context, flags)),
  );
  addExamples(command, [
    ['console', 'Sign in to the console of the local environment'],
    ['console --context prod', 'Serve a console for your own cluster'],
    ['console --context prod --account iac/reader', 'Also show Terraform plans and logs'],
  ]);
}
