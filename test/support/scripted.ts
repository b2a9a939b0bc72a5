/**
 * A worker on the real Temporal server whose activities follow a script. Use it to test ordering, failure, cancellation
 * and undo, where only the workflow's handling of an outcome matters.
 */
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { CancelledFailure, Context } from '@temporalio/activity';
import { Client, Connection } from '@temporalio/client';
import { poll } from './poll.js';
import { unwrapFinishUpdate, unwrapMirrorUpdate } from '../../crd-bridge/plan/status/mirror-handler.js';
import type { WorkflowHandle } from '@temporalio/client';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';
import { ACTION_ACTIVITIES } from '../../api/plan/actions/activities.js';
import type { ActionInput, StageInput, WorkflowInput } from '../../api/plan/snapshot/run.js';
import type { StageStatus } from '../../api/plan/types.js';
import { createRuns } from '../../temporal/runs.js';
import { deploymentOptions } from '../../worker/build.js';
import type { WorkerBuild } from '../../worker/build.js';
import { taskQueues } from '../../workflows/core/contract.js';
import type { MirrorPace } from '../../workflows/core/contract.js';
import type { RunInput, RunResult } from '../../workflows/plan/contract.js';
import type {
  ActionActivities,
  ActionOutcome,
  ActionTask,
  CaptureOutcome,
  CleanupOutcome,
  StepDecision,
  EvaluateOutcome,
  TargetsOutcome,
  WorkerActivities,
} from '../../workflows/plan/contract/tasks.js';
import type { FinishUpdate, MirrorUpdate, StageUpdate } from '../../workflows/plan/contract/updates.js';
import type { BridgeActivities, NestedState } from '../../workflows/plan/contract/bridge.js';

/**
 * Maps an action's name to its outcome, or to a function of the attempt. Unlisted actions succeed. `decide NAME` is the
 * decision before a step that the workflow runs itself. `targets NAME` lists the clusters of a per-cluster action,
 * whose parts are named `NAME@CLUSTER`.
 */
export type Script = Record<
  string,
  | Partial<ActionOutcome>
  | CleanupOutcome
  | StepDecision
  | TargetsOutcome
  | ((task: ActionTask) => Promise<Partial<ActionOutcome>>)
>;

/** The events of a run, in order. */
export interface Recording {
  events: string[];
  mirrors: MirrorUpdate[];
  /** The bridge's response to a mirror update. */
  pace?: MirrorPace;
  finish?: FinishUpdate;
}

export interface ScriptedWorker {
  client: Client;
  /** The cluster ID of the runs that this worker executes. */
  cluster: string;
  /** The script and recording of each run, by UID. */
  scripts: Map<string, { script: Script; recording: Recording }>;
  /** Signals any workflow, such as a stage of a run. */
  signal(workflowId: string, name: string, argument: unknown): Promise<void>;
  run(input: Partial<RunInput>, script?: Script): Promise<ScriptedRun>;
  close(): Promise<void>;
}

export interface ScriptedRun {
  handle: WorkflowHandle;
  recording: Recording;
  result(): Promise<RunResult & { stages: StageStatus[] }>;
}

/** The time limits of scripted runs. */
export const BOUNDS = { undoStepMs: 60_000, settleMs: 60_000, pauseReminderMs: 500, lastAttemptMs: 500 };

const DEFAULTS = {
  failurePolicy: 'Stop',
  onFailure: 'Stop',
  maxConcurrentStages: 1,
  stages: [],
  undo: [],
  mirror: { debounceMs: 50, intervalMs: 100 },
  bounds: BOUNDS,
  searchAttributes: false,
} satisfies Partial<RunInput>;

let installed = false;

/** Makes the workers in this process log only errors. */
export function quietWorkers(): void {
  if (installed) return;
  Runtime.install({ logger: new DefaultLogger('ERROR') });
  installed = true;
}

/**
 * Starts a scripted worker.
 *
 * @param options.build the worker's build; unversioned by default
 * @param options.beside another scripted worker whose runs this one also executes
 */
export async function startScriptedWorker(
  address: string,
  namespace: string,
  { build, beside }: { build?: WorkerBuild; beside?: ScriptedWorker } = {},
): Promise<ScriptedWorker> {
  quietWorkers();
  const cluster = beside?.cluster ?? randomUUID().slice(0, 8);
  const queues = taskQueues(cluster);
  const scripts: ScriptedWorker['scripts'] = beside?.scripts ?? new Map();
  const of = (uid: string): { script: Script; recording: Recording } => {
    const entry = scripts.get(uid);
    if (entry === undefined) throw new Error(`no script for ${uid}`);
    return entry;
  };

  async function act(task: ActionTask): Promise<ActionOutcome> {
    const { script, recording } = of(task.run.uid);
    const { cluster } = task.at;
    const name = cluster === undefined ? task.name : `${task.name}@${cluster}`;
    const label = task.direction === 'undo' ? `undo ${name}` : name;
    recording.events.push(`start ${label}`);
    const step = script[label];
    const ended = typeof step === 'function' ? await step(task) : (step ?? {});
    const outcome = { phase: 'Succeeded', round: task.round, retryCount: 0, ...ended } as ActionOutcome;
    if (outcome.phase === 'Failed') {
      Object.assign(outcome, { reason: 'Test', message: 'as scripted', effect: 'Done', ...ended });
    }
    recording.events.push(`${outcome.phase} ${label}`);
    return outcome;
  }

  const activities: WorkerActivities = {
    ...(Object.fromEntries(ACTION_ACTIVITIES.map((name) => [name, act])) as unknown as ActionActivities),
    decide: (task): Promise<StepDecision> => {
      const { script, recording } = of(task.run.uid);
      recording.events.push(`decide ${task.name}`);
      const decision = script[`decide ${task.name}`];
      if (decision === undefined) throw new Error(`no decision for ${task.name}`);
      return Promise.resolve(decision as unknown as StepDecision);
    },
    targets: (task): Promise<TargetsOutcome> => {
      const { script, recording } = of(task.run.uid);
      recording.events.push(`targets ${task.name}`);
      const found = script[`targets ${task.name}`];
      if (found === undefined) throw new Error(`no clusters for ${task.name}`);
      return Promise.resolve(found as unknown as TargetsOutcome);
    },
    capture: (task): Promise<CaptureOutcome> => {
      of(task.run.uid).recording.events.push(`capture ${task.name}`);
      return Promise.resolve({ kind: 'captured', prior: { name: 'prior', key: task.name, digest: 'd' } });
    },
    cleanUp: (task): Promise<CleanupOutcome> => {
      const { script, recording } = of(task.run.uid);
      const label = `clean ${task.moment} ${task.name}`;
      recording.events.push(label);
      return Promise.resolve((script[label] ?? { kind: 'done', message: 'removed it' }) as CleanupOutcome);
    },
    settle: (task): Promise<ActionOutcome> => {
      const { cluster } = task.at;
      const name = cluster === undefined ? task.name : `${task.name}@${cluster}`;
      of(task.run.uid).recording.events.push(`settle ${name}`);
      return Promise.resolve({
        phase: 'Failed',
        reason: 'Interrupted',
        message: 'settled',
        effect: 'Unknown',
        round: task.round,
        retryCount: 0,
      });
    },
    // Accepts everything. test/security/forged-runs.test.ts covers the real verification.
    vouch: () => Promise.resolve({ kind: 'vouched' }),
    verifyRequest: () => Promise.resolve({ kind: 'vouched' }),
    evaluate: (task): Promise<EvaluateOutcome> =>
      Promise.resolve(
        task.expression === 'broken' ? { error: 'no such thing' } : { value: task.expression === 'true' },
      ),
  };
  const bridge: BridgeActivities = {
    findContents: () => Promise.resolve(undefined),
    findBlockedReturn: () => Promise.resolve({}),
    async nestedPlan(request) {
      const { script, recording } = of(request.task.run.uid);
      const label = request.task.direction === 'undo' ? `undo ${request.task.name}` : request.task.name;
      recording.events.push(`look ${label}${request.stop === true ? ' stop' : ''}`);
      const step = script[`look ${label}`];
      if (typeof step !== 'function') throw new Error(`the script has no "look ${label}" step`);
      return (await step(request as unknown as ActionTask)) as unknown as NestedState;
    },
    mirror: (payload) => {
      const update = 'kind' in payload ? unwrapMirrorUpdate(payload) : payload;
      const { recording } = of(update.run.uid);
      recording.mirrors.push(update);
      return Promise.resolve(recording.pace);
    },
    unfinished: (stage) => createRuns(client).unfinished(stage),
    finish: (payload) => {
      const end = 'kind' in payload ? unwrapFinishUpdate(payload) : payload;
      of(end.run.uid).recording.finish = end;
      return Promise.resolve();
    },
  };

  const bundle = fileURLToPath(new URL('../../dist/workflow-bundle.js', import.meta.url));
  const connection = await NativeConnection.connect({ address });
  const common = { connection, namespace, maxHeartbeatThrottleInterval: '200ms' } as const;
  const own = build === undefined ? {} : deploymentOptions({ ...build, deploymentName: `drover-${cluster}` });
  const workers = await Promise.all([
    Worker.create({
      ...common,
      ...own,
      taskQueue: queues.worker,
      workflowBundle: existsSync(bundle)
        ? { codePath: bundle }
        : await bundleWorkflowCode({
            workflowsPath: fileURLToPath(new URL('../../workflows/index.ts', import.meta.url)),
          }),
      activities,
    }),
    Worker.create({ ...common, ...own, taskQueue: queues.waits, activities: { ...activities } }),
    Worker.create({ ...common, ...own, taskQueue: queues.urgent, activities: { ...activities } }),
    Worker.create({ ...common, taskQueue: queues.bridge, activities: bridge }),
  ]);
  const running = Promise.all(workers.map((worker) => worker.run()));
  const client = new Client({ connection: await Connection.connect({ address }), namespace });

  return {
    client,
    cluster,
    scripts,
    async run(input, script = {}) {
      const uid = randomUUID();
      const recording: Recording = { events: [], mirrors: [] };
      scripts.set(uid, { script, recording });
      const full: RunInput = {
        ...DEFAULTS,
        startDeadline: new Date(Date.now() + 60_000).toISOString(),
        ...input,
        run: {
          cluster,
          namespace: 'test',
          name: 'run',
          uid,
          plan: { name: 'plan', namespace: 'test', uid: 'plan-uid' },
          operation: 'Execute',
          runMode: 'Planned',
          snapshot: { name: 's', namespace: 'test', digest: 'd', parts: 1 },
          ...input.run,
        },
      };
      full.run.uid = uid;
      const handle = await client.workflow.start('drPlanExecution', {
        workflowId: `test/${uid}`,
        taskQueue: queues.worker,
        args: [full],
      });
      return {
        handle,
        recording,
        async result() {
          const result = (await handle.result()) as RunResult;
          const stages: StageStatus[] = [];
          for (const update of [
            ...recording.mirrors,
            ...(recording.finish === undefined ? [] : [recording.finish]),
          ]) {
            for (const stage of update.stages)
              stages[stage.index] = mergeStageUpdate(stages[stage.index], stage);
          }
          return { ...result, stages };
        },
      };
    },
    signal: (workflowId, name, argument) => client.workflow.getHandle(workflowId).signal(name, argument),
    async close() {
      for (const worker of workers) worker.shutdown();
      await running;
      await connection.close();
      await client.connection.close();
    },
  };
}

/** Merges an update into the known stage status, as the bridge does. */
function mergeStageUpdate(known: StageStatus | undefined, update: StageUpdate): StageStatus {
  const workflows = [...(known?.workflowExecutions ?? [])];
  for (const change of update.changes ?? []) {
    const actionStatuses = [...(workflows[change.index]?.actionStatuses ?? [])];
    for (const item of change.actions) actionStatuses[item.index] = item.status;
    workflows[change.index] = { ...change.status, actionStatuses };
  }
  return update.changes === undefined && update.told !== true
    ? update.status
    : { ...update.status, workflowExecutions: workflows };
}

/** An action of a scripted run. */
export const action = (name: string, extra: Partial<ActionInput> = {}): ActionInput => ({
  name,
  type: 'HTTP',
  dependsOn: [],
  timeoutMs: 60_000,
  retry: { limit: 0, intervalMs: 100, backoffMultiplier: 2, maxIntervalMs: 1000 },
  capture: false,
  interruptible: true,
  uses: [],
  ...extra,
});

/** A workflow of a scripted run. A string stands for an action with default settings. */
export const workflow = (
  actions: (string | ActionInput)[],
  extra: Partial<WorkflowInput> = {},
): WorkflowInput => ({
  ref: { name: 'wf', namespace: 'test' },
  failurePolicy: 'FailFast',
  actions: actions.map((item) => (typeof item === 'string' ? action(item) : item)),
  ...extra,
});

/** The stages of a scripted run, indexed by position. */
export const stages = (...list: (Partial<StageInput> & { name: string })[]): StageInput[] =>
  list.map((stage, index) => ({
    index,
    parallel: false,
    dependsOn: [],
    failurePolicy: 'Stop',
    workflows: [],
    ...stage,
  }));

/** Waits until a run has recorded an event. The timeout error shows the events recorded so far. */
export async function until(run: ScriptedRun, event: string): Promise<void> {
  await poll(
    () => run.recording.events,
    (events) => events.includes(event),
    { expected: event },
  );
}

/** Blocks an activity until it is cancelled or `ms` elapses, heartbeating as a well-behaved handler does. */
export async function untilCancelled(ms = 30_000): Promise<Partial<ActionOutcome>> {
  const context = Context.current();
  const beat = setInterval(() => {
    context.heartbeat();
  }, 100);
  try {
    await Promise.race([context.cancelled, new Promise((resolve) => setTimeout(resolve, ms).unref())]);
    return {};
  } catch (error) {
    if (error instanceof CancelledFailure)
      return { phase: 'Failed', reason: 'Cancelled', message: 'cancelled' };
    throw error;
  } finally {
    clearInterval(beat);
  }
}

/** Formats the phases of all items as `stage=Phase(Phase:action=Phase,… | …)`, with one group per workflow. */
export const phasesOf = (list: readonly StageStatus[]): string[] =>
  list.map(
    (stage) =>
      `${stage.name}=${stage.phase}(${(stage.workflowExecutions ?? [])
        .map(
          (wf) =>
            `${wf.phase}:${(wf.actionStatuses ?? []).map((item) => `${item.name}=${item.phase}${item.reason === undefined ? '' : `/${item.reason}`}`).join(',')}`,
        )
        .join(' | ')})`,
  );
