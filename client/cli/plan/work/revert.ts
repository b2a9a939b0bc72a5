import { describeLostCommands } from '../../../../api/plan/undo/effects.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../../api/plan/types.js';
import {
  buildRevertSpec,
  findRevertObstacle,
  readPlanStatus,
  type RevertObstacle,
  type RevertRequest,
} from '../../../shared/executions.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { ConfirmationPrompt } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { inspectRestoredExecution } from '../backup/restored-from.js';
import { generateExecutionName } from '../../../shared/execution-name.js';
import { age } from '../../core/render/time.js';
import type { NewExecutionOptions } from '../commands/shared.js';
import { resolveCaughtUpRun } from '../caught-up-run.js';
import { listAcceptFacts, parseAccept } from '../consent.js';
import { getRunOrCopy } from '../deleted-run.js';
import { keyFor } from '../resources.js';
import { reportCreatedExecution, confirmAndCreateExecution } from '../start-execution.js';
import { parseExecutionArgument } from '../name-argument.js';
import { describeProblems } from '../../../../api/core/problem.js';
import { asWarning } from '../../../../api/core/warning.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { resolveRevertChoices } from '../../../../api/plan/undo/revert-choices.js';
import { listAttemptsBefore, warnBeforeRevert } from '../../../../api/plan/effects/attempts.js';
import { skipsAll } from '../../../../api/plan/effects/skip-all.js';
import { EXIT } from '../../core/exit-codes.js';
import { showRevertDryRun } from './revert-dry-run.js';

/** Options of `drover revert`. */
export type RevertOptions = RevertRequest & NewExecutionOptions & { dryRun?: boolean; strict?: boolean };

/** Creates the execution that reverts another execution. */
export async function runRevertCommand(
  context: CommandContext,
  text: string,
  flags: RevertOptions,
): Promise<number> {
  const options = { ...flags, accept: parseAccept(flags.accept, 'Revert') };
  const givenName = parseExecutionArgument(text);
  assertSkipAllOptions(options);
  if (options.strict === true && options.watch !== true)
    throw usageError('--strict needs the result of the revert', 'add --watch');
  const takesAttempts = options.allAttempts !== false;
  if (options.dryRun === true && (!takesAttempts || (options.skipAll ?? options.undoUnknown) === true))
    throw usageError(
      '--dry-run checks the plain revert of a run and its earlier attempts',
      'remove --skip-all, --no-all-attempts and --undo-unknown',
    );
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const target = await resolveCaughtUpRun(context, kube, await getRunOrCopy(context, cluster, givenName));
  const targetName = target.metadata.name;
  const plan = await readPlanStatus(kube, target);
  const names = takesAttempts ? listAttemptsBefore(plan, target) : [];
  assertRevertible(findRevertObstacle(target, options, names), target, context);
  const attempts = (
    await Promise.all(
      names.map((one) => kube.get<DRPlanExecution>(keyFor('DRPlanExecution', namespace, one))),
    )
  ).filter((attempt) => attempt !== undefined);

  const spec = buildRevertSpec(target, options);
  const choices = describeChoices(spec, target, attempts);
  if (options.dryRun === true)
    return showRevertDryRun(context, cluster, { runs: [target, ...attempts], spec, output: options.output });
  const { planRef } = target.spec;
  const name = options.name ?? generateExecutionName(planRef, 'Revert');
  const describeRun = ({ metadata, status }: DRPlanExecution): string =>
    `${metadata.name}, ${status?.phase} ${age(status?.completionTime, context.now())} ago`;
  const restored = await inspectRestoredExecution(kube, target);
  const prompt: ConfirmationPrompt = {
    question: `${skipsAll(spec.skipActions) ? 'End the effects of' : 'Undo'} execution ${targetName}${attempts.length === 0 ? '' : ' and its earlier attempts'}?`,
    facts: [
      ['context', `${cluster.context} (${kube.server})`],
      ['namespace', namespace],
      ['plan', planRef],
      ['operation', 'Revert'],
      [skipsAll(spec.skipActions) ? 'ends' : 'undoes', describeRun(target)],
      ...attempts.map((attempt) => ['and then', describeRun(attempt)] as const),
      ...(restored === undefined ? [] : [['restored from', `cluster ${restored.cluster}`] as const]),
      ...choices,
      ...listAcceptFacts(spec),
      ['execution', name],
    ],
    warnings: [
      ...(skipsAll(spec.skipActions)
        ? []
        : [target, ...attempts].flatMap((run) => describeLostCommands(run.status) ?? [])),
      ...(takesAttempts ? [] : warnBeforeRevert(plan, target)),
      ...(restored?.missing === undefined ? [] : [asWarning('BackupIncomplete', restored.missing)]),
    ],
  };
  const execution = await confirmAndCreateExecution(context, kube, {
    wanted: { namespace, name, spec },
    prompt,
    yes: options.yes === true,
  });
  return reportCreatedExecution(context, cluster, execution, options);
}

function assertSkipAllOptions({
  skipAll,
  skip = [],
  overwrite = [],
  accept = [],
  undoUnknown,
  reason = '',
}: RevertOptions): void {
  if (skipAll !== true) return;
  if (skip.length + overwrite.length + accept.length > 0 || undoUnknown === true)
    throw usageError('--skip-all undoes nothing', 'remove --skip, --overwrite, --accept and --undo-unknown');
  if (reason.trim() === '') throw usageError('--skip-all needs a reason for the audit trail', 'add --reason');
}

/** @throws CliError if an action to skip or overwrite is unknown or ambiguous */
function describeChoices(
  spec: DRPlanExecutionSpec,
  target: DRPlanExecution,
  attempts: readonly DRPlanExecution[],
): (readonly [string, string])[] {
  const stages = target.status?.stageStatuses ?? [];
  const { choices, problems } = resolveRevertChoices(spec, stages, attempts);
  if (problems.length > 0) {
    const flagged = problems.map((one) => ({
      ...one,
      path: one.path.includes('skip') ? '--skip' : '--overwrite',
    }));
    throw new CliError(describeProblems(flagged), { exitCode: EXIT.invalid });
  }
  if (skipsAll(choices.skip))
    return [['skips', 'every undo and hook, also of nested plans; the run cannot be reverted afterwards']];
  const paths = new Map(listPlacedActions(stages).map(({ position, path }) => [position, path]));
  const describe = (label: string, positions: readonly string[] = []): (readonly [string, string])[] =>
    positions.map((position) => [label, paths.get(position) ?? position]);
  return [...describe('overwrites', choices.overwrite), ...describe('skips', choices.skip)];
}

function assertRevertible(
  obstacle: RevertObstacle | undefined,
  target: DRPlanExecution,
  { formatCommand }: CommandContext,
): void {
  if (obstacle !== undefined)
    throw new CliError(obstacle.message, { hints: listHints(obstacle, target, formatCommand) });
}

function listHints(
  obstacle: RevertObstacle,
  { metadata, spec }: DRPlanExecution,
  formatCommand: CommandContext['formatCommand'],
): string[] {
  switch (obstacle.kind) {
    case 'isRevert':
      return [`to apply the changes again, run the plan: ${formatCommand(`run ${spec.planRef}`)}`];
    case 'notEnded':
      return [
        `wait for it: ${formatCommand(`watch ${metadata.name}`)}`,
        `or cancel it first: ${formatCommand(`cancel ${metadata.name}`)}`,
      ];
    case 'reverted':
      return [`details: ${formatCommand(`describe ${obstacle.by}`)}`];
  }
}
