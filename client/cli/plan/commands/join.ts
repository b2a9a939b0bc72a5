import type { Command } from 'commander';
import {
  addExamples,
  collectRepeatedOption,
  yesOption,
  type CommandRunner,
} from '../../core/commands/shared.js';
import type { JoinOptions } from '../work/join.js';
import { readSecretsOption } from './shared.js';

export function addJoin(program: Command, perform: CommandRunner): void {
  const command = program
    .command('join')
    .summary('give applications and plans access to another cluster')
    .description(
      'Create an account in another cluster with the permissions that the applications and plans in the files need, and store its lasting kubeconfig as a Secret in their namespace. Each such namespace gets its own account, and -n selects one. Your own credential is never copied. Repeating the command only adds rules.',
    )
    .argument(
      '<name>',
      'name of the kubeconfig Secret, which is a site of the applications or a target of the plans',
    )
    .requiredOption('--from-context <context>', 'kubeconfig context of the other cluster')
    .requiredOption(
      '-f, --file <path>',
      'the applications, plans and workflows in this file or directory (repeatable)',
      collectRepeatedOption,
    )
    .option('-p, --param <name=value>', 'set a parameter (repeatable)', collectRepeatedOption)
    .option('--server <url>', "address of the API server for the workers (default: the context's)")
    .addOption(readSecretsOption())
    .option('--rotate', 'store a new token; the earlier ones stay valid')
    .option('--revoke', "revoke the account's tokens other than the stored one")
    .option('--dry-run', 'print the manifests, and change nothing')
    .addOption(yesOption())
    .action((name: string, options: JoinOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/join.js')).runJoinCommand(context, name, options),
      ),
    );
  addExamples(command, [
    ['join site-b --from-context prod-west -f dr/', 'create the account, or add the rules for changed plans'],
    ['join site-b --from-context prod-west -f dr/ --rotate --revoke', 'replace a token that has leaked'],
  ]);
}
