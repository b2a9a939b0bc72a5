/** Runs application scenarios, and injects each fault preferably at steps that it has not hit yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../api/core/errors.js';
import { annotatedEpoch } from '../../../api/core/epoch-annotation.js';
import { conditionOf, isAtRest } from '../../../api/placement/control.js';
import { planOf } from '../../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { PLACEMENT_PROGRESS_QUERY, type PlacementProgress } from '../../../workflows/placement/contract.js';
import { STEPS } from '../../../workflows/placement/steps.js';
import { Application } from '../../placement/support/application.js';
import type { Stand } from '../../placement/support/stand.js';
import { createRandom } from '../random.js';
import { FAULT_NAMES, FAULTS, type FaultName } from './faults.js';
import { travel } from './journey.js';

/** The step that an application was at when a fault was injected. */
interface Place {
  step: string;
  /** The step had finished its write and was waiting for the result. */
  isWaiting: boolean;
}

export interface PlacementOutcome {
  /** A fault counts once for each step at which it hit an application. */
  struck: (Place & { fault: FaultName })[];
  /** The moves that finished correctly. */
  moves: string[];
  violations: string[];
}

export interface PlacementSession {
  seed: number;
  faults: number;
  journeys: number;
  /** No faults are injected after this many seconds. */
  seconds: number;
  log: (line: string) => void;
  /** Stops fault injection. */
  signal: AbortSignal;
}

/** How long a fault lasts, and the longest that it waits for steps that it has not hit yet. */
const FAULT_MS = 1500;
const AIM_MS = 3000;
const LOOK_MS = 300;
/** An application whose workflow does not answer the progress query within this time is not counted. */
const QUERY_MS = 1000;

/** Injects faults until there are enough or an invariant is violated, then lets every application finish. */
export async function runPlacementSession(
  stand: Stand,
  session: PlacementSession,
): Promise<PlacementOutcome> {
  const outcome: PlacementOutcome = { struck: [], moves: [], violations: [] };
  const over = new AbortController();
  const { signal } = over;
  session.signal.addEventListener('abort', () => over.abort());
  setTimeout(() => over.abort(), session.signal.aborted ? 0 : session.seconds * 1000).unref();
  const journeys = Array.from({ length: session.journeys }, async (_, index) => {
    const random = createRandom(session.seed * 1000 + index);
    await sleep(index * 2000);
    while (!signal.aborted) {
      const app = new Application(stand, 'faults');
      await travel(app, { random, signal, done: (move) => void outcome.moves.push(move) }).catch(
        (error: unknown) => {
          outcome.violations.push(`${app.namespace}: ${errorMessage(error)}`);
          session.log(`VIOLATION ${outcome.violations.at(-1)}`);
          over.abort();
        },
      );
    }
  });
  try {
    await strike(stand, { ...session, signal }, outcome);
  } finally {
    over.abort();
    await Promise.all(journeys);
  }
  return outcome;
}

async function strike(
  stand: Stand,
  { seed, faults, log, signal }: PlacementSession,
  { struck }: PlacementOutcome,
): Promise<void> {
  const random = createRandom(seed);
  for (let round = 0; ; round += 1)
    for (const fault of random.shuffle(FAULT_NAMES)) {
      const isNew = ({ step, isWaiting }: Place): boolean =>
        !struck.some((one) => one.fault === fault && one.step === step && one.isWaiting === isWaiting);
      const places = await aim(stand, isNew, signal);
      if (signal.aborted || struck.length >= faults) return;
      await FAULTS[fault](stand, (round + seed) % 2 === 0 ? stand.east : stand.west);
      struck.push(...places.map((place) => ({ ...place, fault })));
      log(`${struck.length}/${faults} ${fault} at ${places.map(({ step }) => step).join(' ')}`);
      await sleep(FAULT_MS);
      // On a busy machine, an API server may exceed its startup timeout, so retry once.
      await stand.reset().catch(() => stand.reset());
    }
}

/** Waits until applications have made progress, and then briefly for positions that the fault has not hit yet. */
async function aim(stand: Stand, isNew: (place: Place) => boolean, signal: AbortSignal): Promise<Place[]> {
  let places = await placesOf(stand);
  const before = JSON.stringify(places);
  const lookAgain = (): Promise<Place[]> => sleep(LOOK_MS).then(() => placesOf(stand));
  // Back-to-back faults would keep hitting the same steps.
  while (!signal.aborted && places.filter((place) => !before.includes(JSON.stringify(place))).length < 2)
    places = await lookAgain();
  const end = Date.now() + AIM_MS;
  while (places.filter(isNew).length < (end - Date.now()) / 300) places = await lookAgain();
  return places;
}

/**
 * Returns the steps that applications are at now. Queries the workflows, because status reports short steps only after
 * they finish.
 */
async function placesOf({ history, temporal }: Stand): Promise<Place[]> {
  const newest = new Map(
    history.versions
      .filter(({ resource }) => resource === 'drplacementcontrols')
      .map(({ namespace, object }) => [namespace, object as DRPlacementControl | undefined]),
  );
  const placeOf = async (control: DRPlacementControl | undefined): Promise<Place[]> => {
    if (control?.metadata.deletionTimestamp !== undefined)
      return [
        {
          step: 'delete',
          isWaiting: conditionOf(control, 'Progressing')?.message?.includes(': waiting') === true,
        },
      ];
    if (control === undefined || isAtRest(control)) return [];
    const workflow = temporal.workflow.getHandle(annotatedEpoch(control.metadata)?.workflowId ?? '');
    const progress = await temporal
      .withDeadline(Date.now() + QUERY_MS, () =>
        workflow.query<PlacementProgress | undefined>(PLACEMENT_PROGRESS_QUERY),
      )
      .catch(() => undefined);
    // The workflow may have finished a plan whose result is still being recorded.
    const recorded = planOf(control);
    const ending = progress?.past.find(({ plan }) => recorded?.done === undefined && plan === recorded?.plan);
    const step = (progress?.plan ?? ending)?.steps.at(-1)?.step;
    return step === undefined
      ? []
      : [{ step, isWaiting: !['gate', 'write'].includes(progress?.plan?.part ?? '') }];
  };
  const places = (await Promise.all([...newest.values()].map(placeOf))).flat();
  return [...new Map(places.map((place) => [place.step, place])).values()].sort((a, b) =>
    a.step.localeCompare(b.step),
  );
}

/** The rows of the fault table. */
export const STRUCK_STEPS: readonly string[] = [...Object.keys(STEPS), 'delete'];
