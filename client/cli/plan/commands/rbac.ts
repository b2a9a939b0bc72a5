import type { Command } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { RbacOptions } from '../work/rbac.js';
import { readSecretsOption } from './shared.js';

export function addRbac(program: Command, perform: CommandRunner): void {
  const command = program
    .command('rbac')
    .summary('print the Roles and bindings that a plan and its revert need')
    .description(
      'Derive the least permissions of the applications and plans in the files, without a cluster, and print them as YAML for the management cluster. Permissions that cannot be derived are named on standard error. The rules hold for the given parameter values.',
    )
    .argument('<file...>', 'files, directories, or - for standard input')
    .option('-p, --param <name=value>', 'set a parameter (repeatable)', collectRepeatedOption)
    .option('--service-account <name>', 'ServiceAccount for plans that do not specify one')
    .option(
      '--system-namespace <name>',
      'namespace in which Drover is installed (env: DROVER_NAMESPACE; default: drover-system)',
    )
    .option('--target-secret <name>', 'print the RBAC for the cluster of this kubeconfig Secret instead')
    .option('--target-user <name>', 'user that the plan authenticates as in that cluster')
    .addOption(readSecretsOption())
    .action((files: string[], options: RbacOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/rbac.js')).runRbacCommand(context, files, options),
      ),
    );
  addExamples(command, [
    ['rbac plans/ -n shop -p to=site-b', 'print the RBAC for the management cluster'],
    ['rbac plans/ --target-secret site-b --target-user dr', 'print the RBAC for a target cluster'],
  ]);
}
