/** Applies the requests that a run forwards to one of its stages (O2). */
import { CancellationScope } from '@temporalio/workflow';
import { buildIntervention, parsePosition, stateChanged } from '../../api/plan/steering/request.js';
import type { SteerRequest, SteerResult } from '../../api/plan/steering/request.js';
import { findSteerTarget } from '../../api/plan/steering/targets.js';
import type { StageStatus } from '../../api/plan/types.js';
import type { StartGate } from '../core/concurrency.js';
import type { Cause } from '../core/outcome.js';
import type { AuditTrail } from './audit-trail.js';
import type { StageRunInput } from './contract.js';
import { describeUserSkip } from './pause.js';
import type { Pauses } from './pause.js';
import { isPauseOrResume, listenForRequests } from './steer-requests.js';

/** How users' requests affect the actions of a stage. Positions have the form `stage/workflow/action`. */
export interface ActionSteering {
  /** Closed while a user has paused the run. */
  gate: StartGate;
  /** The cause for skipping an action, if a user has asked for that. */
  findSkip: (position: string) => Cause | undefined;
  /** Returns the scope for a Wait action: a child of `parent` that a skip cancels. */
  openWaitScope: (position: string, parent: CancellationScope) => CancellationScope;
}

export interface StageSteeringSetup {
  input: StageRunInput;
  status: StageStatus;
  /** Cancelling this scope ends a pause. */
  scope: CancellationScope;
  pauses: Pauses;
  trail: AuditTrail;
}

export function createActionSteering({
  input,
  status,
  scope,
  pauses,
  trail,
}: StageSteeringSetup): ActionSteering {
  const { run, stage, steering = {} } = input;
  const skips = new Map(Object.entries(steering.skips ?? {}));
  const waits = new Map<string, CancellationScope>();

  function apply(request: SteerRequest): SteerResult {
    const target = findSteerTarget(status, request, steering);
    if ('reason' in target) return target;
    if (target.kind === 'failure') return pauses.decide(target.workflow, request);
    const { position, action } = target;
    const wait = waits.get(position);
    if (target.kind === 'wait' && wait === undefined)
      return stateChanged(`action "${action.name}" cannot be interrupted; wait for its timeout`);
    skips.set(position, describeUserSkip(request));
    if (target.kind === 'wait') wait?.cancel();
    const when = target.kind === 'wait' ? 'now' : 'in its turn';
    return { result: 'Applied', message: `action "${action.name}" is skipped ${when}` };
  }

  const listener = listenForRequests({
    run,
    stage: stage.index,
    handled: steering.handled,
    scope,
    handle: (request, isOutdated) => {
      // The run has refused these, so they did not come from it.
      const isRefused = request.refusal !== undefined || isOutdated;
      if (isRefused) return;
      if (isPauseOrResume(request)) listener.setPaused(request.verb === 'pause');
      else if (parsePosition(request.at)?.stage === stage.index)
        trail.record(buildIntervention(request, apply(request)));
    },
  });

  return {
    gate: listener.gate,
    findSkip: (position) => {
      const message = skips.get(position);
      return message === undefined ? undefined : { reason: 'SkippedByUser', message };
    },
    openWaitScope: (position, parent) => {
      if (steering.skipsWaits !== true) return parent;
      const own = new CancellationScope({ parent, cancellable: true });
      waits.set(position, own);
      return own;
    },
  };
}
