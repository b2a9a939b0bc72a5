import type { Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { RestoreOptions } from '../work/restore.js';

export function addRestore(program: Command, perform: CommandRunner): void {
  const command = program
    .command('restore')
    .summary('restore a backup archive into an empty control plane')
    .description(
      'Verify an archive that "backup" wrote, then restore its objects. Restored executions are records: they never start, and those that had finished can be reverted. Existing objects are not modified. If the cluster already has plans or executions, the restore is rejected unless --merge is set. The CRDs must be installed first.',
    )
    .argument('<file>', 'archive to restore')
    .option('--dry-run', 'run all checks and show what would be restored, without changing anything')
    .option('--merge', 'restore only the missing objects into a cluster that is not empty')
    .option('--create-namespaces', 'create missing namespaces')
    .option(
      '--system-namespace <name>',
      'namespace in which Drover is installed (env: DROVER_NAMESPACE; default: drover-system)',
    )
    .addOption(yesOption())
    .action((file: string, options: RestoreOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/restore.js')).runRestoreCommand(context, file, options),
      ),
    );
  addExamples(command, [
    [
      'restore drover.tar --dry-run --use-current-cluster',
      'show what the archive contains and what would be created',
    ],
    [
      'restore drover.tar --create-namespaces --use-current-cluster',
      'recover from the loss of a management cluster',
    ],
    [
      'restore drover.tar --merge --use-current-cluster',
      'resume an interrupted restore, or restore deleted objects',
    ],
  ]);
}
