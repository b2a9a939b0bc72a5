/** Runs application scenarios, and injects each fault preferably at steps that it has not hit yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../api/core/errors.js';
import { parseEpochAnnotation } from '../../../api/core/epoch-annotation.js';
import { findRamenCondition, isDrpcIdle } from '../../../api/placement/control.js';
import { recordedPlanOf } from '../../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { PLACEMENT_PROGRESS_QUERY, type PlacementProgress } from '../../../workflows/placement/contract.js';
import { PLACEMENT_STEPS } from '../../../workflows/placement/moves/steps.js';
import { TestApplication } from '../../placement/support/application.js';
import type { PlacementTestEnv } from '../../placement/support/environment.js';
import { runEvacuations } from './evacuations.js';
import { createRandom } from '../random.js';
import { PLACEMENT_FAULT_NAMES, PLACEMENT_FAULTS, type PlacementFaultName } from './faults.js';
import { runPlacementScenario, type PlacementScenario } from './scenario.js';
import { buildRenewal, moveOf } from '../../../api/placement/move.js';
import { DRPC } from '../../../api/placement/names.js';

/** The step that an application was at when a fault was injected. */
interface StepPosition {
  step: string;
  /** The step had finished its write and was waiting for the result. */
  isWaiting: boolean;
}

export interface PlacementFaultOutcome {
  /** A fault counts once for each step at which it hit an application. */
  injected: (StepPosition & { fault: PlacementFaultName })[];
  /** The moves that finished correctly. */
  moves: string[];
  violations: string[];
}

export interface PlacementFaultSession {
  seed: number;
  faults: number;
  journeys: number;
  /** Whether the applications move together, instead of each on its own way. */
  evacuate: boolean;
  /** The percentage of applications that use VolSync. */
  volsync: number;
  /** No faults are injected after this many seconds. */
  seconds: number;
  log: (line: string) => void;
  /** Stops fault injection. */
  signal: AbortSignal;
}

/** How long a fault lasts, and the longest that it waits for steps that it has not hit yet. */
const FAULT_MS = 1500;
const TARGET_WAIT_MS = 3000;
const POLL_MS = 300;
const RENEW_MS = 5000;
/** An application whose workflow does not answer the progress query within this time is not counted. */
const QUERY_MS = 1000;

/** Injects faults until there are enough or an invariant is violated, then lets every application finish. */
export async function runPlacementSession(
  env: PlacementTestEnv,
  session: PlacementFaultSession,
): Promise<PlacementFaultOutcome> {
  const outcome: PlacementFaultOutcome = { injected: [], moves: [], violations: [] };
  const stop = new AbortController();
  const { signal } = stop;
  session.signal.addEventListener('abort', () => stop.abort());
  setTimeout(() => stop.abort(), session.signal.aborted ? 0 : session.seconds * 1000).unref();
  const scenarioFor = (index: number): PlacementScenario => ({
    env,
    volsync: session.volsync,
    random: createRandom(session.seed * 1000 + index),
    signal,
    done: (move) => void outcome.moves.push(move),
  });
  const reportFor = (subject: string) => (error: unknown) => {
    outcome.violations.push(`${subject}: ${errorMessage(error)}`);
    session.log(`VIOLATION ${outcome.violations.at(-1)}`);
    stop.abort();
  };
  const runJourney = async (_: unknown, index: number): Promise<void> => {
    const scenario = scenarioFor(index);
    await sleep(index * 2000);
    while (!signal.aborted) {
      const app = new TestApplication(env, 'faults');
      await runPlacementScenario(app, scenario).catch(reportFor(app.namespace));
    }
  };
  const scenarios = session.evacuate
    ? [runEvacuations(session.journeys, scenarioFor(0)).catch(reportFor('evacuation'))]
    : Array.from({ length: session.journeys }, runJourney);
  const renewals = setInterval(() => renewHeldRequests(env), RENEW_MS);
  try {
    await injectFaults(env, { ...session, signal }, outcome);
  } finally {
    stop.abort();
    await Promise.all(scenarios);
    clearInterval(renewals);
  }
  return outcome;
}

const listNewestPlacements = ({ versions }: PlacementTestEnv['history']) =>
  new Map(
    versions
      .filter(({ resource }) => resource === 'drplacementcontrols')
      .map(({ namespace, object }) => [namespace, object as DRPlacementControl | undefined]),
  );

/** A failover whose target was unavailable needs a new request (P9.5). The next round repeats a patch that a fault hits. */
function renewHeldRequests({ hub, history }: PlacementTestEnv): void {
  for (const [namespace, control] of listNewestPlacements(history)) {
    const annotations = control?.spec && buildRenewal(control, moveOf(control.spec), Date.now());
    if (annotations !== undefined)
      hub
        .patch({ ...DRPC, namespace, name: 'app' }, { metadata: { annotations } }, { kind: 'merge' })
        .catch(() => undefined);
  }
}

async function injectFaults(
  env: PlacementTestEnv,
  { seed, faults, evacuate, log, signal }: PlacementFaultSession,
  { injected }: PlacementFaultOutcome,
): Promise<void> {
  const random = createRandom(seed);
  for (let round = 0; ; round += 1)
    for (const fault of random.shuffle(PLACEMENT_FAULT_NAMES)) {
      const isNew = ({ step, isWaiting }: StepPosition): boolean =>
        !injected.some((one) => one.fault === fault && one.step === step && one.isWaiting === isWaiting);
      const positions = await waitForTargets(env, { isNew, minChanges: evacuate ? 1 : 2 }, signal);
      if (signal.aborted || injected.length >= faults) return;
      await PLACEMENT_FAULTS[fault](env, (round + seed) % 2 === 0 ? env.east : env.west);
      injected.push(...positions.map((position) => ({ ...position, fault })));
      log(`${injected.length}/${faults} ${fault} at ${positions.map(({ step }) => step).join(' ')}`);
      await sleep(FAULT_MS);
      // On a busy machine, an API server may exceed its startup timeout, so retry once.
      await env.reset().catch(() => env.reset());
    }
}

/** Waits until applications have made progress, and then briefly for positions that the fault has not hit yet. */
async function waitForTargets(
  env: PlacementTestEnv,
  { isNew, minChanges }: { isNew: (position: StepPosition) => boolean; minChanges: number },
  signal: AbortSignal,
): Promise<StepPosition[]> {
  let positions = await currentPositions(env);
  const before = JSON.stringify(positions);
  const pollAgain = (): Promise<StepPosition[]> => sleep(POLL_MS).then(() => currentPositions(env));
  // Back-to-back faults would keep hitting the same steps.
  while (
    !signal.aborted &&
    positions.filter((position) => !before.includes(JSON.stringify(position))).length < minChanges
  )
    positions = await pollAgain();
  const end = Date.now() + TARGET_WAIT_MS;
  while (positions.filter(isNew).length < (end - Date.now()) / 300) positions = await pollAgain();
  return positions;
}

/**
 * Returns the steps that applications are at now. Queries the workflows, because status reports short steps only after
 * they finish.
 */
async function currentPositions({ history, temporal }: PlacementTestEnv): Promise<StepPosition[]> {
  const newest = listNewestPlacements(history);
  const positionOf = async (control: DRPlacementControl | undefined): Promise<StepPosition[]> => {
    if (control?.metadata.deletionTimestamp !== undefined)
      return [
        {
          step: 'delete',
          isWaiting:
            findRamenCondition(control, 'Progressing')?.message?.includes(' is waiting until ') === true,
        },
      ];
    if (control === undefined || isDrpcIdle(control)) return [];
    const workflow = temporal.workflow.getHandle(parseEpochAnnotation(control.metadata)?.workflowId ?? '');
    const progress = await temporal
      .withDeadline(Date.now() + QUERY_MS, () =>
        workflow.query<PlacementProgress | undefined>(PLACEMENT_PROGRESS_QUERY),
      )
      .catch(() => undefined);
    // The workflow may have finished a plan whose result is still being recorded.
    const recorded = recordedPlanOf(control);
    const ending = progress?.past.find(({ plan }) => recorded?.done === undefined && plan === recorded?.plan);
    const step = (progress?.plan ?? ending)?.steps.at(-1)?.step;
    return step === undefined
      ? []
      : [{ step, isWaiting: !['gate', 'write'].includes(progress?.plan?.part ?? '') }];
  };
  const positions = (await Promise.all([...newest.values()].map(positionOf))).flat();
  return [...new Map(positions.map((position) => [position.step, position])).values()].sort((a, b) =>
    a.step.localeCompare(b.step),
  );
}

/** The rows of the fault table. */
export const FAULT_TARGET_STEPS: readonly string[] = [...Object.keys(PLACEMENT_STEPS), 'delete'];
