import type { Command } from 'commander';
import type { OutputFormat } from '../../core/output-format.js';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';

export function addDoctor(program: Command, perform: CommandRunner): void {
  const command = program
    .command('doctor')
    .summary('diagnose problems and suggest fixes')
    .description(
      'Check this machine, the data directory and, if selected, your own cluster and Temporal server. Makes no changes. Exits with code 3 if a problem is found.',
    )
    .addOption(outputOption())
    .action((options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/doctor.js')).runDoctorCommand(context, options.output),
      ),
    );
  addExamples(command, [
    ['doctor', 'Check this machine before the first "up", or to troubleshoot'],
    ['doctor --use-current-cluster', 'Check the CRDs, bridge, worker and Temporal of your own cluster'],
  ]);
}
