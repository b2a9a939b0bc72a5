import { ActivityCancellationType, proxyActivities, workflowInfo } from '@temporalio/workflow';
import { openEntity } from '../../../workflows/core/entity.js';
import type { EntityEnd, EntityInput } from '../../../workflows/core/contract-entity.js';

export interface BeaconSpec {
  colour: string;
  /** The ConfigMap whose level the Beacon reports. */
  watches: string;
  /** The level at which the Beacon ends on its own. */
  endsAt?: string | undefined;
}

export interface BeaconUpdate {
  phase?: 'Shining' | 'Retired' | 'Ended';
  colour?: string;
  level?: string;
  observedGeneration?: number;
  requestedBy?: string;
  /** The number of times that the workflow has continued as new. */
  turns?: number;
  runId?: string;
}

export interface BeaconActivities {
  readLevel: (at: { namespace: string; name: string }) => Promise<string>;
}

const { readLevel } = proxyActivities<BeaconActivities>({
  startToCloseTimeout: '10s',
  cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
});
/** Low enough for a test to see the workflow continue as new. */
const MAX_EVENTS = 60;

export async function beacon(input: EntityInput<BeaconSpec, { turns: number }>): Promise<EntityEnd> {
  const turns = input.carried?.state.turns ?? 0;
  let status: BeaconUpdate = {};
  const entity = await openEntity<BeaconSpec, { turns: number }, BeaconUpdate>(input, {
    mirror: { debounceMs: 20, intervalMs: 50 },
    collect: () => status,
    maxEvents: MAX_EVENTS,
  });
  let recorded = turns === 0 ? 0 : input.desired.generation;
  for (;;) {
    const { spec, generation, requestedBy } = entity.desired();
    const { namespace } = entity.identity;
    const level = await readLevel({ namespace, name: spec.watches });
    status = {
      phase: 'Shining',
      colour: spec.colour,
      level,
      observedGeneration: generation,
      ...(requestedBy !== undefined && { requestedBy }),
      turns,
      runId: workflowInfo().runId,
    };
    if (recorded !== generation) {
      await entity.record({
        annotations: { 'test.drover.dev/colour': spec.colour, 'not.allowed/here': 'x' },
        status,
      });
      recorded = generation;
    }
    entity.touch();
    if (entity.retiring() !== undefined) {
      await entity.record({ status: { ...status, phase: 'Retired' } });
      await entity.release();
      return { kind: 'retired' };
    }
    if (level === spec.endsAt) {
      await entity.record({ status: { ...status, phase: 'Ended' } });
      return { kind: 'ended', reason: 'Reached', message: level };
    }
    if (entity.isHistoryLong()) await entity.continueAsNew({ turns: turns + 1 });
    await entity.waitForChange(60_000);
  }
}
