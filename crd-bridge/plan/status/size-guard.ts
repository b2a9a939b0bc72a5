import { isDeepStrictEqual } from 'node:util';
import { originalNameOf } from '../../../api/plan/runs/copy-name.js';
import { isHiddenValue } from '../../../api/plan/snapshot/hidden-values.js';
import { isObject } from '../../../api/core/json.js';
import type { ActionDescriptor } from '../../../api/plan/actions/descriptor.js';
import { ACTIONS, findDescriptor } from '../../../api/plan/actions/table.js';
import { priorSecretName } from '../../../api/plan/naming.js';
import { findOriginalExecutionUid } from '../../../api/plan/runs/links.js';
import { listActionStatuses, mapStageActions } from '../../../api/plan/status-actions.js';
import type {
  ActionOutputs,
  ActionStatus,
  DRPlanExecution,
  DRPlanExecutionStatus,
  StageStatus,
} from '../../../api/plan/types.js';

/** A status above this size is reduced (S6.8). etcd accepts 1.5 MiB, including metadata. */
export const MAX_STATUS_BYTES = 800 * 1024;
/** Above this size even outputs are dropped, and a revert has to rediscover them. */
export const MAX_STATUS_BYTES_WITH_OUTPUTS = 1024 * 1024;
const SHORT_MESSAGE_LENGTH = 120;
const ALL_OUTPUTS = 'all outputs';

/** A stage, a workflow, an action, or one of its clusters or earlier attempts. */
type Item = Pick<ActionStatus, 'message' | 'reason'>;

/** One way to reduce the size of a status. */
interface Reduction {
  /**
   * What the reduction omits, as listed in `status.omitted`. Absent if the data can be derived from what remains.
   * Stored statuses are matched against this text, so it must not change.
   */
  note?: string;
  /** The reduction applies above this size, in bytes. */
  limit: number;
  /** The reduction applies only if an action has what it removes. */
  needs?: (action: ActionStatus) => boolean;
  item?: (item: Item) => Item;
  action?: (action: ActionStatus) => ActionStatus;
}

/** Applied in this order. Phases, effects and ordering are always kept, because a revert needs them. */
const REDUCTIONS: readonly Reduction[] = [
  { note: 'response bodies', limit: MAX_STATUS_BYTES, action: withoutBulk },
  {
    note: 'declared outputs that no undo reads',
    limit: MAX_STATUS_BYTES,
    action: withoutUnkeptValues,
    needs: ({ outputs }) => outputs?.values !== undefined,
  },
  { note: 'the ends of long messages', limit: MAX_STATUS_BYTES, item: withShortMessage },
  { limit: MAX_STATUS_BYTES, item: without('duration', 'progress'), action: withoutRedundantFields },
  { note: 'all messages', limit: MAX_STATUS_BYTES, item: without('message'), action: withoutPastOutage },
  {
    note: 'earlier attempts',
    limit: MAX_STATUS_BYTES_WITH_OUTPUTS,
    action: without('earlierAttempts'),
    needs: ({ earlierAttempts }) => earlierAttempts !== undefined,
  },
  { note: ALL_OUTPUTS, limit: MAX_STATUS_BYTES_WITH_OUTPUTS, action: withOnlyKeptValues },
  { note: 'all reasons', limit: MAX_STATUS_BYTES_WITH_OUTPUTS, item: without('reason') },
];

/** Reduces a status just enough to fit. Response bodies are dropped first, then messages, but never phases. */
export function fitStatus(status: DRPlanExecutionStatus): DRPlanExecutionStatus {
  let fitted = status;
  const applied = new Set<Reduction>();
  for (const reduction of REDUCTIONS) {
    if (applied.size === 0 && sizeOf(fitted) <= MAX_STATUS_BYTES) return fitted;
    if (sizeOf(fitted) <= reduction.limit) continue;
    if (!applies(reduction, fitted)) continue;
    fitted = reduce(fitted, reduction);
    applied.add(reduction);
  }
  return withNote(fitted, applied);
}

/** Returns the smallest status that still contains every phase. Used after the API server has rejected a status. */
export function smallestStatus(status: DRPlanExecutionStatus): DRPlanExecutionStatus {
  const applied = REDUCTIONS.filter((reduction) => applies(reduction, status));
  return withNote(applied.reduce(reduce, status), new Set(applied));
}

/**
 * Restores the derivable fields that were omitted from an execution's status. Outputs that were dropped entirely remain
 * missing. See {@link hasLostOutputs}.
 */
export function expandStages(execution: DRPlanExecution): StageStatus[] {
  const { metadata, status } = execution;
  const executionName = originalNameOf((status?.continues?.parts[0] ?? metadata).name);
  const uid = status?.continues?.origin ?? findOriginalExecutionUid(execution) ?? metadata.uid ?? '';
  return mapActions(status?.stageStatuses ?? [], (action, at) => {
    if (action.outputs === undefined) return action;
    const { priorRef, created } = action.outputs;
    const outputs: ActionOutputs & Record<string, unknown> = { ...action.outputs };
    const key = findDescriptor(action.type)?.reference;
    if (created !== undefined && key !== undefined) {
      outputs.resourceRefs ??= created;
      const [only, ...others] = created;
      if (others.length === 0 && only !== undefined) outputs[key] ??= only;
    }
    if (priorRef !== undefined && /^(-|$)/.test(priorRef.name)) {
      const name = `${priorSecretName({ executionName, uid, at })}${priorRef.name}`;
      outputs.priorRef = { ...priorRef, name };
    }
    return { ...action, outputs };
  });
}

/**
 * Whether an action's outputs are missing from its status. An undo must then identify the action's objects by their
 * ownership metadata and the recorded prior state, as it does after an attempt that returned no result.
 */
export const hasLostOutputs = (action: ActionStatus): boolean =>
  findDescriptor(action.type)?.operations !== undefined &&
  (action.outputs === undefined ||
    (action.outputs.keptValues !== undefined &&
      Object.keys(action.outputs).every((field) => field === 'values' || field === 'keptValues')));

export const hasOmittedOutcomes = ({ omitted = '' }: DRPlanExecutionStatus): boolean =>
  omitted.includes(ALL_OUTPUTS);

const sizeOf = (status: DRPlanExecutionStatus): number => Buffer.byteLength(JSON.stringify(status));

/** Records in `status.omitted` what this or an earlier reduction dropped, and where to find it. */
function withNote(status: DRPlanExecutionStatus, applied: ReadonlySet<Reduction>): DRPlanExecutionStatus {
  const notes = REDUCTIONS.flatMap((reduction) =>
    reduction.note !== undefined && (applied.has(reduction) || status.omitted?.includes(reduction.note))
      ? [reduction.note]
      : [],
  );
  if (notes.length === 0) return status;
  const run = status.temporal?.workflowId;
  return {
    ...status,
    omitted: `omitted to keep the object within its size limit: ${notes.join(', ')}; Temporal has them${run === undefined ? '' : `, in the run "${run}" and its stages`}`,
  };
}

function reduce(status: DRPlanExecutionStatus, { item, action }: Reduction): DRPlanExecutionStatus {
  if (status.stageStatuses === undefined) return status;
  const each = <T extends Item>(one: T): T => (item === undefined ? one : (item(one) as T));
  const stages = mapActions(status.stageStatuses, (one) => {
    const reduced = each(action === undefined ? one : action(one));
    const { clusterStatuses, earlierAttempts } = reduced;
    return {
      ...reduced,
      ...(clusterStatuses && { clusterStatuses: clusterStatuses.map(each) }),
      ...(earlierAttempts && { earlierAttempts: earlierAttempts.map(each) }),
    };
  });
  return {
    ...status,
    stageStatuses:
      item === undefined
        ? stages
        : stages.map((stage) => ({
            ...each(stage),
            ...(stage.workflowExecutions && { workflowExecutions: stage.workflowExecutions.map(each) }),
          })),
  };
}

function mapActions(
  stages: readonly StageStatus[],
  change: (action: ActionStatus, at: { stage: number; workflow: number; action: number }) => ActionStatus,
): StageStatus[] {
  return stages.map((own, stage) => mapStageActions(own, (action, at) => change(action, { stage, ...at })));
}

function without(...fields: string[]): <T extends object>(item: T) => T {
  return (item) =>
    fields.some((field) => field in item)
      ? (Object.fromEntries(Object.entries(item).filter(([field]) => !fields.includes(field))) as typeof item)
      : item;
}

/** The largest output fields of the action types that declare one. */
const BULK_FIELDS = Object.values<ActionDescriptor>(ACTIONS).flatMap(({ bulk }) =>
  bulk === undefined ? [] : [bulk],
);

function withoutBulk(action: ActionStatus): ActionStatus {
  const outputs: Record<string, unknown> = { ...action.outputs };
  const found = BULK_FIELDS.filter(([name, field]) => {
    const output = outputs[name];
    return isObject(output) && output[field] !== undefined && !isHiddenValue(output[field]);
  });
  if (found.length === 0) return action;
  // The mark makes a rollback that reads the field fail, even if its placeholder has a default.
  for (const [name, field] of found) {
    outputs[name] = { ...without(field)(outputs[name] as object), truncated: true };
  }
  return { ...action, outputs };
}

const applies = ({ needs }: Reduction, { stageStatuses = [] }: DRPlanExecutionStatus): boolean =>
  needs === undefined || listActionStatuses(stageStatuses).some(needs);

function withoutUnkeptValues(action: ActionStatus): ActionStatus {
  if (action.outputs?.values === undefined) return action;
  const { values, ...outputs } = action.outputs;
  const kept = Object.entries(values).filter(([name]) => outputs.keptValues?.includes(name));
  return { ...action, outputs: { ...outputs, ...(kept.length > 0 && { values: Object.fromEntries(kept) }) } };
}

/** Unlike references, the values that a rollback reads cannot be rediscovered. Admission limits their size (S8.3). */
function withOnlyKeptValues(action: ActionStatus): ActionStatus {
  const { outputs, ...rest } = withoutUnkeptValues(action);
  const { values, keptValues } = outputs ?? {};
  return values === undefined ? rest : { ...rest, outputs: { values, keptValues } };
}

const withoutOutage = without('unreachable');

/** `status.unreachable` is derived from the running actions, so they keep theirs. */
function withoutPastOutage(action: ActionStatus): ActionStatus {
  return action.phase === 'Running' ? action : withoutOutage(action);
}

function withShortMessage(item: Item): Item {
  return item.message === undefined || item.message.length <= SHORT_MESSAGE_LENGTH
    ? item
    : { ...item, message: `${item.message.slice(0, SHORT_MESSAGE_LENGTH - 1)}…` };
}

/**
 * Drops zero counts, derivable names, and references that duplicate `created`, which is the field that an undo uses.
 */
function withoutRedundantFields(full: ActionStatus): ActionStatus {
  const action = full.retryCount === 0 ? without('retryCount')(full) : full;
  if (action.outputs === undefined) return action;
  const { priorRef, created } = action.outputs;
  const outputs: ActionOutputs & Record<string, unknown> = { ...action.outputs };
  // Keep only the hex suffix of the name, which cannot be derived. Names from an earlier release have no suffix.
  const [digits = ''] = /-[0-9a-f]{16}$/.exec(priorRef?.name ?? '') ?? [];
  if (priorRef !== undefined) outputs.priorRef = { ...priorRef, name: digits };
  const key = findDescriptor(action.type)?.reference;
  if (created !== undefined && key !== undefined) {
    if (isDeepStrictEqual(outputs.resourceRefs, created)) delete outputs.resourceRefs;
    if (created.length === 1 && isDeepStrictEqual(outputs[key], created[0])) delete outputs[key];
  }
  return { ...action, outputs };
}
