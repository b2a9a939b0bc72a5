import { ANNOTATIONS } from '../../../../api/core/group.js';
import { readNesting } from '../../../../api/plan/order/nesting.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../../api/plan/types.js';
import {
  describeCleanUp,
  describeDrillCoverage,
  describePreflight,
} from '../../../../api/plan/view/facts.js';
import { describeUnreachable } from '../../../../api/plan/outage.js';
import { describeAbandoned, describeUnknownEffects } from '../../../../api/plan/view/outage.js';
import { describeAuditTrail, describeFindings } from './run-details.js';
import { describeCondition } from './attention.js';
import { executionTree } from './execution-tree.js';
import { describeCriticalPath, listObjectiveFields } from './objectives.js';
import { fieldLines, timeWithAge, type Field } from '../../core/render/fields.js';
import { progressText } from '../../../../api/plan/view/progress.js';
import type { Style } from '../../core/render/style.js';
import { withoutRepeats } from '../../core/render/repeats.js';
import { oneLine } from '../../core/render/text.js';
import { age, elapsed } from '../../core/render/time.js';
import { renderTree } from '../../core/render/tree.js';
import { describeWaves } from './waves.js';
import { describeForecast } from './forecast.js';

export interface DescribeOptions {
  style: Style;
  now: number;
  /** Terminal width in columns, or undefined if the output is not a terminal. */
  width: number | undefined;
  /** Address of the Temporal Web UI, if known. */
  temporalUi?: string;
  /** The run's state as reported by Temporal. */
  temporalState?: string;
}

/** Renders the details of an execution, with a tree of its stages, workflows and actions. */
export function describeExecution(execution: DRPlanExecution, options: DescribeOptions): string[] {
  const { style, now, width } = options;
  const { metadata, spec, status = {} } = execution;
  const phase = status.phase ?? 'Pending';
  const time = elapsed(status, now);
  const stages = status.stageStatuses ?? [];
  const waves = describeWaves(stages);
  const lines = [
    ...fieldLines(
      [
        ['Execution', `${style.bold(metadata.name)} in namespace ${metadata.namespace}`],
        ['Plan', spec.planRef],
        [
          'Operation',
          spec.operationType === 'Revert' ? `Revert of ${spec.revertExecutionRef}` : spec.operationType,
        ],
        ['Part of', nestingText(execution)],
        ['Requested because', spec.reason && oneLine(spec.reason)],
        ['Skips', spec.skipActions?.map(oneLine).join(', ')],
        ['Overwrites', spec.overwriteActions?.map(oneLine).join(', ')],
        ['Run mode', spec.runMode],
        ['Parameters', spec.params?.map(({ name, value }) => `${name}=${oneLine(String(value))}`).join(' ')],
        ['Phase', `${style.sign(phase)} ${style.phase(phase)}${phaseTime(status.phase, time)}`],
        ['Progress', progressText(status)],
        ...listObjectiveFields(status.objectives, style),
        ['Waiting for', oneLine(status.waitingFor ?? '')],
        ['Reason', status.reason],
        ['Message', oneLine(status.message ?? '')],
        ...listRehearsalFields(status),
        ['Created', timeWithAge(metadata.creationTimestamp, age(metadata.creationTimestamp, now))],
        ['Started', timeWithAge(status.startTime, age(status.startTime, now))],
        ['Ended', timeWithAge(status.completionTime, age(status.completionTime, now))],
        ['Cancel', cancelText(status.cancelRequest)],
        ...listOutageFields(status),
        ['Reverted by', status.revertedBy?.name],
        ['Not undone', status.unreverted?.map((position) => `action ${position}`).join(', ')],
        ['Run', status.temporal?.workflowId],
        ['Web UI', webUiAddress(execution, options.temporalUi)],
        ['Temporal', options.temporalState],
        ['Could run in parallel', waves],
      ],
      style,
    ),
  ];
  const conditions = status.conditions ?? [];
  if (conditions.length > 0) {
    lines.push(
      '',
      style.dim('Conditions:'),
      ...conditions.map((condition) => {
        const message = withoutRepeats(condition.message, [status.message ?? '']);
        return `  ${oneLine(describeCondition({ ...condition, message }))}`;
      }),
    );
  }
  lines.push(...describeCriticalPath(status.objectives, style));
  if (stages.length > 0) {
    const layout = { style, wrapNotes: true, ...(width !== undefined && { width }) };
    lines.push('', style.dim('Stages:'), ...renderTree(executionTree(stages, now), layout));
  }
  return [
    ...lines,
    ...describeFindings(status, style),
    ...describeForecast(status.preflight?.outage),
    ...describeAuditTrail(execution, style),
  ];
}

const listOutageFields = ({
  unreachable = [],
  preempted,
  preemptedBy,
  ...status
}: DRPlanExecutionStatus): Field[] => [
  ...unreachable.map((target): Field => ['Unreachable', oneLine(describeUnreachable(target))]),
  ['Unknown effect', oneLine(describeUnknownEffects(status) ?? '')],
  ['Preempted', preempted?.name],
  ['Preempted by', preemptedBy?.name],
  ...[preempted, preemptedBy].map((record): Field => [
    'May still take effect',
    oneLine(describeAbandoned(record) ?? ''),
  ]),
];

function listRehearsalFields(status: DRPlanExecutionStatus): Field[] {
  const texts = {
    'Drill coverage': describeDrillCoverage(status),
    'Clean-up': describeCleanUp(status),
    Preflight: describePreflight(status),
  };
  return Object.entries(texts).map(([name, text = '']) => [name, oneLine(text)]);
}

/** For a nested execution, describes the parent execution and action. */
function nestingText({ metadata }: DRPlanExecution): string | undefined {
  const nesting = readNesting(metadata.annotations?.[ANNOTATIONS.nestedIn]);
  return nesting && `execution ${oneLine(nesting.parent.name)}, action ${oneLine(nesting.at)}`;
}

function phaseTime(phase: string | undefined, time: string): string {
  if (time === '') return '';
  return isTerminalExecution(phase) ? ` in ${time}` : ` for ${time}`;
}

function cancelText(request: NonNullable<DRPlanExecution['status']>['cancelRequest']): string | undefined {
  if (request === undefined) return undefined;
  const { via, requestedBy, reason, time, verified } = request;
  return [
    `by ${via ?? 'someone'}`,
    requestedBy === undefined
      ? ''
      : `, ${oneLine(requestedBy)}${verified === true || via === 'Preemption' ? '' : ' (not verified)'}`,
    time === undefined ? '' : ` at ${time}`,
    reason === undefined ? '' : `: ${oneLine(reason)}`,
  ].join('');
}

/** Returns the URL of the run's page in the Temporal Web UI. */
export function webUiAddress(execution: DRPlanExecution, webUi: string | undefined): string | undefined {
  const temporal = execution.status?.temporal;
  if (webUi === undefined || temporal === undefined) return undefined;
  const path = ['namespaces', temporal.namespace ?? 'default', 'workflows', temporal.workflowId];
  if (temporal.runId !== undefined) path.push(temporal.runId, 'history');
  return `${webUi}/${path.map(encodeURIComponent).join('/')}`;
}
