import type { Command } from 'commander';
import { addExamples, type Perform, yesOption } from '../../core/commands/shared.js';
import type { AnswerOptions } from '../work/answer.js';

const ANSWERS = {
  approve: {
    summary: 'approve the plan that a run waits with',
    effect: 'What is approved is the plan that is shown, by its digest: no other one.',
  },
  reject: { summary: 'reject the plan that a run waits with', effect: 'The run is cancelled, Rejected.' },
} as const;

/** `drover tf approve|reject RUN`. Who answers is whoever the kubeconfig logs in as: the API server says so. */
export function addTfAnswer(tf: Command, perform: Perform): void {
  for (const answer of ['approve', 'reject'] as const) {
    const { summary, effect } = ANSWERS[answer];
    const command = tf
      .command(answer)
      .summary(summary)
      .description(`Answers a plan that waits for a person, as the user of the kubeconfig. ${effect}`)
      .argument('<run>', 'name of the run')
      .option('--digest <digits>', 'only if the plan has this digest: its first 12 digits or more')
      .option('--comment <text>', 'what to say with it; kept in status');
    if (answer === 'approve') {
      command
        .option(
          '--ack <words>',
          'WorkspaceChanged, InDoubt or both: you know that the workspace was changed since, or that what is made may exist already',
        )
        .option('--watch', 'follow the run to its end');
    }
    command
      .addOption(yesOption())
      .action((run: string, options: AnswerOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/answer.js')).give(context, answer, run, options),
        ),
      );
    addExamples(command, [
      [`tf ${answer} network-x7k2p --comment "as agreed"`, `look at the plan, and ${answer} it`],
      [
        `tf ${answer} network-x7k2p --digest 0123456789ab --yes`,
        'without being asked, but for no other plan',
      ],
      [
        `kubectl annotate tfr network-x7k2p iac.drover.dev/${answer}="0123456789ab as agreed"`,
        'the same without this command',
      ],
    ]);
  }
}
