/**
 * Gives the workflows of placements their turns (P11.4). In a disaster all requests arrive at once. If they ran together,
 * they would slow the hub until calls time out, and no application would recover until nearly all had.
 */
import { vrgNamespaceOf } from '../../api/placement/control.js';
import { CROWD_SIZE } from '../../api/placement/crowd.js';
import { viewState } from '../../api/placement/managed-objects.js';
import { moveOf } from '../../api/placement/move.js';
import { vrgViewName } from '../../api/placement/names.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import type { PlacementTurn, PlacementTurnEnd } from '../../workflows/placement/contract.js';
import { getCachedObject, type WatchHandler } from '../core/controller.js';
import { keyOf } from '../core/object-ref.js';
import type { PlacementCaches } from './caches.js';
import {
  hasNewRequest,
  isEvacuating,
  isFailingOver,
  isHubCrowded,
  isOnlyRestoring,
  isUpkeep,
  rankOf,
} from './urgency.js';

/** Well below a worker's 40 slots, which DR plans need too. */
const MAX_TURNS = 12;
/** A turn whose view has been unanswered for this long waits for an agent, and costs the hub nothing. */
const UNANSWERED_MS = 1000;
/** What has waited this long gets every fifth turn. */
const PATIENCE = { ms: 120_000, every: 5 };
const TICK_MS = 250;
/**
 * Polls of this length only back up the signals. They are spread out, because otherwise their cost would grow with both the
 * number of moves and the time that these take.
 */
const SLOW_POLL = { fromMs: 30_000, apartMs: 1000 };

export interface TurnDeps {
  caches: Pick<PlacementCaches, 'controls' | 'views' | 'works'>;
  /** Resolves when the workflow waits again. Rejects if it is of an earlier release, has ended, or takes too long. */
  runTurn: (control: DRPlacementControl, turn: PlacementTurn) => Promise<PlacementTurnEnd>;
}

export interface PlacementTurns {
  /** Enqueues an object whose request is next in line. */
  requests: WatchHandler;
  /** Puts the wake-ups of these handlers in line. The result sends the refresh signal for those that need no turn. */
  order(handlers: readonly WatchHandler[]): WatchHandler;
  wake(key: string): void;
  /** Runs `deliver` if the latest spec may be sent to the workflow now. A spec that redirects a running plan always may. */
  admit<T>(control: DRPlacementControl, deliver: () => Promise<T>): Promise<T | undefined>;
}

interface Turn {
  /** Set until the request has been sent. */
  onDelivered?: (() => void) | undefined;
  unansweredSince?: number | undefined;
}

export function createPlacementTurns({ caches, runTurn }: TurnDeps): PlacementTurns {
  /** Since when each has waited, in order of arrival. */
  const waiting = new Map<string, number>();
  const running = new Map<string, Turn>();
  const polls = new Map<string, { timer: NodeJS.Timeout; ms: number }>();
  /** The generation of each object whose request has had its turn, until the workflow reports on it. */
  const admitted = new Map<string, number | undefined>();
  const send = { request: (_key: string): void => undefined, refresh: (_key: string): void => undefined };
  let turnsGiven = 0;
  let timer: NodeJS.Timeout | undefined;

  const needsAdmission = (control: DRPlacementControl): boolean =>
    hasNewRequest(control) && admitted.get(keyOf(control)) !== control.metadata.generation;

  function schedule(ms: number): void {
    clearTimeout(timer);
    timer = setTimeout(giveTurns, ms).unref();
  }

  function wake(key: string): void {
    if (waiting.has(key)) return;
    waiting.set(key, Date.now());
    if (waiting.size === 1 || running.size < MAX_TURNS) schedule(0);
  }

  function schedulePoll(key: string, ms: number): void {
    const poll = (): void => {
      polls.delete(key);
      wake(key);
    };
    // Those that wait for a lost cluster must not delay the report of a restore.
    const ahead = ms < SLOW_POLL.fromMs ? [] : [...polls.values()].filter((other) => other.ms <= ms);
    polls.set(key, { ms, timer: setTimeout(poll, Math.max(ms, ahead.length * SLOW_POLL.apartMs)).unref() });
  }

  function giveTurns(): void {
    // A bridge that has just started also begins with the most urgent.
    for (const control of caches.controls.list().filter(needsAdmission))
      if (!waiting.has(keyOf(control))) waiting.set(keyOf(control), Date.now());
    for (const key of admitted.keys()) if (!getCachedObject(caches.controls, key)) admitted.delete(key);
    const isCrowded = waiting.size + running.size >= CROWD_SIZE || isHubCrowded(caches);
    const unanswered = [...running].flatMap(([key, turn]) => findAwaitedAgent(caches, key, turn) ?? []);
    const isOverdue = ({ since }: { since: number }): boolean => Date.now() - since >= PATIENCE.ms;
    const line = listInOrder(caches, waiting).filter(
      ({ key, control }) => !running.has(key) && !needsBusyAgent(control, unanswered),
    );
    const holdsUpkeep = isEvacuating(caches);
    while (running.size - unanswered.length < MAX_TURNS) {
      const [first] = line;
      // A free turn does not mean a free CPU, because most failovers are waiting for their clusters.
      const isHeld = first === undefined || (holdsUpkeep && isUpkeep(first.control));
      const overdue = turnsGiven % PATIENCE.every === PATIENCE.every - 1 ? line.findLastIndex(isOverdue) : -1;
      if (isHeld && overdue < 0 && !(first && isOverdue(first) && running.size === 0)) break;
      turnsGiven += 1;
      for (const { control } of line.splice(Math.max(overdue, 0), 1)) begin(control, isCrowded);
    }
    if (waiting.size > 0) schedule(TICK_MS);
  }

  function begin(control: DRPlacementControl, isCrowded: boolean): void {
    const key = keyOf(control);
    const isRequest = needsAdmission(control);
    waiting.delete(key);
    // The poll reports the progress of a restore.
    if (polls.has(key) && isOnlyRestoring(caches, control)) return;
    clearTimeout(polls.get(key)?.timer);
    polls.delete(key);
    if (isRequest) admitted.set(key, control.metadata.generation);
    if (isCrowded) void takeTurn(control, isRequest);
    else send[isRequest ? 'request' : 'refresh'](key);
  }

  async function takeTurn(control: DRPlacementControl, isRequest: boolean): Promise<void> {
    const key = keyOf(control);
    const turn: Turn = {};
    running.set(key, turn);
    try {
      if (isRequest)
        await new Promise<void>((resolve) => {
          turn.onDelivered = resolve;
          // The object may be deleted, or the bridge may give way to Ramen.
          setTimeout(resolve, PATIENCE.ms).unref();
          send.request(key);
        });
      const { pollMs } = await runTurn(control, { refresh: !isRequest, queued: waiting.size + polls.size });
      if (pollMs !== undefined) schedulePoll(key, pollMs);
    } catch {
      // A signal is durable, and the workflow then polls by itself.
      send.refresh(key);
    }
    running.delete(key);
    if (waiting.size > 0) schedule(0);
  }

  return {
    wake,
    requests: {
      connect(queue) {
        send.request = (key) => queue.add(key);
      },
    },
    order: (handlers) => ({
      connect(queue) {
        send.refresh = (key) => queue.add(key);
        const addAfter = (key: string, ms: number): void => void setTimeout(() => wake(key), ms).unref();
        for (const handler of handlers) handler.connect({ add: wake, addAfter });
      },
    }),
    async admit(control, deliver) {
      const key = keyOf(control);
      if (!needsAdmission(control)) return deliver().finally(running.get(key)?.onDelivered);
      wake(key);
      return undefined;
    },
  };
}

/** The sort is stable, so equal ones keep their order of arrival. It forgets the objects that no longer exist. */
function listInOrder(
  { controls }: TurnDeps['caches'],
  waiting: Map<string, number>,
): { key: string; since: number; control: DRPlacementControl }[] {
  const entries = [...waiting].flatMap(([key, since]) => {
    const control = getCachedObject(controls, key);
    if (control === undefined) waiting.delete(key);
    return control === undefined ? [] : { key, since, control, rank: rankOf(control) };
  });
  return entries.sort((a, b) => a.rank.map((part, index) => part - (b.rank[index] ?? 0)).find(Boolean) ?? 0);
}

/** Returns the cluster whose view agent a turn is waiting for. */
function findAwaitedAgent(
  { controls, views }: TurnDeps['caches'],
  key: string,
  turn: Turn,
): string | undefined {
  const control = getCachedObject(controls, key);
  const cluster = recordedPlanOf(control)?.clusters.find((each) => {
    const view = control && views.get(each, vrgViewName(control.metadata.name, vrgNamespaceOf(control)));
    return view !== undefined && viewState(view) === 'processing';
  });
  turn.unansweredSince = cluster === undefined ? undefined : (turn.unansweredSince ?? Date.now());
  return Date.now() - (turn.unansweredSince ?? Infinity) >= UNANSWERED_MS ? cluster : undefined;
}

/** More questions would only queue at that agent, and their answers would arrive faster than they can be handled. */
function needsBusyAgent(control: DRPlacementControl, unanswered: readonly string[]): boolean {
  if (unanswered.length < MAX_TURNS) return false;
  const clusters = isFailingOver(control)
    ? [moveOf(control.spec).cluster]
    : (recordedPlanOf(control)?.clusters ?? []);
  return clusters.some((cluster) => unanswered.filter((each) => each === cluster).length >= MAX_TURNS);
}
