import type { Command } from 'commander';
import { addExamples, outputOption, type Perform } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';

/** `drover tf test RUNTASK`. */
export function addTfTest(tf: Command, perform: Perform): void {
  const command = tf
    .command('test')
    .summary('ask a run task whether it answers')
    .description(
      'Has a worker send a run task the request that asks for nothing but 200, signed as any other, and says what came of it. It ends with 1 when the task does not answer so. A target of notifications is told by runs alone: see "tf deliveries".',
    )
    .argument('<task>', 'name of the RunTask')
    .addOption(outputOption())
    .action((task: string, options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) => (await import('../work/test.js')).test(context, task, options.output)),
    );
  addExamples(command, [['tf test cost-check', 'whether the service answers, and takes our signature']]);
}
