/** `drover report get` (O7.1). */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { Condition } from '../../../../api/core/schema.js';
import { labelValue } from '../../../../api/plan/naming.js';
import { buildRunReport } from '../../../../api/plan/report/build.js';
import {
  EXECUTION_NAME_LABEL,
  REPORT_FORMATS,
  REPORT_STORED,
  REPORT_TYPE,
  reportFileName,
} from '../../../../api/plan/report/names.js';
import { listReportFiles, reportNameOf, unpackReport } from '../../../../api/plan/report/stored.js';
import type { DRReport } from '../../../../api/plan/schema/report.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { renderReportFiles } from '../../../../api/plan/report/page/files.js';
import type { KubeClient } from '../../../../kube/client.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { writeNewFiles } from '../../core/write-new-files.js';
import { parseExecutionArgument } from '../name-argument.js';
import { buildNotFoundError, keyFor } from '../resources.js';
import { findNestedRuns } from '../../../../api/plan/report/nested.js';

/** The bridge stores a report moments after the end of its run. */
const PENDING_POLLS = 120;
const POLL_MS = 250;

interface Lookup {
  context: CommandContext;
  kube: KubeClient;
  namespace: string;
  name: string;
}

type Found = { kind: 'signed'; report: DRReport } | { kind: 'unsigned'; execution: DRPlanExecution };

export async function runReportGet(
  context: CommandContext,
  text: string,
  options: { dir?: string },
): Promise<number> {
  const name = parseExecutionArgument(text);
  const { kube, namespace } = await context.openCluster();
  const found = await findReport({ context, kube, namespace, name });
  const { dir = name } = options;
  const files =
    found.kind === 'signed'
      ? readStoredFiles(found.report)
      : await renderUnsigned(kube, found.execution, context.now());
  await writeNewFiles(dir, files);
  for (const file of files.keys()) context.terminal.out(join(dir, file));
  context.terminal.note(
    found.kind === 'signed'
      ? `to check the signatures: ${context.formatCommand(`report verify ${dir}`)}`
      : `warning: the report is not signed: ${explainUnsigned(found.execution)}`,
  );
  return EXIT.ok;
}

async function findReport(lookup: Lookup): Promise<Found> {
  const { context, kube, namespace, name } = lookup;
  for (let poll = 0; ; poll += 1) {
    const execution = await kube.get<DRPlanExecution>(keyFor('DRPlanExecution', namespace, name));
    if (execution === undefined) return { kind: 'signed', report: await findWithoutExecution(lookup) };
    const condition = findStoredCondition(execution);
    if (condition === undefined || !isTerminalExecution(execution.status?.phase))
      return { kind: 'unsigned', execution };
    const report = await findOfExecution(kube, execution);
    if (report !== undefined) return { kind: 'signed', report };
    if (condition.reason !== 'ReportPending') return { kind: 'unsigned', execution };
    if (poll === PENDING_POLLS)
      throw new CliError(`the bridge has not stored the report of execution "${name}" yet`, {
        hints: [`check that a bridge is running: ${context.formatCommand('doctor')}`],
      });
    if (poll === 1) context.terminal.note('waiting for the bridge to store the report');
    await sleep(POLL_MS);
  }
}

const findStoredCondition = ({ status }: DRPlanExecution): Condition | undefined =>
  status?.conditions?.find(({ type }) => type === REPORT_STORED);

/** The report of a restored execution is named after the original, whose UID is in the stamp. */
async function findOfExecution(
  kube: KubeClient,
  { metadata }: DRPlanExecution,
): Promise<DRReport | undefined> {
  const { name, namespace = '', annotations } = metadata;
  for (const uid of new Set([metadata.uid, annotations?.[ANNOTATIONS.stamp] ?? metadata.uid])) {
    const report = await kube.get<DRReport>({ ...REPORT_TYPE, namespace, name: reportNameOf({ name, uid }) });
    if (report !== undefined) return report;
  }
  return undefined;
}

async function findWithoutExecution({ context, kube, namespace, name }: Lookup): Promise<DRReport> {
  const named = await kube.get<DRReport>({ ...REPORT_TYPE, namespace, name });
  if (named !== undefined) return named;
  const labelSelector = `${EXECUTION_NAME_LABEL}=${labelValue(name)}`;
  const { items } = await kube.list<DRReport>(REPORT_TYPE, { namespace, labelSelector });
  const [only, ...others] = items;
  if (only !== undefined && others.length === 0) return only;
  if (only !== undefined)
    throw new CliError(`${items.length} executions were named "${name}", and each has a report`, {
      hints: [`name one of the reports: ${items.map(({ metadata }) => metadata.name).join(', ')}`],
    });
  const { formatCommand } = context;
  const { message, hints } = await buildNotFoundError(kube, ['DRPlanExecution'], {
    namespace,
    name,
    formatCommand,
  });
  throw new CliError(`${message}, and it has no report`, {
    hints: [...hints, `to list the reports: ${formatCommand('get reports')}`],
  });
}

function readStoredFiles(report: DRReport): Map<string, Buffer> {
  const files = unpackReport(report);
  if (files !== undefined) return listReportFiles(files);
  throw new CliError(
    `DRReport "${report.metadata.name}" does not contain valid gzip data, so the bridge did not create it`,
  );
}

async function renderUnsigned(
  kube: KubeClient,
  execution: DRPlanExecution,
  now: number,
): Promise<Map<string, string>> {
  const snapshot = { missing: 'an unsigned report does not read the snapshot of the plan' };
  const nested = (await findNestedRuns(kube, execution)).map((run) => ({ ...run, snapshot }));
  const texts = renderReportFiles(buildRunReport({ execution, snapshot, nested, trustsStamps: false, now }));
  return new Map(REPORT_FORMATS.map((format) => [reportFileName(format), texts[format]]));
}

function explainUnsigned(execution: DRPlanExecution): string {
  const { spec, status } = execution;
  const condition = findStoredCondition(execution);
  if (!isTerminalExecution(status?.phase)) return 'the run has not ended';
  if (spec.runMode === 'Preview') return 'a Preview leaves no DRReport';
  if (status?.temporal === undefined) return 'the run never started';
  if (condition === undefined) return `plan "${spec.planRef}" had no spec.report when the run started`;
  return condition.status === 'True'
    ? 'its DRReport has been deleted; see spec.report.keep'
    : oneLine(`${condition.reason}: ${condition.message}`);
}
