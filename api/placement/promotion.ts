/** What keeps a manifest from starting or undoing a failover by accident (P8.2, P29.6). Pure. */
import { primaryClusterOf } from './control.js';
import { isRunningTest, recordedPlanOf } from './recorded-plan.js';
import { appliesManifests, findMoveOrigins, listFieldOwners } from './request-origin.js';
import type { DRPlacementControl } from './types.js';

/** Whether a real failover to this cluster would keep a test copy, and discard what the primary wrote since. */
export function wouldPromoteTest(control: DRPlacementControl, cluster: string): boolean {
  const plan = recordedPlanOf(control);
  return isRunningTest(plan) && plan?.target === cluster;
}

/** Why an edit would lose writes although no user has requested that, such as a sync of a manifest without an action. */
export function describeAccidentalMove(
  control: DRPlacementControl,
  before: DRPlacementControl,
  manager: string,
): string | undefined {
  const [now, last] = [control.spec, before.spec];
  if (now.action !== 'Failover' || last.action !== 'Failover') return undefined;
  const origins = findMoveOrigins(control);
  if (now.failoverCluster !== last.failoverCluster)
    return origins.failoverCluster === 'Leftover'
      ? `spec.failoverCluster: this edit would fail over to ${now.failoverCluster}, and lose the latest writes, although ${manager} declares no spec.action. Remove failoverCluster from the manifest, or set it to ${last.failoverCluster}`
      : undefined;
  if (last.dryRun !== true || now.dryRun === true) return undefined;
  const effect = `spec.dryRun: this edit would keep the test copy on ${now.failoverCluster}, and discard what ${primaryClusterOf(before)} has written since the test began`;
  if (origins.dryRun === 'Leftover')
    return `${effect}, although ${manager} declares no spec.action. Remove dryRun from the manifest, or run "drover placement promote"`;
  // A replace drops the field, which then has no owner.
  const isReplaced =
    now.dryRun === undefined &&
    appliesManifests({ manager }) &&
    listFieldOwners(before, 'dryRun').every((owner) => owner.manager !== manager);
  return isReplaced
    ? `${effect}, although ${manager} did not start the test. Run "drover placement revert-test" or "drover placement promote" first`
    : undefined;
}
