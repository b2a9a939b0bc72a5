import { CancellationScope, defineUpdate, setHandler } from '@temporalio/workflow';
import { isObject } from '../../../api/core/json.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { RUN_STAGES } from '../../../api/terraform/run-stages.js';
import { bridgeActivities } from '../../core/bridge-activities.js';
import { REQUEST_UPDATE } from '../contract.js';
import type { RequestNotice, RequestOutcome } from '../contract.js';
import type { ConfirmedRequest, RequestContext, TfRunBridgeActivities } from '../contract/bridge.js';
import { cancelRun } from './cancel.js';
import type { TfRunContext } from './context.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { overridableTasks, overrideTask } from './tasks.js';

const requestUpdate = defineUpdate<RequestOutcome, [RequestNotice]>(REQUEST_UPDATE);
const MAX_ID = 253;

/**
 * Handles manual requests for the run. The update carries only an ID. The bridge reads the request and checks that the
 * user is authorized (T1.8). The same ID always gets the same outcome.
 */
export function listenForRequests(run: TfRunContext): void {
  const outcomes = new Map<string, Promise<RequestOutcome>>();
  setHandler(
    requestUpdate,
    ({ id }) => {
      let outcome = outcomes.get(id);
      if (outcome === undefined) {
        outcome = CancellationScope.nonCancellable(() => handleRequest(run, id));
        outcomes.set(id, outcome);
      }
      return outcome;
    },
    {
      validator: (notice: unknown) => {
        const id = isObject(notice) ? notice.id : undefined;
        if (typeof id !== 'string' || id === '' || id.length > MAX_ID)
          throw new Error('a request must have the ID of its record');
      },
    },
  );
}

async function handleRequest(run: TfRunContext, id: string): Promise<RequestOutcome> {
  const { input } = run;
  const { tfConfirmRequest } = bridgeActivities<TfRunBridgeActivities>(input, 'confirm a request');
  const confirmed = await tfConfirmRequest({ object: input.object, id, context: buildRequestContext(run) });
  const outcome = applyRequest(run, confirmed);
  // The bridge has already reported the requests that it rejected.
  if (confirmed.kind === 'refused') return outcome;
  run.status.note({
    key: `request-${id}`,
    type: outcome.kind === 'done' ? 'Normal' : FAILURE_EVENT,
    reason: outcome.kind === 'done' ? 'RequestDone' : outcome.reason,
    message: outcome.message,
  });
  return outcome;
}

function buildRequestContext(run: TfRunContext): RequestContext {
  const { operation, plan, pendingApproval } = run.state;
  const overridable = overridableTasks(run);
  return {
    ...run.status.place(),
    ...(plan !== undefined && { planDigest: plan.digest, inDoubtCreated: plan.inDoubtCreated }),
    ...(operation !== undefined && {
      operation: {
        id: operation.id,
        ...(operation.interruptedAt !== undefined && { interruptedAt: operation.interruptedAt }),
      },
    }),
    ...(overridable.length > 0 && { overridable }),
    // The stage still shows that the run is waiting, but a decision may have just been made.
    ...(pendingApproval?.decision !== undefined && { phase: 'running' }),
  };
}

const done = (message: string): RequestOutcome => ({ kind: 'done', message });
const refuse = (reason: string, message: string): RequestOutcome => ({ kind: 'refused', reason, message });

/** Applies a confirmed request to the run's current state, which may have changed during the call to the bridge. */
function applyRequest(run: TfRunContext, confirmed: ConfirmedRequest): RequestOutcome {
  switch (confirmed.kind) {
    case 'refused':
      return refuse(confirmed.reason, confirmed.message);
    case 'answer':
      return handleAnswer(run, confirmed);
    case 'override': {
      const { task, user } = confirmed;
      return overrideTask(run, confirmed)
        ? done(`${user} overrode the result of task "${task}"`)
        : refuse('NotOverridable', `task "${task}" currently has no result that can be overridden`);
    }
    case 'trigger':
      return toggleTrigger(run, confirmed);
    case 'cancel':
      return handleCancel(run, confirmed);
    case 'kill':
      if (run.state.operation !== undefined) run.state.operation.interruptedAt ??= new Date().toISOString();
      return done(`${confirmed.user} requested that the engine be killed: ${confirmed.reason}`);
    case 'release':
      return done(`${confirmed.user} released the run: ${confirmed.reason}`);
    case 'resolve':
      return refuse('NotAWorkspace', 'resolve applies to a workspace, not to a run');
  }
}

function handleAnswer(
  run: TfRunContext,
  request: Extract<ConfirmedRequest, { kind: 'answer' }>,
): RequestOutcome {
  const { pendingApproval } = run.state;
  const { user, at, comment, permitted } = request;
  if (pendingApproval === undefined || pendingApproval.decision !== undefined || run.isCancelled())
    return refuse('NotApplyPending', 'the run is no longer waiting for approval');
  const answers = run.status.get('answers') ?? [];
  run.status.set('answers', [
    ...answers,
    { user, at, answer: request.answer, ...(comment !== undefined && { comment }) },
  ]);
  if (request.answer === 'reject') {
    const why = comment === undefined ? '' : `: ${comment}`;
    pendingApproval.decision = {
      phase: 'cancelled',
      reason: 'Rejected',
      message: `rejected by ${user}${why}`,
    };
    return done(`${user} rejected the plan`);
  }
  if (permitted) pendingApproval.decision = 'approved';
  return done(permitted ? `${user} approved the plan` : `${user} approved; more approvals are required`);
}

/** Takes effect only until the state is saved (T12.3). */
function toggleTrigger(
  run: TfRunContext,
  { name, isOn, user, at }: Extract<ConfirmedRequest, { kind: 'trigger' }>,
): RequestOutcome {
  const { stage, phase } = run.status.place();
  const triggers = run.status.get('triggers') ?? [];
  if (!triggers.some((trigger) => trigger.name === name))
    return refuse('UnknownTrigger', `the run has no trigger "${name}"`);
  if (isTerminalRunPhase(phase) || RUN_STAGES.indexOf(stage) > RUN_STAGES.indexOf('saving_state'))
    return refuse('TooLate', 'the triggers have already fired');
  run.status.set(
    'triggers',
    triggers.map((trigger) => {
      if (trigger.name !== name) return trigger;
      const { temporarilyDisabled: _, disabledBy: __, disabledAt: ___, ...rest } = trigger;
      return isOn ? rest : { ...rest, temporarilyDisabled: true, disabledBy: user, disabledAt: at };
    }),
  );
  return done(`${user} switched trigger "${name}" ${isOn ? 'on' : 'off'} for this run`);
}

function handleCancel(
  run: TfRunContext,
  { user, interrupt }: Extract<ConfirmedRequest, { kind: 'cancel' }>,
): RequestOutcome {
  const { operation } = run.state;
  if (interrupt && operation?.kind === 'apply') {
    // The interrupt order is already stored, and the engine will exit by itself.
    operation.interruptedAt ??= new Date().toISOString();
    return done(`${user} interrupted the engine; it will save its state and exit`);
  }
  return cancelRun(run, { requestedBy: user, via: 'Annotation', time: new Date().toISOString() });
}
