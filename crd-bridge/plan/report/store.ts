/** Creates the DRReport of a finished execution, or finds the one that an earlier attempt created. */
import { errorMessage } from '../../../api/core/errors.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { buildRunReport, type ReportSource } from '../../../api/plan/report/build.js';
import { REPORT_TYPE, REVERTS_DRILL_LABEL } from '../../../api/plan/report/names.js';
import { packReport, reportNameOf, unpackReport } from '../../../api/plan/report/stored.js';
import type { SignedReportFiles } from '../../../api/plan/report/stored.js';
import { verifyReportFiles } from '../../../api/plan/report/verify.js';
import type { DRReport } from '../../../api/plan/schema/report.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { renderReportFiles } from '../../../api/plan/report/page/files.js';
import { isAlreadyExists, KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { DrDeps } from '../types.js';
import { ensureReportKeys, type ReportKeys } from './keys.js';
import { findNestedRuns } from '../../../api/plan/report/nested.js';

export interface ReportStoreDeps extends Pick<DrDeps, 'kube' | 'isAdmitted' | 'cluster'> {
  snapshots: Pick<DrDeps['snapshots'], 'read'>;
  settings: Pick<DrDeps['settings'], 'answers'>;
  /** The installation's namespace, which holds the keys. */
  ownNamespace: () => Promise<string>;
}

export type StoredReport =
  | { ok: true; name: string; files: SignedReportFiles }
  | { ok: false; refusal: Refusal };

/**
 * Returns the files as they are stored. The status can change after the end of a run, for example by a revert, so a
 * report that exists is never rendered again.
 */
export async function ensureReport(deps: ReportStoreDeps, execution: DRPlanExecution): Promise<StoredReport> {
  const { kube } = deps;
  const { namespace = '', uid } = execution.metadata;
  const name = reportNameOf(execution.metadata);
  const keys = await ensureReportKeys(kube, await deps.ownNamespace());
  const read = (): Promise<DRReport | undefined> => kube.get<DRReport>({ ...REPORT_TYPE, namespace, name });
  let report = await read();
  if (report === undefined) {
    const built = await buildReport(deps, execution, keys);
    if (built === undefined) return refuse('TooLarge', TOO_LARGE);
    report = await kube.create<DRReport>(built as unknown as KubeObject).catch(async (error: unknown) => {
      const raced = isAlreadyExists(error) ? await read() : undefined;
      if (raced === undefined) throw error;
      return raced;
    });
  }
  const files = unpackReport(report);
  const verdict = files && verifyReportFiles(files, keys.published);
  if (files !== undefined && verdict?.kind === 'authentic' && verdict.report.execution.uid === uid)
    return { ok: true, name, files };
  return refuse(
    'NameTaken',
    `DRReport "${name}" already exists and is not a report that this installation signed for this execution; check who may create DRReports`,
  );
}

const TOO_LARGE = 'the report is larger than 1 MiB after compression, even without messages; split the plan';

const refuse = (reason: string, message: string): StoredReport => ({
  ok: false,
  refusal: { reason, message },
});

async function buildReport(
  deps: ReportStoreDeps,
  execution: DRPlanExecution,
  { signer, keyId }: ReportKeys,
): Promise<DRReport | undefined> {
  const nested = await findNestedRuns(deps.kube, execution);
  const source: ReportSource = {
    nested: await Promise.all(
      nested.map(async (run) => ({ ...run, snapshot: await readSnapshot(deps, run.execution) })),
    ),
    execution,
    snapshot: await readSnapshot(deps, execution),
    trustsStamps: deps.settings.answers.verified && deps.isAdmitted(execution.metadata.namespace ?? ''),
    origin: { keyId, cluster: deps.cluster },
    now: deps.kube.now(),
  };
  const pack = (withMessages: boolean): Promise<DRReport | undefined> =>
    packReport(execution, renderReportFiles(buildRunReport(source, { withMessages })), signer);
  const report = (await pack(true)) ?? (await pack(false));
  // A revert has the snapshot of the run that it reverts.
  const isOfDrill = !('missing' in source.snapshot) && source.snapshot.runMode === 'Drill';
  if (report !== undefined && isOfDrill && execution.spec.operationType === 'Revert')
    report.metadata.labels = { ...report.metadata.labels, [REVERTS_DRILL_LABEL]: 'true' };
  return report;
}

/** A snapshot that is gone or was modified never comes back, so the report states that instead of waiting for it. */
async function readSnapshot(
  { snapshots }: ReportStoreDeps,
  { metadata, status }: DRPlanExecution,
): Promise<ReportSource['snapshot']> {
  if (status?.snapshotRef === undefined) return { missing: 'the status names no snapshot' };
  try {
    return await snapshots.read({ ...status.snapshotRef, namespace: metadata.namespace ?? '' });
  } catch (error) {
    if (error instanceof KubeError) throw error;
    return { missing: errorMessage(error) };
  }
}
