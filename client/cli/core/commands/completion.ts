import { Argument, type Command } from 'commander';
import type { NamedKinds, Shell } from '../work/completion.js';
import { addExamples, type Perform } from './shared.js';

/** `drover completion SHELL`, and the hidden command that its scripts call. */
export function addCompletion(program: Command, perform: Perform, kinds: NamedKinds): void {
  const script = program
    .command('completion')
    .summary('complete commands, options and names in a shell')
    .description(
      'Writes a script that completes commands, options, and the names of plans, executions, workspaces and runs.',
    )
    .addArgument(new Argument('<shell>', 'your shell').choices(['bash', 'zsh'] satisfies Shell[]))
    .action((shell: Shell, _: unknown, self: Command) =>
      perform(self, async (context) => (await import('../work/completion.js')).printScript(context, shell)),
    );
  addExamples(script, [['completion bash', 'in ~/.bashrc: source <(drover completion bash)']]);
  const complete = program
    .command('__complete', { hidden: true })
    .argument('[words...]', 'what was typed; the last word is completed')
    .action((words: string[], _: unknown, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/completion.js')).complete(context, { program, words, kinds }),
      ),
    );
  addExamples(complete, [['__complete -- tf ap', 'what a shell asks']]);
}
