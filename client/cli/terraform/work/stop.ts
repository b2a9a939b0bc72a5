import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, parseTfName } from '../objects.js';
import { hasTfRunEnded, formatTfRunPhase, formatPlanSummary } from '../plan-summary.js';
import { confirmAndSubmitTfRequest } from '../request.js';
import { watchAfterTfRequest } from '../watch/watch-run.js';
import { pollUntil } from '../../../../runtime/poll.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';

/** Options of `drover tf cancel`, `kill` and `release`. */
export interface StopOptions {
  interrupt?: boolean;
  reason?: string;
  watch?: boolean;
  yes?: boolean;
}

type Verb = 'cancel' | 'kill' | 'release';

const QUESTIONS: Readonly<Record<Verb, (name: string) => string>> = {
  cancel: (name) => `Cancel run ${name}?`,
  kill: (name) => `Kill the engine of run ${name}?`,
  release: (name) => `Confirm that the engine of run ${name} is dead?`,
};

export async function stopTfRun(
  context: CommandContext,
  verb: Verb,
  text: string,
  options: StopOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const run = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'TerraformRun', name);
  if (hasTfRunEnded(run))
    throw new CliError(
      `run "${name}" has already finished (${formatTfRunPhase(run)}); there is nothing to stop`,
    );
  const argument =
    verb === 'cancel' ? (options.interrupt === true ? 'interrupt' : 'true') : oneLine(options.reason ?? '');
  const written = await confirmAndSubmitTfRequest(
    context,
    cluster,
    {
      kind: 'TerraformRun',
      name,
      verb,
      text: argument,
      changeCause: verb === 'cancel' ? options.reason : undefined,
    },
    {
      intent: {
        question: QUESTIONS[verb](name),
        facts: [
          ['namespace', namespace],
          ['workspace', run.spec.workspaceRef.name],
          ['run', `${name}, ${formatTfRunPhase(run)}`],
          ['plan', formatPlanSummary(run.status) ?? 'none yet'],
          ...(run.status?.host === undefined ? [] : [['host', oneLine(run.status.host)] as const]),
          ...(options.reason === undefined ? [] : [['reason', options.reason] as const]),
        ],
        warnings: buildWarnings(verb, run, options),
      },
      yes: options.yes === true,
    },
  );
  if (verb === 'kill') await requireKillAccepted(context, cluster, written as TerraformRun);
  return watchAfterTfRequest(context, cluster, run, options);
}

const ANSWER_SECONDS = 30;

/** @throws CliError if the bridge refuses the kill, or does not answer */
async function requireKillAccepted(
  { formatCommand, terminal }: CommandContext,
  { kube, namespace }: ClusterConnection,
  { metadata: { name }, status: before }: TerraformRun,
): Promise<void> {
  const isAnswered = (run: TerraformRun): boolean =>
    run.status?.lastKill?.request !== before?.lastKill?.request;
  terminal.note('waiting for the bridge to accept it');
  const run = await pollUntil(
    () => getTf({ kube, namespace, formatCommand }, 'TerraformRun', name),
    (now) => isAnswered(now) || hasTfRunEnded(now),
    { timeoutMs: ANSWER_SECONDS * 1000, everyMs: 250 },
  );
  const refusal = isAnswered(run) ? run.status?.lastKill?.refusal : undefined;
  if (refusal !== undefined) throw new CliError(`the kill was refused: ${oneLine(refusal)}`);
  if (!isAnswered(run) && !hasTfRunEnded(run))
    throw new CliError(`the kill was not confirmed within ${ANSWER_SECONDS} s, and may still take effect`, {
      hints: [`check the run: ${formatCommand(`tf describe ${name}`)}`],
    });
}

function buildWarnings(
  verb: Verb,
  { metadata, status }: TerraformRun,
  { interrupt }: StopOptions,
): Warning[] {
  const isApplying = status?.stage === 'applying';
  switch (verb) {
    case 'cancel':
      if (!isApplying) return [];
      return interrupt === true
        ? [
            asWarning(
              'ApplyStopped',
              'the engine will finish only the operations it has started, so the plan will be partially applied',
            ),
          ]
        : [
            asWarning(
              'ApplyContinues',
              `the apply is in progress and will continue; to interrupt it, run "tf cancel ${metadata.name} --interrupt"`,
            ),
          ];
    case 'kill':
      return [
        asWarning(
          'ApplyStopped',
          'the outcome of operations in progress will be lost: the run will end as apply_unknown and must be reconciled',
        ),
        asWarning(
          'KillTooSoon',
          'a kill that comes too soon after the interrupt (one minute by default) is refused, and must be repeated',
        ),
      ];
    case 'release':
      return [
        asWarning(
          'EngineMayRun',
          'make sure that the host is gone; otherwise two engines may change the same resources',
        ),
        ...(isApplying
          ? [
              asWarning(
                'ApplyStopped',
                'the run will end as apply_unknown, and a reconcile run will determine which resources exist',
              ),
            ]
          : []),
      ];
  }
}
