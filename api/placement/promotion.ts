/** What keeps a manifest from starting or undoing a failover by accident (P8.2, P29.6). Pure. */
import { isObject } from '../core/json.js';
import { primaryClusterOf } from './control.js';
import { isRunningTest, recordedPlanOf } from './recorded-plan.js';
import { hasLastAppliedAction, MANIFEST_WRITERS } from './request-origin.js';
import type { DRPlacementControl } from './types.js';

/** Whether a real failover to this cluster would keep a test copy, and discard what the primary wrote since. */
export function wouldPromoteTest(control: DRPlacementControl, cluster: string): boolean {
  const plan = recordedPlanOf(control);
  return isRunningTest(plan) && plan?.target === cluster;
}

const listOwnedFields = ({ metadata }: DRPlacementControl, manager: string | undefined): string[] =>
  (metadata.managedFields ?? [])
    .filter((entry) => entry.manager === manager)
    .flatMap(({ fieldsV1 }) => Object.keys(isObject(fieldsV1?.['f:spec']) ? fieldsV1['f:spec'] : {}));

/** Whether this field manager applies the object from a manifest that has no action, as GitOps does. */
function declaresNoAction(control: DRPlacementControl, manager: string): boolean {
  const owned = listOwnedFields(control, manager);
  return owned.includes('f:drPolicyRef') && !owned.includes('f:action') && !hasLastAppliedAction(control);
}

/** A manifest that spells out `dryRun: false` would turn another client's test into a failover that nobody requested. */
export function describeAccidentalPromotion(
  control: DRPlacementControl,
  before: DRPlacementControl,
  manager: string,
): string | undefined {
  const { action, failoverCluster = '', dryRun } = control.spec;
  const endsDryRun = before.spec.dryRun === true && dryRun !== true && action === 'Failover';
  if (!endsDryRun || failoverCluster !== before.spec.failoverCluster) return undefined;
  const effect = `spec.dryRun: this edit would keep the test copy on ${failoverCluster}, and discard what ${primaryClusterOf(before)} has written since the test began`;
  if (declaresNoAction(control, manager))
    return `${effect}, although ${manager} declares no spec.action. Remove dryRun from the manifest, or run "drover placement promote"`;
  // A replace drops the field, which then has no owner from whom the worker could tell that a manifest did it.
  const isReplaced =
    dryRun === undefined &&
    MANIFEST_WRITERS.test(manager) &&
    !listOwnedFields(before, manager).includes('f:dryRun');
  return isReplaced
    ? `${effect}, although ${manager} did not start the test. Run "drover placement revert-test" or "drover placement promote" first`
    : undefined;
}

/** The action stays in the spec after a failover, so a manifest with the earlier cluster would start another. */
export function describeAccidentalFailover(
  control: DRPlacementControl,
  before: DRPlacementControl,
  manager: string,
): string | undefined {
  const [now, last] = [control.spec, before.spec];
  const isRedirected =
    now.action === 'Failover' && last.action === 'Failover' && now.failoverCluster !== last.failoverCluster;
  return isRedirected && declaresNoAction(control, manager)
    ? `spec.failoverCluster: this edit would fail over to ${now.failoverCluster}, and lose the latest writes, although ${manager} declares no spec.action. Remove failoverCluster from the manifest, or set it to ${last.failoverCluster}`
    : undefined;
}
