import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';

/** `drover tf test RUNTASK`. */
export function addTfTest(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('test')
    .summary('check that the endpoint of a run task responds')
    .description(
      'Have a worker send a signed test request to a run task, and print the result. Exits with 1 unless the task responds with 200. Notification targets cannot be tested this way because only runs notify them; see "tf deliveries".',
    )
    .argument('<task>', 'name of the RunTask')
    .addOption(outputOption())
    .action((task: string, options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/test.js')).testRunTask(context, task, options.output),
      ),
    );
  addExamples(command, [['tf test cost-check', 'check that the service responds and accepts the signature']]);
}
