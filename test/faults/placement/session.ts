/** Applications travel, and faults strike them at the steps that each fault has not met yet. */
import { setTimeout as sleep } from 'node:timers/promises';
import { conditionOf } from '../../../api/placement/control.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { STEPS } from '../../../workflows/placement/steps.js';
import { Application } from '../../placement/support/application.js';
import type { Stand } from '../../placement/support/stand.js';
import { createRandom } from '../random.js';
import { FAULT_NAMES, FAULTS, type FaultName } from './faults.js';
import { travel } from './journey.js';

/** Where status said that an application was when a fault struck. */
interface Place {
  step: string;
  /** The step had written, and waited for its proof. */
  isWaiting: boolean;
}

export interface PlacementOutcome {
  /** A fault counts once for each step at which it caught an application. */
  struck: (Place & { fault: FaultName })[];
  /** Moves that ended as they must. */
  moves: string[];
  violations: string[];
}

export interface PlacementSession {
  seed: number;
  faults: number;
  journeys: number;
  /** No fault strikes later than that. */
  seconds: number;
  log: (line: string) => void;
  /** No fault strikes after it has aborted. */
  signal: AbortSignal;
}

/** How long a fault lasts, and how long it waits at most for steps that it has not met. */
const FAULT_MS = 1500;
const AIM_MS = 3000;

/** Strikes until enough faults are counted or one promise is broken, and lets every application come to its end. */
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
      const app = new Application(stand, 'struck');
      await travel(app, { random, signal, done: (move) => void outcome.moves.push(move) }).catch(
        (error: unknown) => {
          outcome.violations.push(`${app.namespace}: ${(error as Error).message}`);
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
      const before = JSON.stringify(placesOf(stand));
      const hasMoved = (): boolean =>
        placesOf(stand).filter((place) => !before.includes(JSON.stringify(place))).length > 1;
      // Faults without a break would only ever meet the same steps.
      while (!signal.aborted && !hasMoved()) await sleep(100);
      const end = Date.now() + AIM_MS;
      while (Date.now() < end && placesOf(stand).filter(isNew).length < (end - Date.now()) / 300)
        await sleep(50);
      if (signal.aborted || struck.length >= faults) return;
      const places = placesOf(stand);
      await FAULTS[fault](stand, (round + seed) % 2 === 0 ? stand.east : stand.west);
      struck.push(...places.map((place) => ({ ...place, fault })));
      log(`${struck.length}/${faults} ${fault} at ${places.map(({ step }) => step).join(' ')}`);
      await sleep(FAULT_MS);
      // On a busy machine an API server may miss the time that one start allows.
      await stand.reset().catch(() => stand.reset());
    }
}

/** The steps at which some application is now. */
function placesOf({ history }: Stand): Place[] {
  const newest = new Map(
    history.versions
      .filter(({ resource }) => resource === 'drplacementcontrols')
      .map(({ namespace, object }) => [namespace, object as DRPlacementControl | undefined]),
  );
  const places = new Map<string, Place>();
  for (const control of newest.values()) {
    const { message = '' } = conditionOf(control, 'Progressing') ?? {};
    const step =
      control?.metadata.deletionTimestamp === undefined ? (/^\w+/.exec(message)?.[0] ?? '') : 'delete';
    if (STRUCK_STEPS.includes(step)) places.set(step, { step, isWaiting: message.includes(': waits') });
  }
  return [...places.values()].sort((a, b) => a.step.localeCompare(b.step));
}

/** The rows of the table. */
export const STRUCK_STEPS: readonly string[] = [...Object.keys(STEPS), 'delete'];
