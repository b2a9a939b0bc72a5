import type { Command } from 'commander';
import type { SteerVerb } from '../../../../api/plan/steering/request.js';
import {
  addExamples,
  collectRepeatedOption,
  type CommandRunner,
  yesOption,
} from '../../core/commands/shared.js';
import { REQUEST_TEXTS } from '../request-texts.js';
import type { RequestOptions } from '../requests.js';
import type { ResolveOptions } from '../work/resolve.js';

const addRequestCommand = (program: Command, verb: SteerVerb, introduction: string): Command =>
  program
    .command(verb)
    .summary(REQUEST_TEXTS[verb].summary)
    .description(`${introduction} ${REQUEST_TEXTS[verb].effect}`)
    .argument('<execution>', 'name of the execution')
    .option('--reason <text>', 'reason to record in the audit trail')
    .option('--wait', 'wait up to 60s for the result, and exit with 3 unless it is Applied')
    .addOption(yesOption());

const INTRODUCTIONS = {
  pause: 'Pause a running execution.',
  resume: 'Resume an execution that a user has paused.',
  'clean-up': 'End the hold of a fenced drill.',
} as const;

/** `drover pause|resume|clean-up EXECUTION` */
export function addRunRequests(program: Command, perform: CommandRunner): void {
  for (const verb of ['pause', 'resume', 'clean-up'] as const) {
    const command = addRequestCommand(program, verb, INTRODUCTIONS[verb]).action(
      (execution: string, options: RequestOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/steer.js')).requestForRun(context, verb, execution, options),
        ),
    );
    addExamples(command, [[`${verb} shop-switchover-x7k2p --wait`, REQUEST_TEXTS[verb].summary]]);
  }
}

const MORE_EXAMPLES: Partial<Record<SteerVerb, [string, string][]>> = {
  retry: [
    [
      'retry shop-switchover-x7k2p --action promote -p endpoint=db-2 --reason typo --wait',
      'retry with another value of a parameter',
    ],
    ['retry shop-switchover-x7k2p --repeat login --reason "token expired"', 'log in again before the retry'],
  ],
  skip: [
    [
      'skip shop-switchover-x7k2p --action warm-cache --reason unneeded',
      'skip a pending action or a running Wait',
    ],
    ['skip shop-switchover-x7k2p --action drain --force --reason "site is down"', 'give up a running action'],
  ],
};

/** `drover retry|skip|abort EXECUTION`: answers a failure that the run waits after (onFailure: Pause). */
export function addResolve(program: Command, perform: CommandRunner): void {
  for (const answer of ['retry', 'skip', 'abort'] as const) {
    const command = addRequestCommand(
      program,
      answer,
      answer === 'skip'
        ? 'Skip the failed actions that a run waits after (onFailure: Pause) or, with --action, a pending action or a running Wait. It needs a --reason for the audit trail.'
        : 'Answer a run that waits after a failure (onFailure: Pause).',
    )
      .option('--stage <name>', 'apply only to this stage (default: all waiting stages)')
      .option(
        '--action <name>',
        'apply only to this action, and if it has failed, to the other failures of its workflow; a name, or a position such as 1/0/2',
      )
      .action((execution: string, options: ResolveOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/resolve.js')).answerFailure(context, answer, execution, options),
        ),
      );
    if (answer === 'skip')
      command.option(
        '--force',
        'with --action: give it up even if it is running; its effect is then unknown',
      );
    if (answer === 'retry') {
      command
        .option(
          '-p, --param <name=value>',
          "change one of the plan's changeableParams (repeatable; needs --reason)",
          collectRepeatedOption,
        )
        .option(
          '--repeat <action>',
          'also run this successful action of the same workflow again (repeatable; a write needs --reason)',
          collectRepeatedOption,
        )
        .option('--continue', 'keep the finished actions of a nested plan instead of running all of it again')
        .option('--force', 'change parameters although a failed or repeated action may have taken effect');
    }
    addExamples(command, [
      [
        `${answer} shop-switchover-x7k2p --stage promote${answer === 'skip' ? ' --reason "done by hand"' : ''}`,
        REQUEST_TEXTS[answer].summary,
      ],
      ...(MORE_EXAMPLES[answer] ?? []),
    ]);
  }
}
