/** For `describe`: where the application is and what is at risk (P10.7). */
import type { ViewFact } from '../../../api/core/view/model.js';
import { toFacts } from '../../../api/core/view/model.js';
import { findRamenCondition, primaryClusterOf } from '../../../api/placement/control.js';
import { recordedPlanOf } from '../../../api/placement/recorded-plan.js';
import { describeSituation } from '../../../api/placement/situation.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { findPlanPosition } from '../../../api/placement/view/steps.js';
import { findPrimaryOutage } from '../../../api/placement/waits.js';
import { findCopyRisk } from '../../../api/placement/copy-risk.js';

export function listSituationFacts(control: DRPlacementControl, isMetro: boolean): ViewFact[] {
  const { deletionTimestamp } = control.metadata;
  const primary = primaryClusterOf(control);
  const progressing = findRamenCondition(control, 'Progressing');
  const outage = findPrimaryOutage(control);
  const running = findPlanPosition(control);
  const plan = recordedPlanOf(control);
  // Status names no step while Drover is paused, or while the bridge reports a problem of its own.
  const isUncertain =
    progressing?.reason === 'Paused' ||
    (plan !== undefined && plan.done === undefined && running === undefined);
  const unresponsive = outage === undefined ? [] : [outage.cluster];
  const { where, risk } = describeSituation({ running, primary, unresponsive, isMetro });
  return toFacts({
    Now: isUncertain ? `Unverified. The application was last placed on ${primary ?? 'no cluster'}` : where,
    'Down since': outage?.since,
    // The old primary is no copy of the new one then, and the risk describes it.
    "Peer's copy":
      findRamenCondition(control, 'Stuck')?.reason === 'SourceStillPrimary'
        ? undefined
        : findCopyRisk(control)?.message,
    'At risk': risk ?? describeIdleRisk(control, outage !== undefined && !isMetro),
    'Deleting since': deletionTimestamp,
  });
}

function describeIdleRisk({ status }: DRPlacementControl, mayLoseWrites: boolean): string | undefined {
  if (status?.phase === 'Deleting')
    return 'It can no longer fail over, because its replicas are deleted first';
  if (!mayLoseWrites) return undefined;
  return `A failover loses the writes after ${status?.lastGroupSyncTime ?? 'the last sync'}`;
}
