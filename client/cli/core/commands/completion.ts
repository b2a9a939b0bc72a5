import { Argument, type Command } from 'commander';
import type { Shell, ValueCompleter } from '../work/completion.js';
import { addExamples, type CommandRunner } from './shared.js';

/** Registers `drover completion SHELL` and the hidden command that the completion scripts call. */
export function addCompletion(program: Command, perform: CommandRunner, completeValue: ValueCompleter): void {
  const script = program
    .command('completion')
    .summary('print a shell completion script')
    .description('Print a script that completes commands, flags, kinds, and the names of objects.')
    .addArgument(
      new Argument('<shell>', 'shell to generate the script for').choices([
        'bash',
        'zsh',
        'fish',
      ] satisfies Shell[]),
    )
    .action((shell: Shell, _: unknown, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/completion.js')).printCompletionScript(context, shell),
      ),
    );
  addExamples(script, [
    ['completion bash', 'Enable completion by adding this to ~/.bashrc: source <(drover completion bash)'],
    ['completion fish', 'Enable completion by adding this to config.fish: drover completion fish | source'],
  ]);
  const complete = program
    .command('__complete', { hidden: true })
    .argument('[words...]', 'the words typed so far; the last one is completed')
    .action((words: string[], _: unknown, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/completion.js')).printCompletions(context, { program, words, completeValue }),
      ),
    );
  addExamples(complete, [['__complete -- tf ap', 'List completions, as the completion script does']]);
}
