import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, tfNameOf } from '../objects.js';
import { hasEnded, phaseOf, planSummaryOf } from '../plan-summary.js';
import { confirmRequest } from '../request.js';
import { watchRun } from '../watch/watch-run.js';

/** Options of `drover tf approve` and `drover tf reject`. */
export interface AnswerOptions {
  digest?: string;
  comment?: string;
  ack?: string;
  watch?: boolean;
  yes?: boolean;
}

/** Resources that are shown before somebody answers. */
const MAX_SHOWN = 20;

/** Answers the plan of a run. */
export async function give(
  context: CommandContext,
  answer: 'approve' | 'reject',
  text: string,
  options: AnswerOptions,
): Promise<number> {
  if (options.digest !== undefined && !/^[0-9a-f]{12,64}$/.test(options.digest))
    throw usageError(`--digest ${options.digest}: at least the first 12 digits of a digest, in lower case`);
  const { name } = tfNameOf(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const run = await getTf({ kube, namespace, say: context.say }, 'TerraformRun', name);
  const digest = digestOf(context, run, options.digest);
  await confirmRequest(
    context,
    cluster,
    {
      kind: 'TerraformRun',
      name,
      verb: answer,
      // Of the plan that was shown, whole: nothing else is answered.
      text: [
        digest,
        ...(options.ack === undefined ? [] : [`ack=${options.ack}`]),
        ...(options.comment === undefined ? [] : [oneLine(options.comment)]),
      ].join(' '),
    },
    {
      intent: {
        question: `${answer === 'approve' ? 'Approve' : 'Reject'} the plan of run ${name}?`,
        facts: [
          ['namespace', namespace],
          ['workspace', run.spec.workspaceRef.name],
          ['run', `${name}, ${phaseOf(run)}, asked for by ${oneLine(run.status?.requester ?? 'somebody')}`],
          ['plan', planSummaryOf(run.status) ?? 'none'],
          ...changesShown(run).map((line) => ['', line] as const),
          ['approved so far', approvalsOf(run)],
        ],
        warnings: warningsOf(run, answer),
      },
      yes: options.yes === true,
    },
  );
  if (options.watch === true) {
    const { uid } = run.metadata;
    return watchRun(context, kube, { namespace, name, ...(uid !== undefined && { uid }) }, {});
  }
  context.terminal.note(`next: ${context.say(`tf watch ${name}`)}`);
  return EXIT.ok;
}

/** The digest of the plan that waits. @throws CliError where none waits, or it is another one */
function digestOf(context: CommandContext, run: TerraformRun, wanted: string | undefined): string {
  const { name } = run.metadata;
  const { phase, planDigest } = run.status ?? {};
  if (hasEnded(run))
    throw new CliError(`run "${name}" has ended already (${phaseOf(run)}); it waits for nobody`);
  if (phase !== 'apply_pending' || planDigest === undefined)
    throw new CliError(`run "${name}" has no plan that waits for an answer yet (${phaseOf(run)})`, {
      hints: [`follow it: ${context.say(`tf watch ${name}`)}`],
    });
  if (wanted !== undefined && !planDigest.startsWith(wanted))
    throw new CliError(
      `the plan of run "${name}" has the digest ${planDigest.slice(0, wanted.length)}, not ${wanted}`,
      {
        hints: [`look at it: ${context.say(`tf describe ${name}`)}`],
      },
    );
  return planDigest;
}

function changesShown({ status }: TerraformRun): string[] {
  const all = status?.resources ?? [];
  const left = all.length - MAX_SHOWN + (status?.resourcesLeftOut ?? 0);
  return [
    ...all.slice(0, MAX_SHOWN).map(({ action, resourceAddress }) => `${action} ${oneLine(resourceAddress)}`),
    ...(left > 0 ? [`and ${left} more`] : []),
  ];
}

const approvalsOf = ({ status }: TerraformRun): string =>
  (status?.answers ?? [])
    .filter(({ answer }) => answer === 'approve')
    .map(({ user }) => oneLine(user))
    .join(', ') || 'nobody';

function warningsOf({ status }: TerraformRun, answer: 'approve' | 'reject'): string[] {
  if (answer === 'reject') return [];
  const destroys = status?.changesDestroy ?? 0;
  return [
    ...(destroys > 0 ? [`${destroys} resources are destroyed`] : []),
    ...(status?.acknowledge ?? []).map(({ word, why }) =>
      oneLine(`--ack ${word} says that you have seen this: ${why}`),
    ),
  ];
}
