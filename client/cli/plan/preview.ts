/** Checks a plan on a worker, for users who may run the plan but not patch it or impersonate its account (O4.9). */
import { formatDuration } from '../../../api/core/duration.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { countOf } from '../../../api/core/text.js';
import type { PreflightReport } from '../../../api/plan/schema/preflight.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { generateExecutionName } from '../../shared/execution-name.js';
import { submitExecution } from '../../shared/executions.js';
import { followExecution } from '../../shared/follow.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { EXIT } from '../core/exit-codes.js';
import { oneLine } from '../core/render/text.js';
import { AccountUnavailableError, type PreflightRequest } from './preflight.js';
import { describeForecast } from './render/forecast.js';

const MAX_WAIT_MS = 15 * 60_000;
const PROGRESS_MS = 15_000;

type PreviewSpec = Omit<DRPlanExecutionSpec, 'operationType' | 'runMode'>;

/** Creates a preview, and returns it once it has ended. */
export async function runPreview(
  { terminal, now, formatCommand }: CommandContext,
  { kube, namespace }: ClusterConnection,
  { spec, annotations }: { spec: PreviewSpec; annotations?: Record<string, string> },
): Promise<DRPlanExecution> {
  const name = generateExecutionName(spec.planRef, 'Execute');
  await submitExecution(kube, {
    namespace,
    name,
    annotations,
    spec: { ...spec, operationType: 'Execute', runMode: 'Preview' },
  });
  terminal.note(`created preview ${namespace}/${name}, which changes nothing`);
  const began = now();
  const progress = setInterval(
    () => terminal.note(`waiting for the preview (${formatDuration(now() - began)})`),
    PROGRESS_MS,
  );
  try {
    for await (const event of followExecution(kube, { namespace, name }, AbortSignal.timeout(MAX_WAIT_MS))) {
      if (event.kind === 'deleted') throw new CliError(`preview "${name}" was deleted before it ended`);
      if (event.kind === 'unreachable') terminal.note(event.message);
      else if (isTerminalExecution(event.execution.status?.phase)) return event.execution;
    }
  } finally {
    clearInterval(progress);
  }
  throw new CliError(`preview "${name}" has no result after ${formatDuration(MAX_WAIT_MS)}`, {
    hints: [`see what it waits for: ${formatCommand(`explain execution/${name}`)}`],
  });
}

export const describePreviewEnd = ({ metadata, status }: DRPlanExecution): string =>
  oneLine(`preview "${metadata.name}" ended as ${status?.phase}: ${status?.message}`);

/**
 * Repeats a preflight as a preview if it could not act as the plan's account, and prints the findings.
 *
 * @throws `error` if a preview cannot replace the preflight
 */
export async function fallBackToPreview(
  context: CommandContext,
  cluster: ClusterConnection,
  { plan, params, mode, runMode, assumeDown, accept }: PreflightRequest,
  { error, print }: { error: unknown; print: (line: string) => void },
): Promise<PreflightReport> {
  if (!(error instanceof AccountUnavailableError) || runMode === 'Drill') throw error;
  context.terminal.note("cannot act as the plan's ServiceAccount from here, so a worker checks the plan");
  const spec = {
    planRef: plan.metadata.name,
    params: [...params],
    mode,
    previewOf: runMode,
    assumeDown,
    accept,
    reason: 'preflight',
  };
  const preview = await runPreview(context, cluster, { spec });
  const report = preview.status?.preflight;
  if (report === undefined) throw new CliError(describePreviewEnd(preview), { exitCode: EXIT.invalid });
  const { actions, problems, warnings, untried, findings = [], untriedActions = [], omitted = 0 } = report;
  for (const { at, action, level, reason, message } of findings)
    print(oneLine(`${at} ${action} ${level.toLowerCase()}: ${reason}: ${message}`));
  for (const { at, action, message } of untriedActions)
    print(oneLine(`${at} ${action} not tried: ${message}`));
  const unlisted = omitted + untried - untriedActions.length;
  if (unlisted > 0) print(`and ${unlisted} more`);
  for (const line of describeForecast(report.outage)) print(line);
  context.terminal.note(
    `${countOf(actions, 'action')}: ${problems} with a problem, ${warnings} with a warning, ${untried} not tried; nothing was changed`,
  );
  const isRefused = preview.status?.phase !== 'Succeeded' && problems === 0 && report.outage === undefined;
  if (isRefused) throw new CliError(describePreviewEnd(preview), { exitCode: EXIT.invalid });
  return report;
}
