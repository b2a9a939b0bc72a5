import { type Command, Option } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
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
        'include the prior-state Secrets, and the seal and report keys; anyone who can read the archive can forge runs',
      ).conflicts('withoutSecrets'),
    )
    .option('--without-secrets', 'omit the Secrets; after a restore, active runs stall and some reverts fail')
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
      'backup drover.tar --with-secrets --use-current-cluster',
      'back up everything that a restore needs from this cluster',
    ],
    [
      'backup - --with-secrets --use-current-cluster | age -R recipients.txt -o new.tar.age',
      'encrypt the archive; without "set -o pipefail", the shell hides a failed backup',
    ],
  ]);
}
