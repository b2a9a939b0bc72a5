/**
 * Workers on a real Temporal server with scripted Terraform activities. Use them to test how the workflows handle
 * activity results, not how the results are produced. The workspace slot and the operation records behave as they do in
 * drover-server.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Context } from '@temporalio/activity';
import { Client, Connection } from '@temporalio/client';
import type { WorkflowHandle } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { NativeConnection, Worker } from '@temporalio/worker';
import { pollFor } from './poll.js';
import { parseOperationId } from '../../api/terraform/operation/terms.js';
import type { PlanFacts } from '../../api/terraform/plans/facts.js';
import { taskDigest } from '../../api/terraform/task-digest.js';
import type { ApplyVerdict, PlanVerdict } from '../../api/terraform/operation/verdict.js';
import { taskQueues } from '../../workflows/core/contract.js';
import type { MirrorEnvelope, SharedBridgeActivities } from '../../workflows/core/contract.js';
import type {
  EntityActivities,
  EntityBridgeActivities,
  EntityInput,
  EntityMessage,
} from '../../workflows/core/contract-entity.js';
import {
  iacQueues,
  REQUEST_UPDATE,
  runWorkflowId,
  TF_SIGNALS,
  TF_WORKFLOWS,
  workspaceIdPrefix,
} from '../../workflows/terraform/contract.js';
import type {
  FormerWorkspace,
  TfSettleResult,
  QueuedRun,
  RequestNotice,
  RequestOutcome,
  TaskResult,
  TaskStage,
  TfRunInput,
  TfRunResult,
  TfTimes,
  WorkspaceDesired,
} from '../../workflows/terraform/contract.js';
import type {
  DeliveryAnswer,
  FetchAnswer,
  GrantAnswer,
  OperationEndUpdate,
  OperationUpdate,
  StartAnswer,
  TfExecutingActivities,
  TfHostActivities,
  TfMainActivities,
  WatchTask,
} from '../../workflows/terraform/contract/activities.js';
import type {
  ConfirmedRequest,
  CreatedRun,
  CreateRun,
  PinSummary,
  RequestContext,
  TfRunBridgeActivities,
  TfWorkspaceBridgeActivities,
  ObservedWorkspace,
} from '../../workflows/terraform/contract/bridge.js';
import type { TfRunUpdate, TfWorkspaceUpdate } from '../../workflows/terraform/contract/updates.js';
import { quietWorkers } from './scripted.js';

/** Scripts the activities of one run. Anything that is not scripted succeeds. */
export interface TfScript {
  pin?: Partial<PinSummary>;
  /**
   * Who grants the run its turn: the test or a running workspace workflow. By default, the bridge grants it
   * immediately.
   */
  turn?: 'test' | 'workspace';
  grant?: () => GrantAnswer | undefined;
  release?: () => never;
  fetch?: () => Promise<FetchAnswer>;
  start?: (operation: string, attempt: number) => StartAnswer | undefined;
  /** Operations that the test drives itself. All others succeed immediately. */
  held?: string[];
  /** Results of the operations that are not held, by ID suffix, such as `plan-1`. */
  ends?: Record<string, Partial<OperationEndUpdate>>;
  tasks?: (stage: TaskStage, task: string) => TaskResult['status'];
  permit?: 'permitted' | 'waits';
  confirm?: (id: string, context: RequestContext) => ConfirmedRequest;
  create?: (create: CreateRun) => CreatedRun;
  deliver?: (target: string) => DeliveryAnswer;
}

/** What happened to a run, in order. */
export interface TfRecording {
  events: string[];
  updates: TfRunUpdate[];
  finish?: TfRunUpdate;
}

/** An operation as the server would record it. */
export interface ScriptedOperation {
  id: string;
  news: OperationUpdate;
  /** Whether its runner has stopped sending heartbeats since the last reported one. */
  isSilent: boolean;
  /** Updates the operation's record. */
  report: (part: Partial<OperationUpdate>) => void;
  end: (end: Partial<OperationEndUpdate>) => void;
}

export interface ScriptedTfRun {
  uid: string;
  handle: WorkflowHandle;
  recording: TfRecording;
  script: TfScript;
  result: () => Promise<TfRunResult>;
  request: (id: string) => Promise<RequestOutcome>;
  /** Waits for the operation with this ID suffix, such as `apply`. */
  operation: (name: string) => Promise<ScriptedOperation>;
  /** Waits until the run's merged updates satisfy `test`. */
  until: (what: string, test: (merged: TfRunUpdate) => boolean) => Promise<TfRunUpdate>;
}

/** A workspace, including the slot that the server would store. */
export interface ScriptedWorkspace {
  uid: string;
  name: string;
  handle: () => WorkflowHandle;
  slot: ObservedWorkspace['slot'];
  found: Pick<ObservedWorkspace, 'blocked' | 'state' | 'lastDriftCheck' | 'lost'>;
  /** Unfinished runs by UID. */
  runs: Map<string, QueuedRun>;
  updates: TfWorkspaceUpdate[];
  events: string[];
  closed?: (run: string) => 'closed' | 'alive' | 'over';
  /** How runs were settled. */
  ends: TfSettleResult[];
  /** The former workspace that its runs were pinned to. */
  former?: FormerWorkspace;
  startEpoch: (epoch: number, desired?: Partial<WorkspaceDesired>) => Promise<void>;
  desire: (generation: number, desired: Partial<WorkspaceDesired>) => Promise<void>;
  retire: () => Promise<void>;
}

/** Short intervals, so that tests do not have to wait. */
export const FAST: Partial<TfTimes> = {
  enqueue: 2000,
  hostSilent: 1500,
  remind: 400,
  hostFull: 100,
  hostQueue: 1000,
  stuck: 300,
  kill: 400,
  override: 4000,
  taskPoll: 50,
  maxTaskPoll: 200,
};

const FACTS: PlanFacts = {
  hasChanges: true,
  add: 1,
  change: 0,
  destroy: 1,
  resources: [
    { address: 'a.one', type: 'a', name: 'one', action: 'create' },
    { address: 'a.two', type: 'a', name: 'two', action: 'delete' },
  ],
  resourceCount: 2,
  outputs: [],
  drifted: [],
  driftedCount: 0,
};

/** Builds the result of a successful plan. */
export const planned = (facts: Partial<PlanFacts> = {}, digest = 'd1gest'): OperationEndUpdate => {
  const merged = { ...FACTS, ...facts };
  return {
    verdict: {
      kind: 'plan',
      verdict: { phase: 'planned', hasChanges: merged.hasChanges },
      plan: { digest, facts: merged },
    },
    engine: { name: 'terraform', version: '1.11.4', digest: 'e' },
    inDoubt: [],
    inDoubtCount: 0,
  };
};
/** Builds a plan result with the given verdict. */
export const planEnd = (verdict: PlanVerdict): Partial<OperationEndUpdate> => ({
  verdict: { kind: 'plan', verdict },
});
/** Builds an apply result with the given verdict. */
export const applyEnd = (
  verdict: ApplyVerdict,
  extra: Partial<OperationEndUpdate> = {},
): OperationEndUpdate => ({
  verdict: { kind: 'apply', verdict },
  inDoubt: [],
  inDoubtCount: 0,
  ...extra,
});

const APPLIED = applyEnd(
  { phase: 'applied' },
  { state: { serial: 1, lineage: 'l', resourceCount: 1 }, outputs: { address: '"here"' } },
);

const PIN: PinSummary = {
  type: 'plan_and_apply',
  isDestroy: false,
  isReconcile: false,
  requester: 'ann',
  engine: { name: 'terraform', version: 'latest' },
  executionMode: 'local',
  autoApply: false,
  approval: { quorum: 1, timeoutMs: 120_000 },
  planTimeoutMs: 60_000,
  applyTimeoutMs: 60_000,
  lockTimeoutMs: 1000,
  tasks: [],
  notifications: [],
  triggers: [],
};

/** Builds a run task as it appears in a pin. */
export const pinnedTask = (
  name: string,
  stage: TaskStage,
  extra: Partial<PinSummary['tasks'][number]> = {},
): PinSummary['tasks'][number] => ({
  name,
  stages: [stage],
  enforcementLevel: 'mandatory',
  overridable: false,
  timeoutMs: 60_000,
  maxRunMs: 60_000,
  ...extra,
});

type Activities = TfMainActivities & TfExecutingActivities & TfHostActivities & EntityActivities;
type BridgeActivities = TfRunBridgeActivities &
  TfWorkspaceBridgeActivities &
  Omit<EntityBridgeActivities, 'mirror'> &
  SharedBridgeActivities<MirrorEnvelope, MirrorEnvelope>;

const HOST = 'host-1';
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** The handle through which tests drive the scripted workers. */
export interface ScriptedTerraform {
  client: Client;
  cluster: string;
  run: (
    script?: TfScript,
    input?: Partial<TfRunInput> & { workspaceOf?: ScriptedWorkspace },
  ) => Promise<ScriptedTfRun>;
  workspace: () => ScriptedWorkspace;
  stopHost: () => Promise<void>;
  startHost: () => Promise<void>;
  close: () => Promise<void>;
}

interface RunState {
  script: TfScript;
  recording: TfRecording;
  operations: Map<string, ScriptedOperation>;
  tasks: Map<string, TaskResult>;
  self: QueuedRun;
  workspace: ScriptedWorkspace;
  sequence: number;
}

export async function startScriptedTerraform(address: string, namespace: string): Promise<ScriptedTerraform> {
  quietWorkers();
  const cluster = randomUUID().slice(0, 8);
  const queues = taskQueues(cluster);
  const runStates = new Map<string, RunState>();
  const workspaces = new Map<string, ScriptedWorkspace>();
  const client = new Client({ connection: await Connection.connect({ address }), namespace });
  const of = (uid: string): RunState => {
    const runState = runStates.get(uid);
    if (runState === undefined) throw ApplicationFailure.nonRetryable(`no script for ${uid}`);
    return runState;
  };
  const workspaceOf = (uid: string): ScriptedWorkspace => {
    const workspace = workspaces.get(uid);
    if (workspace === undefined) throw ApplicationFailure.nonRetryable(`no workspace ${uid}`);
    return workspace;
  };

  const common = {
    client,
    cluster,
    of,
    record: (uid: string, event: string) => void of(uid).recording.events.push(event),
  };
  const activities: Activities = {
    ...mainActivities(common),
    vouchDesired: () => Promise.resolve({ kind: 'vouched' }),
    vouchRetirement: () => Promise.resolve({ kind: 'vouched' }),
  };
  const connection = await NativeConnection.connect({ address });
  const base = { connection, namespace, maxHeartbeatThrottleInterval: '200ms' } as const;
  const bundle = { codePath: fileURLToPath(new URL('../../dist/workflow-bundle.js', import.meta.url)) };
  const startHostWorker = async () => {
    const worker = await Worker.create({
      ...base,
      taskQueue: iacQueues(cluster).host(HOST),
      activities: { tfWatchOperation: activities.tfWatchOperation },
      shutdownForceTime: '1s',
    });
    return { worker, running: worker.run() };
  };
  const workers = await Promise.all([
    Worker.create({
      ...base,
      taskQueue: queues.worker,
      workflowBundle: bundle,
      activities: { ...activities },
    }),
    Worker.create({ ...base, taskQueue: iacQueues(cluster).local, activities: { ...activities } }),
    Worker.create({
      ...base,
      taskQueue: queues.bridge,
      activities: { ...bridgeActivities({ ...common, workspaceOf }) },
    }),
  ]);
  const running = Promise.all(workers.map((worker) => worker.run()));
  let host: Awaited<ReturnType<typeof startHostWorker>> | undefined = await startHostWorker();
  const stopHost = async (): Promise<void> => {
    host?.worker.shutdown();
    await host?.running;
    host = undefined;
  };

  return {
    client,
    cluster,
    stopHost,
    startHost: async () => {
      host ??= await startHostWorker();
    },
    workspace: () => {
      const workspace = createWorkspace({ client, cluster, taskQueue: queues.worker });
      workspaces.set(workspace.uid, workspace);
      return workspace;
    },
    async run(script = {}, { workspaceOf: given, ...input } = {}) {
      const uid = randomUUID();
      const workspace = given ?? createWorkspace({ client, cluster, taskQueue: queues.worker });
      const object = { namespace: 'test', name: `run-${uid.slice(0, 4)}`, uid, ...input.object };
      const full: TfRunInput = {
        cluster,
        workspace: { name: workspace.name, uid: workspace.uid },
        type: script.pin?.type ?? 'plan_and_apply',
        isReconcile: false,
        createdAt: new Date().toISOString(),
        mirror: { debounceMs: 10, intervalMs: 20 },
        times: FAST,
        ...input,
        object: { ...object, uid },
      };
      const workflowId = runWorkflowId(cluster, full.object);
      const { type, isReconcile, createdAt } = full;
      const self: QueuedRun = { run: uid, name: object.name, workflowId, type, isReconcile, createdAt };
      const recording: TfRecording = { events: [], updates: [] };
      const runState: RunState = {
        script,
        recording,
        self,
        workspace,
        sequence: 0,
        operations: new Map(),
        tasks: new Map(),
      };
      runStates.set(uid, runState);
      workspace.runs.set(uid, self);
      const handle = await client.workflow.start(TF_WORKFLOWS.run, {
        workflowId,
        taskQueue: queues.worker,
        args: [full],
      });
      return scriptedRun(handle, runState);
    },
    async close() {
      await stopHost();
      for (const worker of workers) worker.shutdown();
      await running;
      await connection.close();
      await client.connection.close();
    },
  };
}

function scriptedRun(
  handle: WorkflowHandle,
  { recording, script, operations, self }: RunState,
): ScriptedTfRun {
  return {
    uid: self.run,
    handle,
    recording,
    script,
    result: () => handle.result() as Promise<TfRunResult>,
    request: (id) =>
      handle.executeUpdate<RequestOutcome, [RequestNotice]>(REQUEST_UPDATE, { args: [{ id }] }),
    operation: (name) =>
      pollFor(`${name}; saw ${recording.events.join(', ')}`, () => operations.get(`${self.run}-${name}`)),
    until: (what, test) =>
      pollFor(what, () => {
        const merged = mergeRunUpdates(recording);
        return test(merged) ? merged : undefined;
      }),
  };
}

/** Merges a run's updates, keeping the latest value of each section and all events. */
export function mergeRunUpdates({ updates, finish }: TfRecording): TfRunUpdate {
  const all = [...updates, ...(finish === undefined ? [] : [finish])];
  const events = new Map(all.flatMap((update) => (update.events ?? []).map((event) => [event.key, event])));
  return { ...(Object.assign({}, ...all) as TfRunUpdate), events: [...events.values()] };
}

interface Common {
  client: Client;
  cluster: string;
  of: (uid: string) => RunState;
  record: (uid: string, event: string) => void;
}

const operationSuffix = (operation: string): string => {
  const { run = '' } = parseOperationId(operation) ?? {};
  return operation.slice(run.length + 1);
};

function mainActivities({ of, record }: Common): Omit<Activities, keyof EntityActivities> {
  const watch = async ({ run, operation, revision, waitMs }: WatchTask): Promise<OperationUpdate> => {
    const found = of(run).operations.get(operation);
    if (found === undefined) throw new Error(`no operation ${operation}`);
    const { heartbeat, cancellationSignal } = Context.current();
    for (const end = Date.now() + waitMs; ; await pause(20)) {
      heartbeat();
      cancellationSignal.throwIfAborted();
      if (found.news.end !== undefined || found.news.revision > revision || Date.now() >= end)
        return { ...found.news, ...(!found.isSilent && { heartbeatAt: new Date().toISOString() }) };
    }
  };
  return {
    tfGrant({ run }) {
      const { script, workspace } = of(run);
      const scriptedAnswer = script.grant?.();
      const { slot } = workspace;
      const isOther = slot.held !== undefined && slot.held.holder !== run;
      const isRecovery = slot.held?.kind === 'recovery' && of(run).self.isReconcile;
      const answer: GrantAnswer =
        scriptedAnswer ??
        (isOther && !isRecovery
          ? { kind: 'held', by: slot.held?.kind ?? 'run', reason: 'Held', message: 'held by another' }
          : { kind: 'granted', turn: slot.held?.holder === run ? slot.turn : slot.turn + 1 });
      record(run, answer.kind === 'granted' ? 'slot' : `held by ${answer.by}`);
      if (answer.kind === 'granted')
        workspace.slot = {
          turn: answer.turn,
          held: { kind: 'run', holder: run, since: new Date().toISOString() },
        };
      return Promise.resolve(answer);
    },
    tfRelease({ run, turn }) {
      const { script, workspace, operations } = of(run);
      script.release?.();
      const end = operations.get(`${run}-apply`)?.news.end?.verdict;
      const isUnknown = end?.kind === 'apply' && end.verdict.phase === 'apply_unknown';
      record(run, isUnknown ? 'slot kept' : 'slot free');
      workspace.slot = {
        turn,
        ...(isUnknown && { held: { kind: 'recovery', holder: run, since: new Date().toISOString() } }),
      };
      return Promise.resolve({ kind: isUnknown ? 'recovery' : 'free' });
    },
    tfFetch({ run }) {
      record(run, 'fetch');
      return of(run).script.fetch?.() ?? Promise.resolve({ kind: 'fetched', lineage: '', serial: 0 });
    },
    tfRevoke({ run, operation, reason }) {
      const found = of(run).operations.get(operation);
      const state = found?.news.state;
      const isBegun = state === 'started' || state === 'ended' || state === 'lost';
      record(run, `revoke ${operationSuffix(operation)}: ${isBegun ? 'begun' : 'revoked'}`);
      if (!isBegun) found?.end({ verdict: { kind: 'revoked', reason } });
      return Promise.resolve({ kind: isBegun ? 'begun' : 'revoked' });
    },
    tfWatchRecord: watch,
    tfWatchOperation: watch,
    tfStartOperation({ run, operation }) {
      const { script, operations } = of(run);
      const name = operationSuffix(operation);
      record(run, `start ${name}`);
      const answer = script.start?.(name, Context.current().info.attempt);
      if (answer !== undefined && answer.kind !== 'started') return Promise.resolve(answer);
      if (!operations.has(operation)) {
        const made = createOperation(operation);
        operations.set(operation, made);
        const isPlan = name.startsWith('plan');
        if (script.held?.includes(name) !== true) {
          made.report({ step: isPlan ? 'planning' : 'applying' });
          made.end({ ...(isPlan ? planned() : APPLIED), ...script.ends?.[name] });
        }
      }
      return Promise.resolve({ kind: 'started', hostId: HOST, host: 'box' });
    },
    tfSendTask({ run, stage, task }) {
      const { script, tasks } = of(run);
      record(run, `ask ${task} ${stage}`);
      const result: TaskResult = {
        name: task,
        stage,
        enforcementLevel: 'mandatory',
        status: script.tasks?.(stage, task) ?? 'passed',
      };
      tasks.set(`${stage}/${task}`, result);
      return Promise.resolve(result);
    },
    async tfTaskResults({ run, stage, seen, waitMs = 0 }) {
      const { script, tasks } = of(run);
      const own = [...tasks.values()].filter((result) => result.stage === stage);
      const deadline = Date.now() + waitMs;
      for (;;) {
        const results = own.map((result) => ({
          ...result,
          status: script.tasks?.(stage, result.name) ?? result.status,
        }));
        const isOver = Date.now() >= deadline || Context.current().cancellationSignal.aborted;
        if (taskDigest(results) !== seen || isOver) return results;
        Context.current().heartbeat();
        await sleep(20);
      }
    },
    tfCancelTasks({ run, stage }) {
      record(run, `cancel tasks ${stage}`);
      const own = [...of(run).tasks.values()].filter((result) => result.stage === stage);
      return Promise.resolve(own.map((result) => ({ ...result, status: 'cancelled' })));
    },
    tfDeliver({ run, event, about, target }) {
      record(run, `tell ${target} ${about === undefined ? event : `${event} ${about}`}`);
      return Promise.resolve(
        of(run).script.deliver?.(target) ?? { status: 'success', responseStatusCode: 200 },
      );
    },
  };
}

/** Reporting a heartbeat older than this marks the runner as silent. */
const LONG_AGO_MS = 30_000;

function createOperation(id: string): ScriptedOperation {
  const at = (): string => new Date().toISOString();
  const made: ScriptedOperation = {
    id,
    isSilent: false,
    news: {
      operation: id,
      revision: 1,
      host: 'box',
      moves: [],
      heartbeatAt: at(),
      state: 'prepared',
    },
    report: (part) => {
      if (part.heartbeatAt !== undefined)
        made.isSilent = Date.now() - Date.parse(part.heartbeatAt) > LONG_AGO_MS;
      Object.assign(made.news, part, { revision: made.news.revision + 1 });
    },
    end: (end) => {
      const merged: OperationEndUpdate = {
        verdict: { kind: 'revoked', reason: 'test' },
        inDoubt: [],
        inDoubtCount: 0,
        ...end,
      };
      made.report({
        end: merged,
        state: merged.verdict.kind === 'revoked' ? 'revoked' : 'ended',
      });
    },
  };
  return made;
}

/** The update for a runner that has passed its fence and started the operation. */
export const begun = (): Partial<OperationUpdate> => ({
  state: 'started',
  heartbeatAt: new Date().toISOString(),
});

function bridgeActivities({
  client,
  of,
  record,
  workspaceOf,
}: Common & { workspaceOf: (uid: string) => ScriptedWorkspace }): BridgeActivities {
  const contentOf = <T>(envelope: MirrorEnvelope<EntityMessage<T>>): T => envelope.update.content;
  const isRun = ({ kind }: MirrorEnvelope): boolean => kind === 'TerraformRun';
  return {
    mirror(envelope) {
      if (isRun(envelope)) {
        const runState = of(envelope.object.uid);
        if (envelope.sequence > runState.sequence)
          runState.recording.updates.push(envelope.update as TfRunUpdate);
        runState.sequence = Math.max(runState.sequence, envelope.sequence);
      } else {
        workspaceOf(envelope.object.uid).updates.push(
          (envelope.update as EntityMessage<TfWorkspaceUpdate>).content,
        );
      }
      return Promise.resolve(undefined);
    },
    finish(envelope) {
      const { recording, self, workspace } = of(envelope.object.uid);
      recording.finish = envelope.update as TfRunUpdate;
      workspace.runs.delete(self.run);
      return Promise.resolve();
    },
    record: (envelope) => {
      workspaceOf(envelope.object.uid).events.push(`record ${envelope.epoch}`);
      return Promise.resolve();
    },
    release: (envelope) => {
      workspaceOf(envelope.object.uid).events.push('release');
      return Promise.resolve();
    },
    tfPin({ object }) {
      record(object.uid, 'pin');
      return Promise.resolve({ kind: 'pinned', pin: { ...PIN, ...of(object.uid).script.pin } });
    },
    async tfTellWorkspace({ object, signal, run }) {
      const { script, workspace } = of(object.uid);
      record(object.uid, signal);
      if (script.turn === 'workspace') {
        await workspace.handle().signal(signal, run);
        return { kind: 'told' };
      }
      if (script.turn !== 'test' && signal === 'enqueue')
        await client.workflow.getHandle(run.workflowId).signal(TF_SIGNALS.granted, { run: run.run });
      return { kind: 'told' };
    },
    tfConfirmRequest({ object, id, context }) {
      const answer = of(object.uid).script.confirm?.(id, context);
      return Promise.resolve(
        answer ?? { kind: 'refused', reason: 'Unverified', message: `no record of ${id}` },
      );
    },
    tfAutoPermit({ object }) {
      record(object.uid, 'auto permit');
      return Promise.resolve(
        of(object.uid).script.permit === 'waits'
          ? { kind: 'waits', reason: 'Acknowledge', message: 'something is in doubt' }
          : { kind: 'permitted' },
      );
    },
    tfStopPlan({ object, operation, order }) {
      record(object.uid, `${order} ${operationSuffix(operation)}`);
      return Promise.resolve();
    },
    tfCreateRun({ object, create }) {
      const label = create.kind === 'trigger' ? `trigger ${create.trigger}` : create.kind;
      record(object.uid, `create ${label}`);
      const answer = of(object.uid).script.create?.(create);
      return Promise.resolve(
        answer ?? { kind: 'created', name: `next-${create.kind}`, uid: 'u', target: 'next' },
      );
    },
    tfLookAtWorkspace(envelope) {
      const { slot, found, runs } = workspaceOf(envelope.object.uid);
      const live = [...runs.values()].map((run) => ({ ...run, isGranted: slot.held?.holder === run.run }));
      return Promise.resolve({ runs: live, slot, ...found });
    },
    tfConfirmWorkspaceRequest(envelope) {
      const workspace = workspaceOf(envelope.object.uid);
      workspace.events.push(`request ${contentOf(envelope).id}`);
      workspace.slot = { turn: workspace.slot.turn };
      return Promise.resolve({ kind: 'done', message: 'resolved', request: 'resolve' });
    },
    tfConfirmClosed(envelope) {
      const workspace = workspaceOf(envelope.object.uid);
      const { run, how } = contentOf(envelope);
      const isKnown = workspace.runs.has(run) || workspace.found.lost?.run === run;
      const kind = workspace.closed?.(run) ?? (isKnown ? 'closed' : 'over');
      workspace.events.push(`confirm ${how}: ${kind}`);
      return Promise.resolve(
        kind === 'closed'
          ? {
              kind,
              type: of(run).self.type,
              place: { mode: 'local' },
              ...(workspace.former !== undefined && { former: workspace.former }),
            }
          : { kind },
      );
    },
    tfStopPlans(envelope) {
      const { run, order } = contentOf(envelope);
      for (const { id } of of(run).operations.values())
        if (operationSuffix(id).startsWith('plan')) record(run, `${order} ${operationSuffix(id)}`);
      return Promise.resolve();
    },
    tfEndRun(envelope) {
      const { run, ...end } = contentOf(envelope);
      const { phase, reason } = end;
      const workspace = workspaceOf(envelope.object.uid);
      workspace.ends.push(end);
      workspace.events.push(`end ${phase} ${reason}`);
      workspace.runs.delete(run.uid);
      return Promise.resolve();
    },
    tfCreateDriftRun(envelope) {
      workspaceOf(envelope.object.uid).events.push('drift');
      return Promise.resolve({ kind: 'skipped', reason: 'Test', message: 'as scripted' });
    },
  };
}

function createWorkspace(options: { client: Client; cluster: string; taskQueue: string }): ScriptedWorkspace {
  const { client, cluster, taskQueue } = options;
  const uid = randomUUID();
  const name = `ws-${uid.slice(0, 4)}`;
  let handle: WorkflowHandle | undefined;
  const spec = (desired: Partial<WorkspaceDesired>): WorkspaceDesired => ({
    maxConcurrentPlans: 2,
    times: FAST,
    ...desired,
  });
  const current = (): WorkflowHandle => {
    if (handle === undefined) throw new Error('the workspace has no workflow yet');
    return handle;
  };
  const workspace: ScriptedWorkspace = {
    uid,
    name,
    slot: { turn: 0 },
    found: {},
    runs: new Map(),
    updates: [],
    events: [],
    ends: [],
    handle: current,
    startEpoch: async (epoch, desired = {}) => {
      const workflowId = `${workspaceIdPrefix(cluster)}test/${name}/${uid.slice(0, 8)}/${epoch}`;
      const input: EntityInput<WorkspaceDesired> = {
        entity: { cluster, kind: 'Workspace', namespace: 'test', name, uid, epoch, workflowId, seal: 's' },
        desired: { generation: epoch, spec: spec(desired), seal: 's' },
      };
      const started = await client.workflow.start(TF_WORKFLOWS.workspace, {
        workflowId,
        taskQueue,
        args: [input],
      });
      // Address it by workflow ID only, because it continues as new.
      handle = client.workflow.getHandle(started.workflowId);
    },
    desire: (generation, desired) =>
      current().signal('desired', { generation, spec: spec(desired), seal: 's' }),
    retire: () => current().signal('retire', { reason: 'deleted', seal: 's' }),
  };
  return workspace;
}
