/**
 * The single workflow for all operators. It runs no code from a definition, so a new version of an operator never
 * breaks replay (F1.3).
 */
import {
  ActivityCancellationType,
  CancellationScope,
  condition,
  continueAsNew,
  defineQuery,
  defineSignal,
  scheduleActivity,
  setHandler,
  sleep,
  TemporalFailure,
  workflowInfo,
} from '@temporalio/workflow';
import { isObject } from '../../api/core/json.js';
import { ENTITY_SIGNALS } from '../core/contract-entity.js';
import type { EntityEnd, EntityInput } from '../core/contract-entity.js';
import { truncateSummary } from '../core/text.js';
import { buildFlowCall, takeDueCalls } from './scheduling.js';
import { bridgeQueue, FLOW_SIGNALS, READ_TIMEOUT_MS, STATE_QUERY, waitsQueue } from './contract.js';
import type { FlowCall, FlowReply, FlowRequest } from './contract.js';
import { applyFlowReply } from './replies.js';
import { initialFlowState } from './state.js';
import type { FlowState, CallSlot } from './state.js';
import { applyRescue, queueRescueHint, recordChange } from './steering.js';
import { buildFlowReport } from './view.js';

/** Number of history events after which the workflow continues as new. */
const MAX_EVENTS = { betweenFlows: 500, inFlow: 2000 };
/** An activity enforces its own timeout. Temporal's timeout is only a backstop for one that cannot. */
const TIMEOUT_MARGIN_MS = 20_000;

/** Manages one object: starts the calls that the state requires, and applies replies and signals to the state. */
export async function flowEntity(input: EntityInput<unknown, FlowState>): Promise<EntityEnd> {
  const { kind, namespace, name, uid } = input.entity;
  const state =
    input.carried?.state ?? initialFlowState(`${uid}/${workflowInfo().firstExecutionRunId.slice(-8)}`);
  const scopes = new Map<CallSlot, CancellationScope>();
  const inbox: (() => void)[] = [];
  const setAlarm = createAlarm(() => inbox.push(() => undefined));
  registerHandlers(state, (change) => inbox.push(change));

  function start(slot: CallSlot, request: FlowRequest): void {
    const scope = new CancellationScope();
    scopes.set(slot, scope);
    const call = buildFlowCall(state, { kind, namespace, name, uid }, request);
    void scope
      .run(() => runActivity(call))
      .then((reply) =>
        inbox.push(() => {
          scopes.delete(slot);
          applyFlowReply(state, slot, reply, Date.now());
        }),
      );
  }

  // A Temporal cancellation request puts the flow on hold. The workflow itself keeps running (F6.5).
  return CancellationScope.nonCancellable(async () => {
    for (;;) {
      for (const change of inbox.splice(0)) change();
      if (state.ending === 'over') return { kind: 'retired' };
      const isLong = isHistoryLong(state);
      if (isLong && scopes.size === 0)
        return continueAsNew<typeof flowEntity>({ ...input, carried: { sequence: 0, state } });
      const { due, nextAt } = isLong ? { due: [], nextAt: Infinity } : takeDueCalls(state, Date.now());
      for (const [slot, scope] of scopes)
        if (state.calls[slot]?.isCut === true && !scope.consideredCancelled) scope.cancel();
      for (const { slot, request } of due) start(slot, request);
      // Skip a distant timer, because the next reply would replace it anyway.
      setAlarm(scopes.size > 0 && nextAt - Date.now() > 60_000 ? Infinity : nextAt);
      await condition(() => inbox.length > 0);
    }
  });
}

/** Manages a single timer, which is replaced only when its time changes. */
function createAlarm(onFire: () => void): (at: number) => void {
  let set: { at: number; scope: CancellationScope } | undefined;
  return (at) => {
    if (set?.at === at) return;
    set?.scope.cancel();
    set = at === Infinity ? undefined : { at, scope: new CancellationScope() };
    const own = set;
    own?.scope
      .run(() => sleep(at - Date.now()))
      .then(
        () => {
          if (set === own) set = undefined;
          onFire();
        },
        () => undefined,
      );
  };
}

function isHistoryLong({ run }: FlowState): boolean {
  const { historyLength, continueAsNewSuggested } = workflowInfo();
  return (
    continueAsNewSuggested ||
    historyLength > (run === undefined ? MAX_EVENTS.betweenFlows : MAX_EVENTS.inFlow)
  );
}

function registerHandlers(state: FlowState, post: (change: () => void) => void): void {
  const on = (signal: string, change: (argument: unknown) => void): void =>
    setHandler(defineSignal<[unknown]>(signal), (argument) => {
      post(() => change(argument));
    });
  const cancel = (): void => applyRescue(state, { verb: 'cancel', by: 'a client of Temporal' }, Date.now());
  const text = (value: unknown): string | undefined =>
    typeof value === 'string' ? value.slice(0, 253) : undefined;
  on(ENTITY_SIGNALS.desired, () => recordChange(state, 'object'));
  on(ENTITY_SIGNALS.retire, () => recordChange(state, 'object'));
  on(ENTITY_SIGNALS.look, () => recordChange(state, 'watch'));
  on(FLOW_SIGNALS.cancel, cancel);
  on(FLOW_SIGNALS.repair, () => {
    state.needsRepair = true;
  });
  on(FLOW_SIGNALS.rescue, (hint) => {
    if (isObject(hint))
      queueRescueHint(state, {
        name: text(hint.name),
        uid: text(hint.uid),
        verb: text(hint.verb),
        targetStatus: text(hint.targetStatus),
      });
  });
  CancellationScope.current().cancelRequested.catch(() => post(cancel));
  setHandler(defineQuery(STATE_QUERY), () => buildFlowReport(state));
}

/**
 * Runs one attempt of an activity. The workflow retries it itself, so that it can report the cause and enforce the
 * deadline.
 */
async function runActivity(call: FlowCall): Promise<FlowReply> {
  const { request, object } = call;
  const isTask = request.op === 'run' || request.op === 'until';
  const summaryText =
    request.op === 'mirror' ? request.view.status : 'place' in request ? request.place.item : undefined;
  try {
    return await scheduleActivity<FlowReply>(
      isTask ? `${object.kind}: ${request.place.task}` : `${object.kind}.${request.op}`,
      [call],
      {
        taskQueue: queueOf(request),
        startToCloseTimeout:
          ('timeoutMs' in request ? request.timeoutMs : READ_TIMEOUT_MS) + TIMEOUT_MARGIN_MS,
        heartbeatTimeout: '8s',
        retry: { maximumAttempts: 1 },
        cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
        summary: summaryText && truncateSummary(summaryText),
      },
    );
  } catch (error) {
    if (error instanceof TemporalFailure) return { kind: 'lost' };
    throw error;
  }
}

function queueOf({ op }: FlowRequest): string {
  const { taskQueue } = workflowInfo();
  switch (op) {
    case 'mirror':
    case 'acquire':
    case 'confirm':
    case 'answer':
    case 'release':
      return bridgeQueue(taskQueue);
    case 'until':
    case 'observe':
      return waitsQueue(taskQueue);
    default:
      return taskQueue;
  }
}
