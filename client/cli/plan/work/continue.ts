import { printable } from '../../../../api/core/text.js';
import { asWarning, relayWarning, type Warning } from '../../../../api/core/warning.js';
import { checkContinuable, needsOverride, splitOutline } from '../../../../api/plan/continuation.js';
import type { DRPlan, DRPlanExecution } from '../../../../api/plan/types.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { formatActions } from '../../../../api/plan/undo/revert-choices.js';
import { isCaughtUpBy } from '../../../shared/catch-ups.js';
import { generateExecutionName } from '../../../shared/execution-name.js';
import { buildContinueSpec, type ContinueRequest } from '../../../shared/executions.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { confirmAction, type ConfirmationPrompt } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue, withoutManagedFields } from '../../core/output.js';
import { resolveCaughtUpRun } from '../caught-up-run.js';
import type { NewExecutionOptions } from '../commands/shared.js';
import { parseExecutionArgument } from '../name-argument.js';
import { parseParams } from '../params.js';
import { getObject, keyFor } from '../resources.js';
import { createExecution, reportCreatedExecution } from '../start-execution.js';
import { listOwedSteps, OWED_STOPS } from '../../../../api/plan/runs/owed-steps.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import { listDataFacts } from '../data-at-risk.js';
import { listAcceptFacts, parseAccept } from '../consent.js';

/** Options of `drover continue`. */
export interface ContinueOptions extends ContinueRequest, NewExecutionOptions {
  param?: string[];
  owed?: boolean;
}

/** Creates the execution that continues another execution. */
export async function runContinueCommand(
  context: CommandContext,
  text: string,
  options: ContinueOptions,
): Promise<number> {
  const earlier = parseExecutionArgument(text);
  const params = parseParams(options.param ?? []);
  const accept = parseAccept(options.accept, 'Execute');
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const named = await getObject(kube, 'DRPlanExecution', namespace, earlier, context.formatCommand);
  const proceed = async (predecessor: DRPlanExecution): Promise<number> => {
    if (!isCaughtUpBy(named, predecessor))
      return continueRun(context, cluster, predecessor, { ...options, accept, params });
    context.terminal.note(`execution ${earlier} owes no more steps, so no execution was created`);
    if (options.output !== undefined)
      await printValue(context.terminal, withoutManagedFields(predecessor), options.output);
    return EXIT.ok;
  };
  const first = await resolveCaughtUpRun(context, kube, named);
  const [result] = await Promise.allSettled([proceed(first)]);
  if (result.status === 'fulfilled' && result.value !== EXIT.runFailed) return result.value;
  // The bridge may have begun its own catch-up in the meantime, which has taken the plan.
  const latest = await resolveCaughtUpRun(context, kube, first).catch(() => first);
  if (isCaughtUpBy(first, latest)) return proceed(latest);
  if (result.status === 'rejected') throw result.reason;
  return result.value;
}

async function continueRun(
  context: CommandContext,
  cluster: ClusterConnection,
  predecessor: DRPlanExecution,
  { params, ...options }: ContinueOptions & { params: DRPlanExecution['spec']['params'] },
): Promise<number> {
  const { kube, namespace } = cluster;
  const earlier = predecessor.metadata.name;
  const spec = buildContinueSpec(
    predecessor,
    { ...options, repeat: listRepeated(predecessor, options) },
    params,
  );
  const obstacle = checkContinuable(predecessor, spec);
  if (obstacle !== undefined) throw new CliError(obstacle.message);
  if (needsOverride(spec) && (spec.reason ?? '').trim() === '') throw buildMissingReasonError();
  const wanted = { namespace, name: options.name ?? generateExecutionName(spec.planRef, 'Execute'), spec };
  // Only the bridge may read the snapshot, which the outline depends on.
  const answers: Warning[] = [];
  await createExecution(kube, wanted, {
    dryRun: true,
    onWarning: (answer) => answers.push(relayWarning(printable(answer))),
  });
  const outline = readOutline(answers) ?? guessOutline(predecessor, answers);
  const isEscalated = spec.runMode === 'Emergency' && predecessor.spec.runMode !== 'Emergency';
  const plan = isEscalated
    ? await kube.get<DRPlan>(keyFor('DRPlan', namespace, spec.planRef)).catch(ignoring(isForbidden))
    : undefined;
  const facts: ConfirmationPrompt['facts'] = [
    ['context', `${cluster.context} (${kube.server})`],
    ['namespace', namespace],
    ['plan', spec.planRef],
    ['continues', `${earlier} (${predecessor.status?.phase}) in run mode ${spec.runMode ?? 'Planned'}`],
    ...(options.param ?? []).map((change) => ['changes', change] as const),
    ...outline.facts,
    ...(await listDataFacts(kube, plan)),
    ...listAcceptFacts(spec),
    ['execution', wanted.name],
  ];
  await confirmAction(
    context.terminal,
    { ...outline, facts, question: `Continue execution ${earlier}?` },
    options.yes === true,
  );
  return reportCreatedExecution(context, cluster, await createExecution(kube, wanted), options);
}

export const buildMissingReasonError = (): CliError =>
  usageError(
    '--repeat, --owed, --skip, -p, --preempt and --force need a reason for the audit trail',
    'add --reason',
  );

function listRepeated(
  predecessor: DRPlanExecution,
  { repeat, owed }: ContinueOptions,
): ContinueRequest['repeat'] {
  if (owed !== true) return repeat;
  if (listOwedSteps(predecessor).length === 0)
    throw new CliError(
      checkContinuable(predecessor)?.message ??
        `execution "${predecessor.metadata.name}" has not succeeded, so it owes no steps; omit --owed`,
    );
  return [...(repeat ?? []), OWED_STOPS];
}

type Outline = Pick<ConfirmationPrompt, 'facts' | 'warnings'>;

function readOutline(answers: readonly Warning[]): Outline | undefined {
  const { outline, warnings } = splitOutline(answers);
  return outline.length === 0
    ? undefined
    : { facts: outline.map(({ label, value }) => [label, value]), warnings };
}

function guessOutline({ status }: DRPlanExecution, answers: readonly Warning[]): Outline {
  const actions = listPlacedActions(status?.stageStatuses ?? []);
  const phases = [...new Set(actions.map((action) => action.status.phase))];
  return {
    facts: phases.map((phase) => [
      phase.toLowerCase(),
      printable(formatActions(actions.filter((action) => action.status.phase === phase))),
    ]),
    warnings: [
      ...answers,
      asWarning(
        'Outline',
        'admission is off, so these are the recorded phases; the start decides what is kept and what runs',
      ),
    ],
  };
}
