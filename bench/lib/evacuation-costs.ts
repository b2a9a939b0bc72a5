/** What only Drover has during an evacuation: workflow histories, and DR plans that share its workers. */
import type { History } from '@temporalio/common/proto-utils';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import type { Bench } from './bench.js';
import type { Figure } from './figures.js';
import type { PlacementHub } from './hub.js';
import { createRun, forEachConcurrently, prepareRuns, watchRuns, whenEnded } from './load.js';
import { sum } from './statistics.js';

type Events = NonNullable<History['events']>;

const PLAN_EVERY_MS = 15_000;
const MAX_PLANS = 40;

const COUNTS: Record<string, (event: Events[number]) => unknown> = {
  events: () => true,
  'workflow tasks': (event) => event.workflowTaskCompletedEventAttributes,
  activities: (event) => event.activityTaskScheduledEventAttributes,
  markers: (event) => event.markerRecordedEventAttributes,
  'signals and updates': (event) =>
    event.workflowExecutionSignaledEventAttributes ?? event.workflowExecutionUpdateAcceptedEventAttributes,
  timers: (event) => event.timerStartedEventAttributes,
};

export interface EvacuationMeter {
  /** Runs one-action plans, one at a time, until the signal aborts. */
  runPlans(signal: AbortSignal): Promise<Figure[]>;
  countHistories(): Promise<Figure[]>;
}

/** Call it before the requests. */
export async function meterEvacuation(
  bench: Bench,
  hub: PlacementHub,
  names: readonly string[],
): Promise<EvacuationMeter> {
  const plans = await prepareRuns(bench, { shape: { stages: 1, actions: 1 }, count: MAX_PLANS });
  const runs: Awaited<ReturnType<PlacementHub['run']>>[] = [];
  await forEachConcurrently(names, async (name) => runs.push(await hub.run(name)));
  return {
    async runPlans(signal) {
      const watch = await watchRuns(bench, plans[0]?.namespace ?? '');
      const seconds: number[] = [];
      for (const plan of plans) {
        await sleepUnlessAborted(PLAN_EVERY_MS, signal);
        if (signal.aborted) break;
        const createdAt = await createRun(bench, plan);
        seconds.push(((await whenEnded(bench, watch, plan)).at - createdAt) / 1000);
      }
      await watch.close();
      return seconds.length === 0
        ? []
        : [{ name: 'slowest one-action plan', value: Math.max(...seconds), unit: 's', better: 'lower' }];
    },
    async countHistories() {
      const histories: Events[] = [];
      await forEachConcurrently(runs, async ({ events, history }) =>
        histories.push(((await history()).events ?? []).slice(events)),
      );
      return toFigures(histories);
    },
  };
}

const isDecision = ({ userMetadata }: Events[number]): boolean =>
  Buffer.from(userMetadata?.summary?.data ?? [])
    .toString()
    .startsWith('"F7 ');

function toFigures(histories: readonly Events[]): Figure[] {
  const parts = {
    before: histories.map((events) => events.slice(0, events.findIndex(isDecision) + 1)),
    after: histories.map((events) => events.slice(events.findIndex(isDecision) + 1)),
  };
  const timeouts = histories.flat().filter((event) => event.workflowTaskTimedOutEventAttributes).length;
  const means = Object.entries(parts).flatMap(([when, all]) =>
    Object.entries(COUNTS).map(([name, test]): Figure => ({
      name: `${name} ${when} the decision`,
      value: sum(all.map((events) => events.filter(test).length)) / all.length,
      unit: '',
      better: 'lower',
      detail: true,
    })),
  );
  return [{ name: 'workflow task timeouts', value: timeouts, unit: '', better: 'lower' }, ...means];
}
