import { stringify } from 'yaml';
import { countOf } from '../../../../api/core/text.js';
import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import type { ActionPreflight } from '../../../../activities/plan/preflight/checked-step.js';
import type { PreflightFinding } from '../../../../activities/plan/preflight/preflight.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { type CommandContext, temporalAddress } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { listDefinitions } from '../manifests/applications.js';
import { selectDroverObjects } from '../manifests/objects.js';
import { parseManifests } from '../manifests/parse.js';
import { readManifestSources } from '../manifests/sources.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { parseParams } from '../params.js';
import { preflightPlan, type PreflightReport } from '../preflight.js';
import { fallBackToPreview } from '../preview.js';
import type { Style } from '../../core/render/style.js';
import { oneLine } from '../../core/render/text.js';
import { getCurrentPlan } from '../current-plan.js';
import { parsePlanArgument } from '../name-argument.js';
import { describeForecast } from '../render/forecast.js';

/** Options of `drover preflight`. */
export interface PreflightOptions {
  param?: string[];
  file?: string[];
  runMode?: 'Planned' | 'Emergency' | 'Drill';
  assumeDown?: string[];
  serviceAccount?: string;
  render?: boolean;
  strict?: boolean;
  output?: OutputFormat;
}

/** Tests a plan with a server-side dry run. Exits with code 1 if there are problems. */
export async function runPreflightCommand(
  context: CommandContext,
  text: string,
  options: PreflightOptions,
): Promise<number> {
  const name = parsePlanArgument(text);
  const { terminal } = context;
  const params = parseParams(options.param ?? []);
  const { assumeDown, runMode = assumeDown && 'Emergency', serviceAccount } = options;
  if (assumeDown !== undefined && runMode !== 'Emergency')
    throw usageError(
      `--assume-down predicts an Emergency run, but --run-mode is ${runMode}`,
      'remove --run-mode',
    );
  const cluster = await context.openCluster();
  const fromFiles = await readPlanFiles(options.file ?? [], cluster.namespace);
  const plan =
    fromFiles.plans.find(
      ({ metadata }) => metadata.name === name && metadata.namespace === cluster.namespace,
    ) ?? (await getCurrentPlan(context, cluster, name));
  const request = {
    plan,
    workflows: fromFiles.workflows,
    params,
    runMode,
    assumeDown,
    serviceAccount,
    temporal: temporalAddress(context),
  };
  const report = await preflightPlan(cluster, request).then(
    (found) => printReport(context, found, options).then(() => found),
    (error: unknown) => {
      if (needsLocalPreflight(options)) throw error;
      return fallBackToPreview(context, cluster, request, { error, print: terminal.out });
    },
  );
  const failsStrict = options.strict === true && report.warnings + report.untried > 0;
  const failsOutage = report.outage !== undefined && report.outage.verdict !== 'Recovers';
  return report.problems > 0 || failsOutage || failsStrict ? EXIT.invalid : EXIT.ok;
}

/** A preview checks only stored objects, and returns only its findings. */
const needsLocalPreflight = ({
  file = [],
  render = false,
  output,
  serviceAccount,
}: PreflightOptions): boolean =>
  file.length > 0 || render || output !== undefined || serviceAccount !== undefined;

async function printReport(
  { terminal }: CommandContext,
  report: PreflightReport,
  options: PreflightOptions,
): Promise<void> {
  if (options.output === undefined) {
    for (const line of formatPreflightFindings(report, terminal.outStyle)) terminal.out(line);
    for (const line of describeForecast(report.outage)) terminal.out(line);
    if (options.render === true) for (const text of formatRenderedWrites(report)) terminal.out(text);
    terminal.note(formatPreflightSummary(report));
  } else {
    await printValue(
      terminal,
      options.render === true ? report : { ...report, actions: report.actions.map(withoutWrites) },
      options.output,
    );
  }
}

async function readPlanFiles(
  paths: readonly string[],
  namespace: string,
): Promise<{ plans: DRPlan[]; workflows: DRWorkflow[] }> {
  if (paths.length === 0) return { plans: [], workflows: [] };
  const { texts, faults } = await readManifestSources(paths);
  const parsed = texts.map(parseManifests);
  const [fault] = [...faults, ...parsed.flatMap((file) => file.faults)];
  if (fault !== undefined) {
    throw new CliError(`${fault.file}:${fault.line}:${fault.column}: ${fault.message}`, {
      exitCode: EXIT.invalid,
    });
  }
  const { objects } = selectDroverObjects(
    parsed.flatMap((file) => file.objects),
    namespace,
  );
  return listDefinitions(objects);
}

const withoutWrites = ({ writes: _, ...action }: ActionPreflight): Omit<ActionPreflight, 'writes'> => action;

const LEVEL_LABELS: Record<PreflightFinding['level'], string> = {
  ok: 'ok',
  warning: 'warning',
  problem: 'problem',
  untried: 'not tried',
};

/** Formats one line per finding. */
export function formatPreflightFindings({ actions, refusal }: PreflightReport, style: Style): string[] {
  const tones = { ok: style.good, warning: style.warn, problem: style.bad, untried: style.dim };
  const lines = actions.flatMap(({ stage, workflow, action, type, findings }) =>
    findings.map(({ level, reason, message }) => {
      const where = style.bold(`${oneLine(stage)}/${oneLine(workflow)}/${oneLine(action)}`);
      const why = level === 'problem' || level === 'warning' ? `${reason}: ` : '';
      return `${where} ${style.dim(type)} ${tones[level](LEVEL_LABELS[level])}: ${why}${oneLine(message)}`;
    }),
  );
  return refusal === undefined
    ? lines
    : [...lines, `${style.bad('a run would be refused')}: ${oneLine(refusal)}`];
}

function formatRenderedWrites({ actions }: PreflightReport): string[] {
  return actions.flatMap(({ stage, workflow, action, writes }) =>
    writes.map(
      ({ operation, object }) =>
        `---\n# ${oneLine(stage)}/${oneLine(workflow)}/${oneLine(action)}: ${operation}\n${stringify(object, { lineWidth: 0 }).trimEnd()}`,
    ),
  );
}

export function formatPreflightSummary({
  identity,
  actions,
  problems,
  warnings,
  untried,
}: PreflightReport): string {
  return `${countOf(actions.length, 'action')} as ${identity}: ${countOf(problems, 'problem')}, ${countOf(warnings, 'warning')}, ${untried} not tried; nothing was changed`;
}
