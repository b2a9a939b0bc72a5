import { parseDuration } from '../../../api/core/duration.js';
import { DEFAULT_DRILL_TIMEOUT_MS, drillSpecOf } from '../../../api/plan/drill/fenced.js';
import { isObjectType } from '../../../api/plan/read-back/writing-actions.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { RunIdentity, RunInput } from '../../../workflows/plan/contract.js';

/** Other runs start no activity for read-back. */
const mayWriteObjects = ({ runMode, workflows }: Snapshot): boolean =>
  (runMode === 'Planned' || runMode === 'Emergency') &&
  Object.values(workflows).some(({ spec }) =>
    spec.actions.some(({ type }) => type === 'Plan' || isObjectType(type)),
  );

/** Compiles a plan's settings for steering and fenced drills. */
export function compileRunControls(
  snapshot: Snapshot,
): Pick<RunInput, 'steering' | 'drill'> & Pick<RunIdentity, 'fence'> {
  const { requireAuthorization } = snapshot.plan.spec.steering ?? {};
  const steering = {
    skipsWaits: true,
    ...(mayWriteObjects(snapshot) && { readsBack: true as const }),
    ...(requireAuthorization !== false && { ignoresSignals: true as const }),
    ...(requireAuthorization === true && { requireAuthorization }),
  } as const;
  const drill = drillSpecOf(snapshot);
  if (drill === undefined) return { steering };
  const holdMs = parseDuration(drill.holdFor ?? '') ?? 0;
  const timeoutMs = parseDuration(drill.timeout ?? '') ?? DEFAULT_DRILL_TIMEOUT_MS;
  return { steering, drill: { holdMs, timeoutMs }, fence: drill.fence };
}
