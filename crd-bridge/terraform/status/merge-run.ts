/** Merges workflow updates into a run's status (T4.1, T4.2). Pure. */
import type { Condition } from '../../../api/core/schema.js';
import { truncateWithEllipsis } from '../../../api/core/text.js';
import type { RunStage } from '../../../api/terraform/run-stages.js';
import { PERMITTED_STAGES, RUN_STAGES } from '../../../api/terraform/run-stages.js';
import type { RunPhase, TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import { MAX_OUTPUT_BYTES, MAX_STAGE_HISTORY, RUN_PHASES } from '../../../api/terraform/schema/run.js';
import { describeTfWaits } from '../../../api/terraform/waits.js';
import type { TfRunUpdate } from '../../../workflows/terraform/contract/updates.js';
import { setCondition } from '../../core/status/conditions.js';
import { isTerminalRunPhase, isSuccessfulRunPhase } from '../../../api/terraform/run-ends.js';
import { toStoredWait } from './waits.js';

/** The maximum length of each list in a run's status. */
const MAX = {
  resources: 200,
  tasks: 50,
  triggers: 100,
  notifications: 10,
  answers: 50,
  inDoubt: 200,
} as const;
const MAX_MESSAGE = 4096;
const MAX_TEXT = 1000;

/** The time and the generation that a status update refers to. */
export interface StatusObservation {
  now: string;
  generation?: number;
}

/** Returns the status with the update applied. Each section of the update replaces the previous one. */
export function mergeTfRunStatus(
  status: TerraformRunStatus | undefined,
  update: TfRunUpdate,
  at: StatusObservation,
): TerraformRunStatus {
  const next: TerraformRunStatus = {
    ...status,
    ...(update.vcs !== undefined && { vcs: update.vcs }),
    ...progressFieldsOf(update),
    ...extendStageHistory(status, update, at.now),
    ...(update.plan !== undefined && update.plan),
    ...listFieldsOf(update),
    ...(update.keptVariables !== undefined && { keptVariables: update.keptVariables }),
    ...(update.warnings !== undefined && { warnings: update.warnings }),
    ...(update.outputs !== undefined && { outputs: limitOutputs(update.outputs) }),
    ...(update.withheldOutputs !== undefined && { withheldOutputs: update.withheldOutputs }),
    ...(at.generation !== undefined && { observedGeneration: at.generation }),
  };
  return { ...next, conditions: buildConditions(next, update, at) };
}

function progressFieldsOf({ progress }: TfRunUpdate): Partial<TerraformRunStatus> {
  if (progress === undefined) return {};
  const { phase, stage, reason, message, startTime, completionTime, partial, host, engineVersion } = progress;
  return {
    waits: progress.waiting && [toStoredWait({ ...progress.waiting, step: stage })],
    ...(isPhase(phase) && { phase }),
    ...(isStage(stage) && { stage }),
    ...(reason !== undefined && { reason }),
    ...(message !== undefined && { message: truncateWithEllipsis(message, MAX_MESSAGE) }),
    ...(startTime !== undefined && { startTime }),
    ...(completionTime !== undefined && { completionTime }),
    ...(partial !== undefined && { partial }),
    ...(host !== undefined && { host }),
    ...(engineVersion !== undefined && { engineVersion }),
  };
}

/** Every run begins in `pending` when it is created, so that stage has no entry. */
function extendStageHistory(
  { stage: before = 'pending', stageHistory = [] }: TerraformRunStatus = {},
  { progress }: TfRunUpdate,
  now: string,
): Partial<TerraformRunStatus> {
  const stage = progress?.stage ?? before;
  if (stage === before || !isStage(stage)) return {};
  return { stageHistory: [...stageHistory, { stage, startTime: now }].slice(-MAX_STAGE_HISTORY) };
}

const isPhase = (text: string): text is RunPhase => RUN_PHASES.some((phase) => phase === text);
const isStage = (text: string): text is RunStage => RUN_STAGES.some((stage) => stage === text);
function listFieldsOf(update: TfRunUpdate): Partial<TerraformRunStatus> {
  const { resources, answers, tasks, triggers, notifications, inDoubt } = update;
  return {
    ...(answers !== undefined && {
      answers: answers.slice(0, MAX.answers).map(({ comment, ...answer }) => ({
        ...answer,
        ...(comment !== undefined && { comment: truncateWithEllipsis(comment, MAX_TEXT) }),
      })),
    }),
    ...(resources !== undefined && {
      resources: resources.rows.slice(0, MAX.resources),
      resourcesLeftOut: resources.leftOut + Math.max(0, resources.rows.length - MAX.resources),
    }),
    ...(tasks !== undefined && {
      taskResults: tasks.slice(0, MAX.tasks).map(({ message, ...task }) => ({
        ...task,
        ...(message !== undefined && { message: truncateWithEllipsis(message, MAX_TEXT) }),
      })),
    }),
    ...(triggers !== undefined && {
      triggers: triggers.slice(0, MAX.triggers).map(({ errorMessage, ...trigger }) => ({
        ...trigger,
        ...(errorMessage !== undefined && { errorMessage: truncateWithEllipsis(errorMessage, MAX_TEXT) }),
      })),
    }),
    ...(notifications !== undefined && {
      notifications: notifications.slice(-MAX.notifications).map(({ errorMessage, ...delivery }) => ({
        ...delivery,
        ...(errorMessage !== undefined && { errorMessage: truncateWithEllipsis(errorMessage, MAX_TEXT) }),
      })),
    }),
    ...(inDoubt !== undefined && {
      inDoubt: inDoubt.slice(0, MAX.inDoubt).map(({ id, ...doubt }) => ({
        ...doubt,
        ...(id !== undefined && { id: truncateWithEllipsis(id, MAX_TEXT) }),
      })),
    }),
  };
}

/** Keeps as many outputs as fit the size limit, in order. */
function limitOutputs(outputs: Record<string, string>): Record<string, string> {
  let remainingBytes = MAX_OUTPUT_BYTES;
  return Object.fromEntries(
    Object.entries(outputs).filter(([name, value]) => {
      remainingBytes -= Buffer.byteLength(name) + Buffer.byteLength(value);
      return remainingBytes >= 0;
    }),
  );
}

/** The reasons for a plan that was not approved. */
const NOT_APPROVED = new Set(['Rejected', 'ApprovalTimeout']);

function buildConditions(
  status: TerraformRunStatus,
  update: TfRunUpdate,
  { now, generation }: StatusObservation,
): Condition[] {
  let conditions = [...(status.conditions ?? [])];
  const set = (type: string, value: 'True' | 'False', reason: string, message: string): void => {
    const observed = generation === undefined ? {} : { observedGeneration: generation };
    conditions = setCondition(conditions, { type, status: value, reason, message, ...observed }, now);
  };
  const { phase = 'pending', stage = 'pending', reason = phase, message = '' } = status;
  const isFinished = isTerminalRunPhase(phase);
  if (update.progress !== undefined) {
    const { waiting } = update.progress;
    set(
      'Finished',
      isFinished ? 'True' : 'False',
      isFinished ? toConditionReason(reason) : toConditionReason(stage),
      message,
    );
    if (isFinished) {
      set('Succeeded', isSuccessfulRunPhase(phase) ? 'True' : 'False', toConditionReason(reason), message);
      set('Progressing', 'False', 'Finished', `the run is ${phase}`);
    } else if (waiting === undefined) {
      set('Progressing', 'True', toConditionReason(stage), message);
    } else {
      set('Progressing', 'False', waiting.reason, describeTfWaits(status.waits ?? []));
    }
    setApprovedCondition({ phase, stage, reason, status, set });
  }
  if (update.stateSaved !== undefined) {
    if (update.stateSaved)
      set('StateSaved', 'True', 'Saved', "the state from the apply is now the workspace's latest state");
    else
      set('StateSaved', 'False', 'Saving', "saving the state from the apply as the workspace's latest state");
  }
  return conditions;
}

function setApprovedCondition(of: {
  phase: RunPhase;
  stage: RunStage;
  reason: string;
  status: TerraformRunStatus;
  set: (type: string, value: 'True' | 'False', reason: string, message: string) => void;
}): void {
  const { phase, stage, reason, status, set } = of;
  const { planDigest = '', approveBy } = status;
  const digest = planDigest.slice(0, 12);
  if (phase === 'apply_pending') {
    const until = approveBy === undefined ? '' : `, until ${approveBy}`;
    set('Approved', 'False', 'ApprovalPending', `plan ${digest} is waiting for approval${until}`);
  } else if (NOT_APPROVED.has(reason)) {
    set('Approved', 'False', reason, `plan ${digest} was not approved`);
  } else if (PERMITTED_STAGES.has(stage) && !isTerminalRunPhase(phase)) {
    const users = (status.answers ?? []).filter(({ answer }) => answer === 'approve').map(({ user }) => user);
    const by = users.length === 0 ? 'the workspace has autoApply enabled' : `approved by ${users.join(', ')}`;
    set('Approved', 'True', users.length === 0 ? 'AutoApply' : 'Approved', `plan ${digest}: ${by}`);
  }
}

/** Converts a phase or stage to a condition reason: `apply_pending` becomes `ApplyPending`. */
export const toConditionReason = (text: string): string =>
  text.replaceAll(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** Drops the long fields, so that the status is small enough to store. */
export function shrinkTfRunStatus(status: TerraformRunStatus): TerraformRunStatus {
  const { resources = [], resourcesLeftOut = 0, outputs: _, taskResults, triggers, ...rest } = status;
  const withoutText = <T extends { message?: string; errorMessage?: string; url?: string }>(entry: T): T => ({
    ...entry,
    message: undefined,
    errorMessage: undefined,
    url: undefined,
  });
  return {
    ...rest,
    stateChanges: undefined,
    withheldOutputs: undefined,
    ...(taskResults !== undefined && { taskResults: taskResults.map(withoutText) }),
    ...(triggers !== undefined && { triggers: triggers.map(withoutText) }),
    ...(resources.length > 0 && { resourcesLeftOut: resourcesLeftOut + resources.length }),
  };
}
