import { type Command, Option } from 'commander';
import { addExamples, collectRepeatedOption, type CommandRunner } from '../../core/commands/shared.js';
import type { BackupOptions } from '../work/backup.js';

export function addBackup(program: Command, perform: CommandRunner): void {
  const command = program
    .command('backup')
    .summary('back up all Drover objects and run state to an archive')
    .description(
      "Write the plans, workflows, executions and policies of all namespaces, and the run snapshots, to a tar file (mode 0600). With --with-secrets, the archive also includes the prior state that reverts restore, and the seal and report keys. The cluster is not modified. Temporal's database is not included; back it up at the same time.",
    )
    .argument('<file>', 'archive to write, or - for standard output')
    .addOption(
      new Option(
        '--with-secrets',
        'include the prior-state Secrets, and the seal and report keys; needs --recipient or --accept, because a reader of the archive can forge runs',
      ).conflicts('withoutSecrets'),
    )
    .option('--without-secrets', 'omit the Secrets; after a restore, active runs stall and some reverts fail')
    .option(
      '--recipient <key>',
      'encrypt the archive for this age public key (repeatable)',
      collectRepeatedOption,
    )
    .option(
      '--accept <reason:subject>',
      'accept one risk: UnencryptedSecrets:FILE writes the Secrets without a recipient',
      collectRepeatedOption,
    )
    .option(
      '--system-namespace <name>',
      'namespace in which Drover is installed (env: DROVER_NAMESPACE; default: drover-system)',
    )
    .action((file: string, options: BackupOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/backup.js')).runBackupCommand(context, file, options),
      ),
    );
  addExamples(command, [
    [
      'backup drover.tar.age --with-secrets --recipient "$(cat recipient.txt)" --use-current-cluster',
      'back up everything that a restore needs from this cluster',
    ],
    [
      'backup - --with-secrets --accept UnencryptedSecrets:- --use-current-cluster | gpg -e -r ops > new.tar.gpg',
      'encrypt with another tool; without "set -o pipefail", the shell hides a failed backup',
    ],
  ]);
}
