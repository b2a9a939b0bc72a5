/** What a full description of a run adds to its view. */
import { toConditionTables } from '../../core/view/conditions.js';
import { parseDuration } from '../../core/duration.js';
import { cutText } from '../../core/text.js';
import type { ViewDetails, ViewStep, ViewTable } from '../../core/view/model.js';
import { toFacts } from '../../core/view/model.js';
import { toPlainTables, joinParts } from '../../core/view/parts.js';
import type { DRPlanExecutionStatus } from '../schema/execution.js';
import type { ObjectivesStatus } from '../schema/objectives.js';
import type { DRPlanExecution } from '../types.js';
import { describeUnknownEffects, toForecastTables } from './outage.js';
import { buildRunParameterTable } from './parameters.js';
import { listRunSteps } from './steps.js';
import { describeWaves } from './waves.js';

export function buildRunDetails(
  execution: DRPlanExecution,
  temporal: { webUi?: string; state?: string } = {},
): ViewDetails {
  const { spec, status = {} } = execution;
  const { rto, criticalPath = [] } = status.objectives ?? {};
  return {
    facts: toFacts({
      Duration: status.duration,
      RTO: rto && `${rto.state}: ${describeRecoveryTime(rto)}`,
      Repeats: spec.repeatActions?.join(', '),
      Skips: spec.skipActions?.join(', '),
      Overwrites: spec.overwriteActions?.join(', '),
      'Unknown effect': describeUnknownEffects(status),
      'Not undone': status.unreverted?.map((position) => `action ${position}`).join(', '),
      'Omitted findings': status.preflight?.omitted?.toString(),
      Run: status.temporal?.workflowId,
      'Web UI': webUiAddress(execution, temporal.webUi),
      Temporal: temporal.state,
      'Could run in parallel': describeWaves(status.stageStatuses ?? []),
    }),
    steps: listDetailedSteps(status),
    tables: [
      { ...buildRunParameterTable(execution), note: undefined },
      ...toConditionTables(status.conditions ?? []),
      ...toCriticalPathTables(criticalPath),
      ...toForecastTables(status.preflight?.outage),
    ],
  };
}

/** `-o yaml` has long outputs whole. */
const SHOWN_VALUE_CHARACTERS = 80;

export const listDetailedSteps = (status: DRPlanExecutionStatus = {}): ViewStep[] =>
  listRunSteps(status).map((step) => {
    const [stage = -1, workflow = -1, action = -1] = step.id.split('/').map(Number);
    const own = status.stageStatuses?.[stage];
    const type = joinParts(', ', own?.finally === true && 'finally', own?.parallel === true && 'parallel');
    if (step.level === 'stage' && type !== '') return { ...step, type };
    const { outputs } =
      (step.level === 'action' && own?.workflowExecutions?.[workflow]?.actionStatuses?.[action]) || {};
    const values = Object.entries(outputs?.values ?? {}).map(
      ([name, value]) => `${name}=${cutText(JSON.stringify(value), SHOWN_VALUE_CHARACTERS, '…')}`,
    );
    return values.length === 0 ? step : { ...step, detail: `outputs: ${values.join(' ')}` };
  });

const MAX_SHOWN_SEGMENTS = 10;

/** The longest segments, in time order. */
function toCriticalPathTables(path: NonNullable<ObjectivesStatus['criticalPath']>): ViewTable[] {
  const msOf = ({ duration }: { duration: string }): number => parseDuration(duration) ?? 0;
  const longest = new Set(path.toSorted((a, b) => msOf(b) - msOf(a)).slice(0, MAX_SHOWN_SEGMENTS));
  return toPlainTables(
    longest.size < path.length ? `Critical path (${longest.size} longest)` : 'Critical path',
    ['Time', 'At', 'Action'],
    path
      .filter((segment) => longest.has(segment))
      .map(({ at, name = '(between actions)', duration }) => [duration, at, name]),
  );
}

function describeRecoveryTime(rto: NonNullable<ObjectivesStatus['rto']>): string {
  const { target, measured, waitingForPeople = '0s', deadline } = rto;
  if (rto.state === 'NotMeasured') return `no recovery was measured; the target is ${target}`;
  if (measured === undefined)
    return `not recovered; the target is ${target}${deadline === undefined ? '' : `, until ${deadline}`}`;
  const waiting = waitingForPeople === '0s' ? '' : `, including ${waitingForPeople} of waiting for people`;
  return `recovered in ${measured} against ${target}${waiting}`;
}

/** Returns the URL of the run's page in the Temporal Web UI. */
function webUiAddress(execution: DRPlanExecution, webUi: string | undefined): string | undefined {
  const temporal = execution.status?.temporal;
  if (webUi === undefined || temporal === undefined) return undefined;
  const path = ['namespaces', temporal.namespace ?? 'default', 'workflows', temporal.workflowId];
  if (temporal.runId !== undefined) path.push(temporal.runId, 'history');
  return `${webUi}/${path.map(encodeURIComponent).join('/')}`;
}
