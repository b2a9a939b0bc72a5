/** Applies the requests that a run forwards to one of its stages (O2). */
import { CancellationScope, condition } from '@temporalio/workflow';
import { buildIntervention, parsePosition, stateChanged } from '../../../api/plan/steering/request.js';
import type { SteerRequest, SteerResult } from '../../../api/plan/steering/request.js';
import { findSteerTarget } from '../../../api/plan/steering/targets.js';
import type { StageStatus } from '../../../api/plan/types.js';
import type { StartGate } from '../../core/concurrency.js';
import type { Cause } from '../../core/outcome.js';
import { isPatched } from '../../core/patches.js';
import type { AuditTrail } from '../audit-trail.js';
import type { StageRunInput } from '../contract.js';
import type { RunningWork } from '../action/give-up.js';
import { describeUserSkip, repeatsInterrupted, skipsFailedApprovals } from './failure-decision.js';
import type { Pauses } from './pause.js';
import { isPauseOrResume, listenForRequests } from '../steer-requests.js';

/** How users' requests affect the actions of a stage. Positions have the form `stage/workflow/action`. */
export interface ActionSteering {
  /** Closed while a user has paused the run. */
  gate: StartGate;
  /** The cause for skipping an action, if a user has asked for that. */
  findSkip: (position: string) => Cause | undefined;
  /** Whether a user has given up the action while it was running. */
  isGivenUp: (position: string) => boolean;
  /**
   * Returns the scope for an action, which is a child of `parent` if a skip may have to cancel it.
   *
   * @param isWait whether it can be skipped without force
   */
  openScope: (position: string, parent: CancellationScope, isWait: boolean) => CancellationScope;
  /** Registers work for a forced skip of its actions. */
  track: (work: RunningWork) => void;
  /** From now on, gives up all work whose target does not answer. */
  giveUpOnOutages: () => void;
}

export interface StageSteeringSetup {
  input: StageRunInput;
  status: StageStatus;
  /** Cancelling this scope ends a pause. */
  scope: CancellationScope;
  pauses: Pauses;
  trail: AuditTrail;
  onResume: () => void;
}

export function createActionSteering({
  input,
  status,
  scope,
  pauses,
  trail,
  onResume,
}: StageSteeringSetup): ActionSteering {
  const { run, stage, steering = {} } = input;
  const skips = new Map(Object.entries(steering.skips ?? {}));
  const waits = new Map<string, CancellationScope>();
  const started = new Map<string, RunningWork>();
  const givenUp = new Set<string>();

  /** The actions of a batch share their scope, so it is cancelled only once a user has named all of them. */
  function giveUp(position: string, name: string, request: SteerRequest): SteerResult {
    const work = started.get(position);
    if (work === undefined)
      return stateChanged(
        `an older release started the stage of action "${name}", so it cannot be given up; cancel the run`,
      );
    skips.set(position, describeUserSkip(request));
    givenUp.add(position);
    const others = work.listRunning().filter((action) => !givenUp.has(action.position));
    if (others.length === 0) work.giveUp();
    const when =
      others.length === 0
        ? 'now'
        : `once the per-cluster actions that run with it are skipped too: ${others.map((other) => other.name).join(', ')}`;
    return { result: 'Applied', message: `action "${name}" is given up ${when}` };
  }

  function apply(request: SteerRequest): SteerResult {
    const force = request.force === true && (request.verb !== 'skip' || isPatched('forced-skip'));
    const rules = { skipsFailedApprovals: skipsFailedApprovals(input), repeatsInterrupted };
    const target = findSteerTarget(status, { ...request, force }, rules);
    if ('reason' in target) return target;
    if (target.kind === 'failure') return pauses.decide(target.workflow, request);
    const { position, action } = target;
    const wait = waits.get(position);
    if (target.kind === 'running' || (target.kind === 'wait' && wait === undefined && force))
      return giveUp(position, action.name, request);
    if (target.kind === 'wait' && wait === undefined)
      return stateChanged(
        `action "${action.name}" cannot be interrupted; wait for its timeout, or skip it with --force`,
      );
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
      if (request.verb === 'resume') onResume();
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
    isGivenUp: (position) => givenUp.has(position),
    giveUpOnOutages: () => {
      for (const work of new Set(started.values()))
        void CancellationScope.nonCancellable(() => condition(work.isCutOff).then(work.giveUp));
    },
    track: (work) => {
      if (steering.givesUp === true)
        for (const { position } of work.listRunning()) started.set(position, work);
    },
    openScope: (position, parent, isWait) => {
      const outer = steering.givesUp === true ? new CancellationScope({ parent, cancellable: true }) : parent;
      if (!isWait || steering.skipsWaits !== true) return outer;
      // A cancel reaches a Wait after the other actions, as it does on a worker that ignores `givesUp`.
      const own = new CancellationScope({ parent: outer, cancellable: true });
      waits.set(position, own);
      return own;
    },
  };
}
