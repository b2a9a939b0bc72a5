/** Reads a site, and decides what a Workloads action writes there, or why it writes nothing. */
import type { Refusal } from '../../../../api/core/refusal.js';
import type { NamedObject } from '../../../core/finding.js';
import { planStart, planStop } from './changes.js';
import type { Change, StartPlan } from './changes.js';
import { describeUnusableSwitch, readSwitch } from './moved-fields.js';
import type { Session } from './session.js';
import { describeUnlistedKind } from './site.js';
import type { Site } from './site.js';
import { describeMissing, findStartObstacle } from './start.js';
import { describeMissingNamespaces, findStopObstacle } from './stop.js';
import { planSwitch } from './syncers.js';

type Obstacle = Refusal & { object?: NamedObject | undefined };

export interface Plan {
  site: Site;
  changes: Change[];
  /** The write of the switch, if the site has one. */
  switched: Change[];
  /** Absent for a Stop. */
  start: StartPlan | undefined;
  /** Why nothing may be written. */
  obstacle: Obstacle | undefined;
}

/** @param options.isSwitched the switch has been written, so Git has deployed what it will, with its own counts */
export async function readPlan(session: Session, { isSwitched = false } = {}): Promise<Plan> {
  const { attempt, scope, facts, isEmergency } = session;
  const [site, object] = await Promise.all([
    session.read(),
    scope.switch && readSwitch(scope.switch, attempt),
  ]);
  const switched = object === undefined ? [] : planSwitch(object, session);
  const start =
    attempt.action.workloads?.operation === 'Start'
      ? planStart(site, scope, { inventory: facts.inventory, isEmergency })
      : undefined;
  const changes = start?.changes ?? planStop(site);
  if (start !== undefined && isSwitched)
    for (const change of changes) change.isNeeded &&= !isScaledUp(change);
  const [refused] = [...changes, ...switched].flatMap(
    ({ task }) => attempt.policy.refuseObject(task.object, 'Patch') ?? [],
  );
  const plan = { site, changes, switched, start, obstacle: undefined };
  if (refused !== undefined) return { ...plan, obstacle: { reason: 'PolicyRefused', message: refused } };
  if (scope.switch !== undefined && object === undefined && !isEmergency)
    return {
      ...plan,
      obstacle: { reason: 'NotFound', message: describeUnusableSwitch(scope.switch), object: scope.switch },
    };
  const mayBeDeployed = switched.length > 0 && !isSwitched;
  const obstacle =
    (isEmergency
      ? undefined
      : findPlannedObstacle(site, start && mayBeDeployed ? { ...start, missing: [] } : start)) ??
    (start && !mayBeDeployed ? findStartObstacle(start, session) : undefined);
  // An earlier step of the plan may deploy what there is to start.
  const awaited = obstacle?.reason === 'NothingSelected' ? { kind: 'Deployment' } : undefined;
  return { ...plan, obstacle: obstacle && { object: awaited, ...obstacle } };
}

export const isScaledUp = ({ task }: Change): boolean => (task.selected?.replicas ?? 0) > 0;

/** An Emergency run does what it can, and reports the rest afterwards. */
function findPlannedObstacle(site: Site, start: StartPlan | undefined): Obstacle | undefined {
  const [[namespace], [unlisted], [missing] = []] = [site.missingNamespaces, site.unlisted, start?.missing];
  if (namespace !== undefined) {
    const message = `${describeMissingNamespaces(site)}; correct workloads.namespaces`;
    return { reason: 'NotFound', message, object: { kind: 'Namespace', name: namespace } };
  }
  if (start === undefined) return findStopObstacle(site);
  if (unlisted !== undefined) return { reason: 'Forbidden', message: describeUnlistedKind(unlisted) };
  return missing && { reason: 'NotFound', message: describeMissing(start), object: missing };
}
