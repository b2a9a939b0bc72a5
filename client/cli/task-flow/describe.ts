/** What the CLI adds to the view of a flow. */
import { toConditionTables, readConditions } from '../../../api/core/view/conditions.js';
import { formatDuration } from '../../../api/core/duration.js';
import { isObject, parseJson } from '../../../api/core/json.js';
import { toFacts } from '../../../api/core/view/model.js';
import { findViewedCondition, joinParts } from '../../../api/core/view/parts.js';
import { HOLDS } from '../../../api/task-flow/holds.js';
import type { FlowStatus } from '../../../api/task-flow/status.js';
import { listFlowSteps } from '../../../api/task-flow/view-steps.js';
import type { FlowReport } from '../../../workflows/task-flow/contract.js';
import { oneLine } from '../core/render/text.js';
import type { FlowObject } from '../../../api/task-flow/kind.js';
import type { NextSteps, KindDetails } from '../core/kind-support.js';

/** An object's status, or the workflow's query result, which has more detail. */
export type FlowDescription = Omit<FlowStatus, 'conditions'> &
  Partial<Pick<FlowReport, 'finished' | 'conditions'>>;

const VERBS_BY_REASON: Partial<Record<string, string[]>> = {
  ...Object.fromEntries(HOLDS),
  BackingOff: ['retry', 'skip'],
  Failed: ['reset'],
  Paused: ['resume'],
  Protected: ['protect'],
};

/** @param report the result of the workflow's query, which knows the tasks that a user skipped */
export function buildFlowDetails(
  status: FlowStatus,
  report: FlowDescription | undefined,
  target: string,
): KindDetails {
  const flow: FlowDescription = report ?? status;
  const { plan, failureRule } = flow.operationContext ?? {};
  return {
    facts: toFacts({
      Plan: plan && formatPlan(parseJson(plan) ?? plan),
      'On failure': failureRule?.failureStrategy,
    }),
    steps: listFlowSteps(flow.operationContext).map((step) => {
      const { ms = 0, skipped = false } = (step.phase === 'Done' && flow.finished?.[Number(step.id)]) || {};
      return skipped
        ? { ...step, phase: 'Skipped', tone: 'idle' }
        : { ...step, detail: ms > 0 ? formatDuration(ms) : undefined };
    }),
    // An installed CRD may prune the conditions.
    tables: status.conditions === undefined ? toConditionTables(readConditions(flow)) : [],
    next: suggestForFlow(flow, target),
  };
}

/** Lists the commands that continue a flow that has stopped. */
export function suggestForFlow(flow: FlowDescription, target: string): NextSteps {
  const [ready, progressing] = [findViewedCondition(flow, 'Ready'), findViewedCondition(flow, 'Progressing')];
  const verbs = [
    ...(findViewedCondition(flow, 'Finished') === undefined
      ? (VERBS_BY_REASON[progressing?.reason ?? ''] ?? VERBS_BY_REASON[ready?.reason ?? ''] ?? [])
      : []),
    ...(findViewedCondition(flow, 'DeletionBlocked') === undefined ? [] : ['abandon']),
  ];
  const flags: Partial<Record<string, string>> = {
    reset: `--to ${progressing?.reason === 'NoPrimary' ? 'REVERTING' : 'STATUS'}`,
    protect: '--off',
  };
  return {
    commands: verbs.map((verb) => joinParts(' ', 'flow', verb, target, flags[verb])),
    notes:
      progressing?.reason === 'NoPrimary'
        ? ['reset only if the standby is definitely down; otherwise there may be two primaries']
        : [],
  };
}

/** The status, the flow and the task. */
export function formatFlowCells({ status }: FlowObject): string[] {
  const { name = '', task = '', idx = 0, tasks = [] } = status?.operationContext ?? {};
  return [status?.status ?? '', name, task && `${idx}/${tasks.length} ${task}`].map((cell) => oneLine(cell));
}

/** Renders `{"delete":[{"name":"a","uid":"…"}]}` as `delete a`. */
function formatPlan(value: unknown): string {
  if (Array.isArray(value)) return value.map(formatPlan).join(', ');
  if (!isObject(value)) return String(value);
  const parts = Object.entries(value).filter(([key, part]) => key !== 'uid' && formatPlan(part) !== '');
  return parts
    .map(([key, part]) => (key === 'name' ? formatPlan(part) : `${key} ${formatPlan(part)}`))
    .join(' ');
}
