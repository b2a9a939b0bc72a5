import { runWorkflowId } from '../../../api/plan/naming.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { nestingOf } from '../../../api/plan/runs/links.js';
import type { Change } from '../../../kube/informer.js';
import { rollbackWorkflowId, stageWorkflowId } from '../../../workflows/plan/contract.js';
import { findCondition } from '../../core/status/conditions.js';
import { executionLogFields } from '../log-fields.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { listBlockedTerraformActions } from '../../../api/plan/view/problems.js';
import { listRunWaits } from '../../../api/plan/view/waits.js';

/** On startup, only executions that ended within this period trigger a refresh signal. */
const RECENT_MS = 3_600_000;
/** Each signal adds to the parent's history, and a long run may have an outage in every step. */
const MAX_OUTAGE_SIGNALS = 50;

/**
 * Creates a watch handler that sends the refresh signal to a run when one of its nested executions changes. The signal
 * is only an optimization: a run that misses it polls again later.
 */
export function createParentRefreshHandler(
  deps: Pick<DrDeps, 'runs' | 'cluster' | 'log'>,
): (change: Change<CachedExecution>) => void {
  async function sendRefresh(stage: string, rollback: string): Promise<void> {
    if ((await deps.runs.signalRefresh(stage)) === 'notRunning') await deps.runs.signalRefresh(rollback);
  }

  const outageSignals = new Map<string | undefined, number>();
  function hasOutageChanged(change: Change<CachedExecution>): boolean {
    const { metadata, status } = change.object;
    if (change.kind === 'gone' || isTerminalExecution(status?.phase))
      return outageSignals.delete(metadata.uid);
    if (status?.unreachable?.[0]?.since === change.previous?.status?.unreachable?.[0]?.since) return false;
    const count = (outageSignals.get(metadata.uid) ?? 0) + 1;
    outageSignals.set(metadata.uid, count);
    return count <= MAX_OUTAGE_SIGNALS;
  }

  return (change) => {
    const { object } = change;
    const nesting = nestingOf(object);
    if (nesting === undefined || !(hasOutageChanged(change) || isRelevantChange(change))) return;
    const { parent, at } = nesting;
    const { namespace = '' } = object.metadata;
    const runId = runWorkflowId({ cluster: deps.cluster, namespace, ...parent });
    const stage = Number(at.split('/', 1)[0]);
    // Rollbacks and their hooks run in a different workflow than the stage.
    sendRefresh(stageWorkflowId(runId, stage), rollbackWorkflowId(runId, stage)).catch((error: unknown) => {
      deps.log.debug(
        { ...executionLogFields(object), runId, err: error },
        'could not signal a run to refresh its nested execution',
      );
    });
  };
}

function isRelevantChange(change: Change<CachedExecution>): boolean {
  if (change.kind === 'gone') return true;
  const { object, previous } = change;
  if (previous !== undefined) return stateFingerprint(object) !== stateFingerprint(previous);
  const ended = Date.parse(object.status?.completionTime ?? '');
  return isTerminalExecution(object.status?.phase) && Date.now() - ended < RECENT_MS;
}

/** The fields of a nested execution that the waiting action displays, excluding progress. */
function stateFingerprint(execution: CachedExecution): string {
  const { status, metadata } = execution;
  const progressing = findCondition(status?.conditions, 'Progressing');
  return JSON.stringify([
    metadata.uid,
    status?.phase,
    status?.waitingFor && listRunWaits(execution)[0]?.since,
    listBlockedTerraformActions(status)[0]?.message,
    progressing?.status === 'False' && progressing.reason !== 'Unreachable' ? progressing.reason : '',
  ]);
}
