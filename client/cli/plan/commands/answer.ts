import type { Command } from 'commander';
import {
  addExamples,
  type CommandRunner,
  yesOption,
  collectRepeatedOption,
} from '../../core/commands/shared.js';
import type { AnswerOptions } from '../answer-subject.js';
import { addGroupOptions, readGroup } from './shared.js';

const ANSWERS = {
  approve: {
    summary: 'approve a pending approval or a proposal',
    effect: 'Your approval counts toward the quorum.',
  },
  reject: {
    summary: 'reject a pending approval or a proposal',
    effect: 'The action or the proposal fails with the reason Rejected.',
  },
} as const;

/**
 * `drover approve|reject EXECUTION`: answers an Approval action or a proposal. The API server, not the CLI, determines
 * the user's identity from the kubeconfig credentials.
 */
export function addApprovalCommands(program: Command, perform: CommandRunner): void {
  for (const answer of ['approve', 'reject'] as const) {
    const { summary, effect } = ANSWERS[answer];
    const command = program
      .command(answer)
      .summary(summary)
      .description(`Answer an Approval action or a proposal as the kubeconfig user. ${effect}`)
      .argument(
        '[execution]',
        'name of the execution; one without a pending approval stands for those that it nests',
      )
      .option('--stage <name>', 'select the approval by its stage')
      .option('--action <name>', 'name or position of the action, if several approvals are pending')
      .option('--reason <text>', 'reason to record in the status')
      .addOption(yesOption())
      .action((execution: string, options: AnswerOptions, self: Command) =>
        perform(self, async (context) => {
          const group = await readGroup(self);
          return group === undefined
            ? (await import('../work/answer.js')).submitApprovalAnswer(context, answer, execution, options)
            : (await import('../moves/steer-moves.js')).answerGroup(context, answer, group, options);
        }),
      );
    addGroupOptions(command);
    if (answer === 'approve')
      command.option(
        '--input <name=value>',
        'give a value that the approval asks for (repeatable)',
        collectRepeatedOption,
      );
    addExamples(command, [
      [`${answer} shop-switchover-x7k2p --reason "as agreed"`, summary],
      [`${answer} --from site-a -A --stage data`, 'answer for every application that leaves site-a'],
      [
        `kubectl annotate drpx shop-switchover-x7k2p dr.bkbcs.tencent.com/${answer}="as agreed"`,
        'do the same with kubectl',
      ],
    ]);
  }
}
