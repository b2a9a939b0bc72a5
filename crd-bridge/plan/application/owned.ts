/**
 * Keeps the plans and workflows of an application equal to what its spec gives (O13.2). After a crash between two writes,
 * the next reconcile writes the rest. A workflow that was no longer needed may then stay, unused.
 */
import { API_VERSION, FIELD_MANAGER } from '../../../api/core/group.js';
import { canonicalJson } from '../../../api/core/json.js';
import { findDestination, findOwningApplication, movePlanName } from '../../../api/plan/application/moves.js';
import { APPLICATION_TYPE } from '../../../api/plan/application/names.js';
import { buildMoveDefinitions } from '../../../api/plan/application/plans.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import type { DRPlan, DRWorkflow } from '../../../api/plan/types.js';
import type { Informer } from '../../../kube/informer.js';
import type { KubeObject } from '../../../kube/object.js';
import { listWorkflowRefs } from '../kinds/plan-references.js';
import { isPlanExecuted } from '../lock/plan-state.js';
import type { DrDeps } from '../types.js';

type Deps = Pick<DrDeps, 'caches' | 'kube'>;
type Owned = DRPlan | DRWorkflow;

export function findApplicationOf(
  { caches }: Pick<DrDeps, 'caches'>,
  object: Pick<Owned, 'metadata'>,
): DRApplication | undefined {
  const name = findOwningApplication(object);
  const found = name === undefined ? undefined : caches.applications.get(object.metadata.namespace, name);
  return found?.metadata.deletionTimestamp === undefined ? found : undefined;
}

/** The application that a plan moves, and its destination. */
export function findMoveOf(
  deps: Pick<DrDeps, 'caches'>,
  { namespace, name }: { namespace: string; name: string },
): { application: DRApplication; to: string } | undefined {
  const plan = deps.caches.plans.get(namespace, name);
  const application = plan && findApplicationOf(deps, plan);
  const to = application && findDestination(application, name);
  return application && to !== undefined ? { application, to } : undefined;
}

export const listOwnedPlans = (
  { caches }: Pick<DrDeps, 'caches'>,
  { metadata, spec }: DRApplication,
): DRPlan[] =>
  spec.sites
    .flatMap((site) => caches.plans.get(metadata.namespace, movePlanName(metadata.name, site)) ?? [])
    .filter((plan) => findOwningApplication(plan) === metadata.name);

/** Whether `init --from-namespace` has written the plan for this application and direction. */
export const isGeneratedPlan = ({ spec }: DRPlan, wanted: DRPlan, application: DRApplication): boolean =>
  application.spec.namespaces.includes(spec.readiness?.protects?.namespace ?? '') &&
  canonicalJson(spec.reversedBy) === canonicalJson(wanted.spec.reversedBy);

const isInEffect = ({ status }: DRPlan): boolean =>
  isPlanExecuted(status) ||
  status?.currentExecution !== undefined ||
  (status?.unrevertedAttempts ?? []).length > 0;

/** @returns why nothing was written, if an object of another owner has one of the names */
export async function writeDefinitions(
  deps: Deps,
  application: DRApplication,
): Promise<PlanRefusal | undefined> {
  const { caches } = deps;
  const { name, namespace, uid = '' } = application.metadata;
  const { plans, workflows } = buildMoveDefinitions(application);
  const isFree = <T extends Owned>(
    cache: Informer<T>,
    wanted: T,
    mayAdopt?: (found: T) => boolean,
  ): boolean => {
    const found = cache.get(namespace, wanted.metadata.name);
    if (found === undefined) return true;
    const owner = findOwningApplication(found);
    if (owner !== undefined) return owner === name;
    return canonicalJson(found.spec) === canonicalJson(wanted.spec) || mayAdopt?.(found) === true;
  };
  const taken =
    plans.find((plan) => !isFree(caches.plans, plan, (found) => isGeneratedPlan(found, plan, application))) ??
    workflows.find((workflow) => !isFree(caches.workflows, workflow));
  if (taken !== undefined)
    return {
      reason: 'NameTaken',
      message: `${taken.kind} "${taken.metadata.name}" exists, and is neither this application's nor a generated plan for it; rename the application, or delete that object`,
    };
  const before = plans.flatMap(({ metadata }) => caches.plans.get(namespace, metadata.name) ?? []);
  // Without an owner, plans that are in effect outlast the application, so their runs can be reverted or reversed.
  const owners = before.some(isInEffect) ? [] : [{ ...APPLICATION_TYPE, name, uid }];
  for (const workflow of workflows) await writeOwned(deps, caches.workflows, workflow, owners);
  for (const plan of plans) await writeOwned(deps, caches.plans, plan, owners);
  const dropped = before
    .flatMap(listWorkflowRefs)
    .filter(
      (ref) => ref.namespace === namespace && !workflows.some(({ metadata }) => metadata.name === ref.name),
    );
  for (const ref of dropped) await deleteIfUnused(deps, ref, name);
  return undefined;
}

async function writeOwned<T extends Owned>(
  { kube }: Deps,
  cache: Informer<T>,
  wanted: T,
  owners: NonNullable<Owned['metadata']['ownerReferences']>,
): Promise<void> {
  const { name, namespace } = wanted.metadata;
  const found = cache.get(namespace, name);
  if (found?.metadata.deletionTimestamp !== undefined) return;
  const { labels: had, ownerReferences: hadOwners = [], resourceVersion } = found?.metadata ?? {};
  const labels = { ...had, ...wanted.metadata.labels };
  const ownerReferences = [...hadOwners.filter(({ kind }) => kind !== APPLICATION_TYPE.kind), ...owners];
  const options = { fieldManager: FIELD_MANAGER };
  if (found === undefined) {
    const object = { ...wanted, metadata: { ...wanted.metadata, ownerReferences } };
    return cache.learn(await kube.create<T>(object as unknown as KubeObject, options));
  }
  if (canonicalJson([found.spec, had, hadOwners]) === canonicalJson([wanted.spec, labels, ownerReferences]))
    return;
  const operations = [
    { op: 'replace', path: '/metadata/resourceVersion', value: resourceVersion },
    { op: 'add', path: '/metadata/labels', value: labels },
    { op: 'add', path: '/metadata/ownerReferences', value: ownerReferences },
    { op: 'add', path: '/spec', value: wanted.spec },
  ];
  const key = { apiVersion: API_VERSION, kind: cache.kind, namespace, name };
  cache.learn(await kube.patch<T>(key, operations, { ...options, kind: 'json' }));
}

async function deleteIfUnused(
  { caches, kube }: Deps,
  ref: { namespace: string; name: string },
  application: string,
): Promise<void> {
  const workflow = caches.workflows.get(ref.namespace, ref.name);
  if (workflow === undefined || findOwningApplication(workflow) !== application) return;
  const uses = caches.plans.list().flatMap(listWorkflowRefs);
  if (uses.some(({ namespace, name }) => namespace === ref.namespace && name === ref.name)) return;
  await kube.delete({ apiVersion: API_VERSION, kind: 'DRWorkflow', ...ref }, { uid: workflow.metadata.uid });
}
