/** `drover revert --dry-run`: has a worker read the targets, and prints what a revert would do (S14.5). */
import { randomUUID } from 'node:crypto';
import { formatDuration } from '../../../../api/core/duration.js';
import { countOf } from '../../../../api/core/text.js';
import { CHECK_REVERT_ANNOTATION, findOpenRevertCheck } from '../../../../api/plan/read-back/names.js';
import { describeRisk, mergeRisks } from '../../../../api/plan/consent.js';
import type { RevertPreview, RevertStep } from '../../../../api/plan/schema/read-back.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../../api/plan/types.js';
import { passChoicesOn, resolveRevertChoices } from '../../../../api/plan/undo/revert-choices.js';
import type { RevertChoices } from '../../../../api/plan/undo/undo.js';
import { listPreviewedRisks, toRevertPreviewTable } from '../../../../api/plan/view/revert-preview.js';
import { followExecution } from '../../../shared/follow.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { adviseOnSpec } from '../consent.js';
import { keyFor } from '../resources.js';

const MAX_WAIT_MS = 60_000;

/**
 * Exits with 1 if a revert with these choices would stop at a conflict.
 *
 * @param options.runs the execution to revert and its earlier attempts, newest first
 */
export async function showRevertDryRun(
  context: CommandContext,
  cluster: ClusterConnection,
  {
    runs,
    spec,
    output,
  }: {
    runs: [DRPlanExecution, ...DRPlanExecution[]];
    spec: DRPlanExecutionSpec;
    output: OutputFormat | undefined;
  },
): Promise<number> {
  const { terminal } = context;
  const [target] = runs;
  terminal.note(`reading the targets of execution ${cluster.namespace}/${target.metadata.name}`);
  const preview = withChoices(
    await requestPreview(context, cluster, target.metadata.name),
    mapChoices(spec, runs),
    spec.accept,
  );
  const conflicts = preview.steps.filter(({ undo }) => undo === 'Conflict');
  if (output === undefined) {
    const { columns, rows } = toRevertPreviewTable(preview, target.status);
    const header = columns.map((column) => column.toUpperCase());
    for (const line of renderTextTable(
      header,
      rows.map(({ cells }) => cells.map(oneLine)),
    ))
      terminal.out(line);
  } else await printValue(terminal, preview, output);
  if (preview.omitted !== undefined) terminal.note(`${countOf(preview.omitted, 'further step')} not listed`);
  const changed = conflicts.filter(({ unaccepted }) => unaccepted === undefined);
  if (changed.length > 0)
    terminal.note(
      `a revert would stop at ${countOf(changed.length, 'conflict')}; pass --overwrite ACTION or --skip ACTION`,
    );
  for (const line of describeMissingConsent(preview, spec, context)) terminal.note(oneLine(line));
  terminal.note('nothing was changed');
  return conflicts.length === 0 ? EXIT.ok : EXIT.invalid;
}

function describeMissingConsent(
  preview: RevertPreview,
  spec: DRPlanExecutionSpec,
  { formatCommand }: CommandContext,
): string[] {
  const entries = listPreviewedRisks(preview);
  if (entries.length === 0) return [];
  const stops = preview.steps.some(({ undo, unaccepted }) => undo === 'Conflict' && unaccepted !== undefined);
  const { command, notes } = adviseOnSpec({ ...spec, accept: mergeRisks(spec.accept, entries) });
  return [
    `a revert would ${stops ? 'be refused or stop' : 'keep objects'} without consent:`,
    ...entries.map((entry) => `${entry}: ${describeRisk(entry)}`),
    ...(command === undefined ? notes : [`to accept that: ${formatCommand(command)}`]),
  ];
}

/** By the `execution` of a step, which is absent for the first run. */
function mapChoices(
  spec: DRPlanExecutionSpec,
  runs: readonly DRPlanExecution[],
): Map<string | undefined, RevertChoices> {
  let request: Parameters<typeof passChoicesOn>[0] = spec;
  return new Map(
    runs.map((run, index) => {
      const { choices } = resolveRevertChoices(request, run.status?.stageStatuses ?? []);
      request = passChoicesOn(request, run, runs.slice(index + 1));
      return [index === 0 ? undefined : run.metadata.name, choices];
    }),
  );
}

function withChoices(
  preview: RevertPreview,
  choices: ReturnType<typeof mapChoices>,
  accept: readonly string[] = [],
): RevertPreview {
  const steps = preview.steps.map((step) => {
    if (step.undo === 'Nothing') return step;
    const { skip = [], overwrite = [] } = choices.get(step.execution) ?? {};
    if (skip.includes(step.at))
      return { ...step, undo: 'Leave', message: 'skipped on request', unaccepted: undefined };
    return step.canOverwrite === true && overwrite.includes(step.at)
      ? { ...step, undo: 'Restore', message: `although ${step.message}`, unaccepted: undefined }
      : withConsent(step, accept);
  });
  return { ...preview, steps };
}

function withConsent(step: RevertStep, accept: readonly string[]): RevertStep {
  if (step.unaccepted === undefined) return step;
  const unaccepted = step.unaccepted.filter((entry) => !accept.includes(entry));
  if (unaccepted.length > 0) return { ...step, unaccepted };
  // A step without an object has no undo. One that restores an object only loses its claims as well.
  const isHeld = step.undo === 'Leave' || step.undo === 'Conflict';
  const undo = step.object === undefined ? 'Leave' : isHeld ? 'Delete' : step.undo;
  return { ...step, undo, message: `accepted: ${step.unaccepted.join(', ')}`, unaccepted: undefined };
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
