/** Formats the progress of a flow for `drover flow describe`. */
import { formatDuration } from '../../../api/core/duration.js';
import { isObject, parseJson } from '../../../api/core/json.js';
import type { FlowStatus } from '../../../api/task-flow/status.js';
import type { FlowCondition, FlowReport } from '../../../workflows/task-flow/contract.js';
import { fieldLines } from '../core/render/fields.js';
import type { Style } from '../core/render/style.js';
import { oneLine } from '../core/render/text.js';
import { age } from '../core/render/time.js';
import type { FlowObject } from '../../../api/task-flow/kind.js';
import type { NextSteps } from '../core/kind-support.js';

/** An object's status, or the workflow's query result, which has more detail. */
export type FlowDescription = Omit<FlowStatus, 'conditions'> &
  Partial<Pick<FlowReport, 'finished' | 'conditions'>>;

interface Options {
  /** `KIND/NAME`. */
  target: string;
  style: Style;
  now: number;
  formatCommand: (command: string) => string;
}

const PHASES: Record<string, string> = { successful: 'Succeeded', running: 'Running', failed: 'Failed' };
const RESET = 'reset --to STATUS';
const VERBS_BY_REASON: Record<string, string[]> = {
  AwaitingRescue: ['retry', 'skip', RESET],
  Archived: ['retry', 'skip', RESET],
  BackingOff: ['retry', 'skip'],
  TaskUnknown: ['skip', RESET],
  SelectLoop: ['retry'],
  StatusUnknown: [RESET],
  NoPrimary: ['retry', 'reset --to REVERTING'],
  Failed: [RESET],
  Paused: ['resume'],
  Protected: ['protect --off'],
};

export const findFlowCondition = ({ conditions }: FlowDescription, type: string): FlowCondition | undefined =>
  conditions?.find((one) => one.type === type);

/** Returns the output lines of `flow describe`. */
export function describeFlow(flow: FlowDescription, options: Options): string[] {
  const { target, style, formatCommand } = options;
  const { operationContext: context } = flow;
  const [ready, progressing] = [findFlowCondition(flow, 'Ready'), findFlowCondition(flow, 'Progressing')];
  const isStuck =
    progressing?.status === 'False' && ready?.reason !== 'Failed' && progressing.reason !== ready?.reason;
  const rule = context?.failureRule;
  const fields = {
    Object: target,
    Status: flow.status,
    Ready: ready && (ready.status === 'True' ? 'True' : `${ready.status}, ${ready.reason}: ${ready.message}`),
    Flow: context && `${context.name ?? ''}, to "${context.targetStatus ?? ''}"`,
    Plan: context?.plan && formatPlan(parseJson(context.plan) ?? context.plan),
    Retries: rule?.retryCount
      ? `${rule.retryCount} of ${rule.maxRetry ?? 0}, ${rule.failureStrategy ?? ''}`
      : undefined,
    Stopped: isStuck ? `${progressing.reason}: ${progressing.message}` : undefined,
    Waiting: isStuck || context?.taskStatus === 'failed' ? undefined : context?.message,
    Deadline: context?.deadline,
  };
  const { commands, notes = [] } = listFlowSteps(flow, target);
  return [
    ...fieldLines(
      Object.entries(fields).map(([name, value]) => [name, oneLine(value ?? '')]),
      style,
    ),
    ...(context === undefined ? [] : ['', ...formatTasks(flow, options)]),
    ...(commands.length === 0
      ? []
      : [
          '',
          'Next:',
          ...notes.map((note) => `  # ${note}`),
          ...commands.map((command) => `  ${formatCommand(command)}`),
        ]),
  ];
}

/** Lists the commands that continue a flow that has stopped. */
export function listFlowSteps(flow: FlowDescription, target: string): NextSteps {
  const [ready, progressing] = [findFlowCondition(flow, 'Ready'), findFlowCondition(flow, 'Progressing')];
  const verbs = [
    ...(findFlowCondition(flow, 'Finished') === undefined
      ? (VERBS_BY_REASON[progressing?.reason ?? ''] ?? VERBS_BY_REASON[ready?.reason ?? ''] ?? [])
      : []),
    ...(findFlowCondition(flow, 'DeletionBlocked') === undefined ? [] : ['abandon']),
  ];
  return {
    commands: verbs.map((verb) => `flow ${verb.replace(/^\w+/, (word) => `${word} ${target}`)}`),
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

function formatTasks(
  { operationContext: context = {}, finished = [] }: FlowDescription,
  { style, now }: Options,
): string[] {
  const current = Math.max(1, context.idx ?? 1) - 1;
  const sign = (taskStatus = ''): string => style.sign(PHASES[taskStatus] ?? 'Pending');
  return (context.tasks ?? [])
    .map((name) => oneLine(name))
    .flatMap((name, index) => {
      const { ms = 0, skipped = false } = finished[index] ?? {};
      if (index > current) return [`  ${sign()} ${style.dim(name)}`];
      if (index < current)
        return [
          `  ${style.sign(skipped ? 'Skipped' : 'Succeeded')} ${name}${ms > 0 ? `  ${style.dim(formatDuration(ms))}` : ''}`,
        ];
      return [
        `  ${sign(context.taskStatus)} ${name}${context.since === undefined ? '' : `  ${style.dim(`for ${age(context.since, now)}`)}`}`,
        ...(context.items ?? []).map(
          (item) => `    ${sign(item.taskStatus)} ${oneLine(item.name)}  ${style.dim(oneLine(item.task))}`,
        ),
      ];
    });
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
