/**
 * Delivers the report of a finished execution (O7.5). The condition stays Unknown until the last step, so the next
 * reconcile repairs every crash (O11.3):
 *
 * | Crash after | The next reconcile |
 * |---|---|
 * | creating the key | publishes it |
 * | creating the DRReport | verifies it, and uploads the stored bytes |
 * | uploading some files | finds that they have the same content, and uploads the others |
 * | deleting old reports | sets the condition |
 */
import { errorMessage } from '../../../api/core/errors.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { listReportFiles, reportNameOf } from '../../../api/plan/report/stored.js';
import { findOriginalExecutionUid } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { refOf } from '../../core/object-ref.js';
import { readLiveExecution } from '../executions.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { isReportPending, withReportState, type ReportState } from './condition.js';
import { pruneReports } from './prune.js';
import { ensureReport, type ReportStoreDeps } from './store.js';
import type { ReportUploader } from './upload.js';

export interface ReportDeps extends ReportStoreDeps, Pick<DrDeps, 'caches' | 'events' | 'writer'> {
  upload: ReportUploader | undefined;
}

/** Counted from the end of the run. */
const GIVE_UP_AFTER_MS = 24 * 3_600_000;

export const isReportDue = ({ stub }: CachedExecution): boolean => stub?.kept === 'ReportPending';

/** @throws Error, after reporting it in the condition, if the delivery must be retried */
export async function deliverReport(deps: ReportDeps, cached: CachedExecution): Promise<void> {
  const { name, namespace = '', uid } = cached.metadata;
  const execution = await readLiveExecution(deps.kube, namespace, name);
  if (execution === undefined || execution.metadata.uid !== uid) return;
  if (!isTerminalExecution(execution.status?.phase) || !isReportPending(execution.status)) return;
  try {
    await recordState(deps, execution, await storeAndUpload(deps, execution));
  } catch (error) {
    const cause = errorMessage(error);
    if (deps.kube.now() - Date.parse(execution.status?.completionTime ?? '') >= GIVE_UP_AFTER_MS) {
      const message = `gave up 24h after the end of the run: ${cause}`;
      return recordState(deps, execution, { status: 'False', reason: 'StoreUnreachable', message });
    }
    await recordState(deps, execution, {
      status: 'Unknown',
      reason: 'StoreFailing',
      message: `${cause}; retrying`,
    });
    throw error;
  }
}

async function storeAndUpload(deps: ReportDeps, execution: DRPlanExecution): Promise<ReportState> {
  if (findOriginalExecutionUid(execution) !== undefined) {
    const message =
      'this execution was restored from a backup, and the bridge signs only runs that it has observed';
    return { status: 'False', reason: 'RestoredCopy', message };
  }
  const stored = await ensureReport(deps, execution);
  if (!stored.ok) return { status: 'False', ...stored.refusal };
  const { namespace = '' } = execution.metadata;
  const uploaded = await deps.upload?.(`${namespace}/${stored.name}`, listReportFiles(stored.files));
  const created = `stored as DRReport "${stored.name}"`;
  if (uploaded?.kind === 'taken') {
    const message = `${created}, but ${uploaded.location} already exists with other content; check who may write to the bucket`;
    return { status: 'False', reason: 'NameTaken', message };
  }
  const plan = deps.caches.plans.get(namespace, execution.spec.planRef);
  if (plan !== undefined) await pruneReports(deps.kube, plan, listUndelivered(deps, execution));
  const message = uploaded === undefined ? created : `${created} and uploaded to ${uploaded.location}`;
  return { status: 'True', reason: 'Stored', message };
}

/** The reports of the plan's other executions that are still being delivered. */
function listUndelivered({ caches }: ReportDeps, { metadata: own, spec }: DRPlanExecution): Set<string> {
  const others = caches.graph
    .ofPlan(own.namespace, spec.planRef)
    .filter((other) => isReportDue(other) && other.metadata.uid !== own.uid);
  return new Set(others.map(({ metadata }) => reportNameOf(metadata)));
}

async function recordState(deps: ReportDeps, execution: DRPlanExecution, state: ReportState): Promise<void> {
  const now = new Date(deps.kube.now()).toISOString();
  const result = await deps.writer.status(deps.caches.executions, refOf(execution), ({ status }) =>
    // The result of another replica is final.
    status !== undefined && isReportPending(status) ? withReportState(status, state, now) : undefined,
  );
  if (result.kind !== 'written' || state.status === 'True') return;
  const message = `${state.reason}: ${state.message}`;
  deps.events.record(execution, {
    type: FAILURE_EVENT,
    reason: 'ReportNotStored',
    action: 'Report',
    message,
    key: state.reason,
  });
}
