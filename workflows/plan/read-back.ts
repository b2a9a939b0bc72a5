import { ActivityCancellationType, proxyActivities } from '@temporalio/workflow';
import { activityRoute } from './action/site.js';
import { READ_BACK_GRACE_MS } from './contract/read-back.js';
import type { ReadBackActivities, ReadBackInput, SealedReadings } from './contract/read-back.js';

/** Reads back the writes of runs for the bridge, each at its action's site (S14.2). A site without a result is left out. */
export async function drReadBack(input: ReadBackInput): Promise<SealedReadings[]> {
  const [run] = input.runs;
  if (run === undefined) return [];
  const readAt = (name?: string): Promise<SealedReadings> =>
    proxyActivities<ReadBackActivities>({
      ...activityRoute(
        { run, site: name === undefined ? undefined : { name, fallbackMs: READ_BACK_GRACE_MS } },
        'urgent',
      ),
      scheduleToCloseTimeout: input.limitMs + READ_BACK_GRACE_MS,
      cancellationType: ActivityCancellationType.TRY_CANCEL,
      retry: { initialInterval: '200ms', maximumAttempts: 2 },
      summary: 'read back',
    }).readBack(input, name);
  const first = await readAt();
  const others = await Promise.allSettled(first.elsewhere.map(({ site }) => readAt(site)));
  return [first, ...others.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))];
}
