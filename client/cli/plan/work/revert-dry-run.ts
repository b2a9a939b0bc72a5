/** `drover revert --dry-run`: has a worker read the targets, and prints what a revert would do (S14.5). */
import { randomUUID } from 'node:crypto';
import { formatDuration } from '../../../../api/core/duration.js';
import { countOf } from '../../../../api/core/text.js';
import { CHECK_REVERT_ANNOTATION, findOpenRevertCheck } from '../../../../api/plan/read-back/names.js';
import type { RevertPreview } from '../../../../api/plan/schema/read-back.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../../api/plan/types.js';
import { resolveRevertChoices } from '../../../../api/plan/undo/revert-choices.js';
import type { RevertChoices } from '../../../../api/plan/undo/undo.js';
import { toRevertPreviewTable } from '../../../../api/plan/view/revert-preview.js';
import { followExecution } from '../../../shared/follow.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { keyFor } from '../resources.js';
import { warnBeforeRevert } from '../../../../api/plan/effects/attempts.js';
import { readPlanOf } from './revert-attempts.js';
import { warnAboutGivenUpTargets } from '../../../../api/plan/runs/given-up-targets.js';

const MAX_WAIT_MS = 60_000;

/** Exits with 1 if a revert with these choices would stop at a conflict. */
export async function showRevertDryRun(
  context: CommandContext,
  cluster: ClusterConnection,
  {
    target,
    spec,
    output,
  }: { target: DRPlanExecution; spec: DRPlanExecutionSpec; output: OutputFormat | undefined },
): Promise<number> {
  const { terminal } = context;
  const { choices } = resolveRevertChoices(spec, target.status?.stageStatuses ?? []);
  terminal.note(`reading the targets of execution ${cluster.namespace}/${target.metadata.name}`);
  const preview = withChoices(await requestPreview(context, cluster, target.metadata.name), choices);
  const conflicts = preview.steps.filter(({ undo }) => undo === 'Conflict');
  if (output === undefined) {
    const { columns, rows } = toRevertPreviewTable(preview);
    const header = columns.map((column) => column.toUpperCase());
    for (const line of renderTextTable(
      header,
      rows.map(({ cells }) => cells.map(oneLine)),
    ))
      terminal.out(line);
  } else await printValue(terminal, preview, output);
  if (preview.omitted !== undefined) terminal.note(`${countOf(preview.omitted, 'further step')} not listed`);
  if (conflicts.length > 0)
    terminal.note(
      `a revert would stop at ${countOf(conflicts.length, 'conflict')}; pass --overwrite ACTION or --skip ACTION`,
    );
  const plan = await readPlanOf(cluster.kube, target);
  for (const warning of [...warnAboutGivenUpTargets(target), ...warnBeforeRevert(plan?.status, target)])
    terminal.note(`warning: ${warning}`);
  terminal.note('nothing was changed');
  return conflicts.length === 0 ? EXIT.ok : EXIT.invalid;
}

function withChoices(preview: RevertPreview, { skip = [], overwrite = [] }: RevertChoices): RevertPreview {
  const steps = preview.steps.map((step) => {
    if (step.execution !== undefined || step.undo === 'Nothing') return step;
    if (skip.includes(step.at)) return { ...step, undo: 'Leave', message: 'skipped on request' };
    return step.canOverwrite === true && overwrite.includes(step.at)
      ? { ...step, undo: 'Restore', message: `although ${step.message}` }
      : step;
  });
  return { ...preview, steps };
}

async function requestPreview(
  { formatCommand }: CommandContext,
  { kube, namespace }: ClusterConnection,
  name: string,
): Promise<RevertPreview> {
  const annotations = { [CHECK_REVERT_ANNOTATION]: randomUUID() };
  await kube.patch(
    keyFor('DRPlanExecution', namespace, name),
    { metadata: { annotations } },
    { kind: 'merge' },
  );
  for await (const event of followExecution(kube, { namespace, name }, AbortSignal.timeout(MAX_WAIT_MS))) {
    if (event.kind === 'deleted') throw new CliError(`execution "${name}" was deleted during the dry run`);
    // If another user has replaced the request, the answer to theirs is new enough.
    if (event.kind === 'state' && findOpenRevertCheck(event.execution) === undefined) {
      const preview = event.execution.status?.revertPreview;
      if (preview !== undefined) return preview;
    }
  }
  throw new CliError(
    `the dry run of execution "${name}" has no result after ${formatDuration(MAX_WAIT_MS)}`,
    {
      hints: [`check that a bridge and a worker are running: ${formatCommand('status')}`],
    },
  );
}
