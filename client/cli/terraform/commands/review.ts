import type { Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { ReviewOptions } from '../work/review.js';
import { addServerOptions } from './shared.js';
import { addWatchOptions } from '../../core/watch-options.js';

const REVIEW_HELP = {
  approve: {
    summary: 'approve the pending plan of a run',
    effect: 'The approval applies only to the plan that is shown, identified by its digest.',
  },
  reject: {
    summary: 'reject the pending plan of a run',
    effect: 'The run is cancelled with reason Rejected.',
  },
} as const;

/** `drover tf approve|reject RUN`. The reviewer is the kubeconfig's user, as authenticated by the API server. */
export function addTfReview(tf: Command, perform: CommandRunner): void {
  for (const answer of ['approve', 'reject'] as const) {
    const { summary, effect } = REVIEW_HELP[answer];
    const command = tf
      .command(answer)
      .summary(summary)
      .description(
        `${answer === 'approve' ? 'Approve' : 'Reject'} a plan that is waiting for approval, as the current kubeconfig user. ${effect}`,
      )
      .argument('<run>', 'name of the run')
      .option(
        '--digest <digits>',
        'proceed only if the plan has this digest (at least its first 12 hex digits)',
      )
      .option('--reason <text>', 'reason to record in the status of the run');
    if (answer === 'approve') {
      addServerOptions(command).option(
        '--ack <words>',
        'warnings to acknowledge, separated by commas: WorkspaceChanged (the workspace changed after the plan), InDoubt (resources to be created may already exist), EmptyState (an existing state was not brought over), CommitRemoved (a force-push removed the planned commit), FilesOmitted (files of the repository were left out), CheckoutChanged (Git LFS or attributes now change files), DestroyLimit (the plan exceeds maxAutoDestroy)',
      );
    }
    addWatchOptions(command)
      .addOption(yesOption())
      .action((run: string, options: ReviewOptions, self: Command) =>
        perform(self, async (context) =>
          (await import('../work/review.js')).reviewTfPlan(context, answer, run, options),
        ),
      );
    addExamples(command, [
      [`tf ${answer} network-x7k2p --reason "as agreed"`, `review the plan and ${answer} it`],
      [
        `tf ${answer} network-x7k2p --digest 0123456789ab --yes`,
        'skip the confirmation prompt, but only for this exact plan',
      ],
      [
        `kubectl annotate tfr network-x7k2p iac.drover.dev/${answer}="0123456789ab as agreed"`,
        'do the same with kubectl',
      ],
    ]);
  }
}
