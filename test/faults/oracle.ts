/** Checks the invariants of a scenario's results. */
import { pollFor } from '../support/poll.js';
import { canTransition, isTerminalExecution, isTerminalItem } from '../../api/core/phase.js';
import type { ItemPhase } from '../../api/core/phase.js';
import { runWorkflowId } from '../../api/plan/naming.js';
import type { DRPlan, DRPlanExecution, StageStatus } from '../../api/plan/types.js';
import { QUERIES } from '../../workflows/plan/contract.js';
import type { RunProgress, RunResult } from '../../workflows/plan/contract.js';
import type { EffectEndpoint } from './endpoint.js';
import { retryUnderFaults } from './retry.js';
import type { ObjectTracker } from './object-tracker.js';
import type { SystemUnderTest } from './system-under-test.js';

export type ViolationReporter = (violation: string) => void;

/** Watches the status of every execution. It may lag, but must never move backward. */
export function watchTransitions(
  objects: ObjectTracker,
  report: (name: string, violation: string) => void,
  isReset: (name: string) => boolean,
): void {
  objects.onChange('DRPlanExecution', (change) => {
    if (change.kind === 'gone' || change.previous === undefined) return;
    const before = change.previous as DRPlanExecution;
    const after = change.object as DRPlanExecution;
    if (before.metadata.uid !== after.metadata.uid) return;
    const { name } = after.metadata;
    const was = before.status?.phase;
    if (isTerminalExecution(was) && was !== after.status?.phase) {
      report(name, `phase went from ${was} to ${after.status?.phase}`);
    }
    // A reset run repeats its steps.
    if (isReset(name)) return;
    const known = collectItemPhases(before.status?.stageStatuses);
    for (const [key, phase] of collectItemPhases(after.status?.stageStatuses)) {
      const earlier = known.get(key);
      // A watch can skip intermediate states, so only transitions from terminal phases can be checked.
      if (earlier !== undefined && isTerminalItem(earlier) && !canTransition(earlier, phase)) {
        report(name, `${key} went from ${earlier} to ${phase}`);
      }
    }
  });
}

function collectItemPhases(stages: readonly StageStatus[] | undefined): Map<string, ItemPhase> {
  const items = new Map<string, ItemPhase>();
  for (const stage of stages ?? []) {
    items.set(`stage ${stage.name}`, stage.phase as ItemPhase);
    for (const workflow of stage.workflowExecutions ?? []) {
      for (const action of workflow.actionStatuses ?? []) {
        items.set(
          `action ${stage.name}/${workflow.workflowRef.name}/${action.name}`,
          action.phase as ItemPhase,
        );
      }
    }
  }
  return items;
}

/** Checks that each expected HTTP effect happened under exactly one idempotency key, and that no other happened. */
export function checkHttpEffects(
  endpoint: EffectEndpoint,
  scenario: string,
  expected: readonly string[],
  report: ViolationReporter,
): void {
  for (const path of expected) {
    const keys = endpoint.keys(`/${scenario}/${path}`);
    if (keys.length !== 1) report(`effect ${path} happened ${keys.length} times: ${keys.join(', ')}`);
  }
  for (const path of endpoint.paths(scenario)) {
    // A plan of the same name in another cluster uses a path prefix.
    if (!path.startsWith(`/${scenario}/`)) continue;
    const name = path.slice(scenario.length + 2);
    if (!expected.includes(name)) report(`effect ${name} happened and should not have`);
  }
}

/** Checks that the plan is unlocked, and that its history has one entry for the execution with the right phase. */
export async function checkPlanUnlocked(
  system: SystemUnderTest,
  plan: string,
  uid: string,
  phase: string,
  report: ViolationReporter,
): Promise<void> {
  const found = await retryUnderFaults(() =>
    system.kube.get<DRPlan>({ ...DR_API, kind: 'DRPlan', namespace: 'faults', name: plan }),
  );
  const holder = found?.status?.currentExecution;
  if (holder?.uid === uid) report(`the plan is still locked by ${holder.name}, which has finished`);
  const entries = (found?.status?.executionHistory ?? []).filter((entry) => entry.uid === uid);
  if (entries.length !== 1) report(`the plan's history has ${entries.length} entries for the execution`);
  else if (entries[0]?.phase !== phase)
    report(`the plan's history has phase ${entries[0]?.phase} instead of ${phase}`);
}

export const DR_API = { apiVersion: 'dr.bkbcs.tencent.com/v1alpha1' };

/**
 * Checks that the status agrees with the run in Temporal, and that no child workflow is still running. A terminated run
 * has no result to compare, but every item in the status must still be terminal.
 */
export async function checkStatusMatchesRun(
  system: SystemUnderTest,
  execution: DRPlanExecution,
  report: ViolationReporter,
  closed: 'COMPLETED' | 'TERMINATED' = 'COMPLETED',
): Promise<void> {
  const workflowId = runWorkflowId({
    cluster: system.cluster,
    namespace: 'faults',
    name: execution.metadata.name,
    uid: execution.metadata.uid ?? '',
  });
  const handle = system.temporal.workflow.getHandle(workflowId);
  // Retry, because faults kill Temporal and the worker that a query needs.
  const retryQuery = async <T>(what: string, query: () => Promise<T>): Promise<T> => {
    let last: unknown;
    const answered = pollFor(
      what,
      () =>
        query().catch((error: unknown) => {
          last = error;
          return undefined;
        }),
      300_000,
    );
    return answered.catch((error: unknown) => {
      throw new Error(`${String(error)}; last error: ${describeError(last)}`, { cause: last });
    });
  };
  const description = await pollFor(
    `${workflowId} is closed`,
    () =>
      handle.describe().then(
        (found) => (found.status.name === 'RUNNING' ? undefined : found),
        () => undefined,
      ),
    300_000,
  );
  if (description.status.name !== closed) {
    report(`run ${workflowId} is ${description.status.name}`);
    return;
  }
  const statuses = execution.status?.stageStatuses ?? [];
  for (const [key, phase] of collectItemPhases(statuses)) {
    if (!isTerminalItem(phase)) report(`${key} is ${phase} although the run has ended`);
  }
  await checkChildren(system, workflowId, statuses.length, report);
  if (closed === 'TERMINATED') return;
  const result = await retryQuery('result', () => handle.result() as Promise<RunResult>);
  if (result.phase !== execution.status?.phase) {
    report(`the phase is ${execution.status?.phase} in status, but ${result.phase} in the run`);
  }
  const progress = await retryQuery('progress', () => handle.query<RunProgress>(QUERIES.progress));
  const own = collectItemPhases(progress.stages);
  const terminatedStages = new Set<string | undefined>(
    statuses.filter(({ reason }) => reason === 'StageTerminated').map(({ name }) => name),
  );
  for (const [key, phase] of collectItemPhases(execution.status?.stageStatuses)) {
    const runPhase = own.get(key);
    // An externally terminated stage could not report its actions to the run.
    const isReported =
      key.startsWith('stage ') || !terminatedStages.has(key.split(' ', 2)[1]?.split('/', 1)[0]);
    if (isReported && runPhase !== undefined && runPhase !== phase)
      report(`${key} is ${phase} in status, but ${runPhase} in the run`);
  }
}

async function checkChildren(
  system: SystemUnderTest,
  workflowId: string,
  stages: number,
  report: ViolationReporter,
): Promise<void> {
  for (let index = 0; index < stages; index += 1) {
    for (const suffix of ['s', 'r']) {
      const child = system.temporal.workflow.getHandle(`${workflowId}/${suffix}${index}`);
      const state = await child.describe().then(
        (found) => found.status.name,
        () => undefined,
      );
      if (state === 'RUNNING') report(`${workflowId}/${suffix}${index} is still running`);
    }
  }
}

/** Formats an error with its causes, because the client's query error does not include the reason. */
const describeError = (error: unknown): string =>
  error instanceof Error
    ? [error.message, ...(error.cause === undefined ? [] : [describeError(error.cause)])].join(': ')
    : String(error);
