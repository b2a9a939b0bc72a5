/** The controller for Ramen's DRPolicies. It manages their status and a finalizer, and starts no workflow (P14.1, P22). */
import { clusterIdOf, isClassViewName } from '../../api/placement/cluster-classes.js';
import { findRamenCondition } from '../../api/placement/control.js';
import { RAMEN_ANNOTATIONS, RAMEN_FINALIZERS, RAMEN_GROUP } from '../../api/placement/names.js';
import { UNLABELLED_CLASSES_ANNOTATION } from '../../api/placement/policy.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';
import type { DRPolicy } from '../../api/placement/types.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { enqueueOn, type Controller } from '../core/controller.js';
import { createStatusController } from '../core/status/controller.js';
import type { PlacementCaches } from './caches.js';
import { mergeRamenConditions, type RamenConditionUpdates } from './conditions.js';
import type { PlacementControllerDeps } from './deps.js';
import { decidePolicyClasses, type PolicyClassStatus } from './policy-classes.js';
import { enqueueOnFieldChange } from './refresh-triggers.js';
import { labelForBackup, enqueueWhenRamenStops } from './ramen-entity.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';

const FINALIZER = RAMEN_FINALIZERS.drPolicy;

export function createRamenPolicyController(deps: PlacementControllerDeps): Controller {
  const { clusters, controls, managed, policies, views } = deps.caches;
  const policiesOf = (cluster = ''): string[] =>
    policies
      .list()
      .filter(({ spec }) => spec.drClusters.includes(cluster))
      .map(keyOf);
  const controller = createStatusController(deps, {
    cache: policies,
    async reconcile(policy) {
      if (policy.metadata.deletionTimestamp === undefined) return validate(deps, policy);
      await release(deps, policy);
      return undefined;
    },
    watches: [
      enqueueWhenRamenStops(deps, policies),
      enqueueOn(clusters, () => policies.list().map(keyOf)),
      enqueueOn(views, ({ object: { metadata } }) =>
        isClassViewName(metadata.name) ? policiesOf(metadata.namespace) : [],
      ),
      enqueueOnFieldChange(managed, clusterIdOf, ({ metadata }) => policiesOf(metadata.name)),
      enqueueOn(controls, ({ kind, object }) =>
        kind === 'gone' ? [`/${object.spec.drPolicyRef.name ?? ''}`] : [],
      ),
    ],
  });
  return { ...controller, name: `DRPolicy.${RAMEN_GROUP}` };
}

/** @returns when to reconcile again, in milliseconds */
async function validate(deps: PlacementControllerDeps, policy: DRPolicy): Promise<number | undefined> {
  const { caches, writer } = deps;
  const { found, conditions, recheckMs } = readPolicyClasses(deps, policy);
  await labelForBackup(deps, caches.policies, policy);
  // The annotation comes first, so that an unlabelled class is never listed without it (P22.5).
  await writer.metadata(caches.policies, refOf(policy), ({ metadata: { finalizers = [], annotations } }) => ({
    finalizers: [...new Set([...finalizers, FINALIZER])],
    ...(found !== undefined && { annotations: withUnlabelledClasses(annotations, found.unlabelled) }),
  }));
  const observedGeneration = policy.metadata.generation;
  const updates = Object.entries(conditions).map(
    ([type, each]) => [type, each && { ...each, observedGeneration }] as const,
  );
  await writer.status(caches.policies, refOf(policy), (current) => ({
    ...current.status,
    ...found?.lists,
    conditions: mergeRamenConditions(
      current.status?.conditions,
      { Validated: validatedCondition(caches, current), ...Object.fromEntries(updates) },
      new Date().toISOString(),
    ),
  }));
  return recheckMs;
}

function readPolicyClasses({ caches, config }: PlacementControllerDeps, policy: DRPolicy): PolicyClassStatus {
  if (new Set(policy.spec.drClusters).size !== 2) return { conditions: {} };
  return decidePolicyClasses(policy, {
    managedCluster: (name) => caches.managed.get(undefined, name),
    view: (cluster, name) => caches.views.get(cluster, name),
    isInUse: caches.controls
      .list()
      .some(
        (control) =>
          control.spec.drPolicyRef.name === policy.metadata.name &&
          (control.metadata.annotations?.[RAMEN_ANNOTATIONS.lastCluster] ?? recordedPlanOf(control)) !==
            undefined,
      ),
    waitMs: config['placement-answer-wait'],
    now: Date.now(),
  });
}

function withUnlabelledClasses(
  annotations: Record<string, string> | undefined,
  names: readonly string[],
): Record<string, string> | undefined {
  if (names.length > 0) return { ...annotations, [UNLABELLED_CLASSES_ANNOTATION]: names.join() };
  if (annotations === undefined) return undefined;
  const { [UNLABELLED_CLASSES_ANNOTATION]: _removed, ...others } = annotations;
  return others;
}

function validatedCondition({ clusters }: PlacementCaches, policy: DRPolicy): RamenConditionUpdates[string] {
  const observedGeneration = policy.metadata.generation;
  const notValidated = (reason: string, message: string): RamenConditionUpdates[string] => ({
    status: 'False',
    reason,
    message,
    observedGeneration,
  });
  const names = policy.spec.drClusters;
  if (new Set(names).size !== 2)
    return notValidated(
      'ValidationFailed',
      `spec.drClusters is ${names.join(', ')}; it must name two different clusters`,
    );
  for (const name of names) {
    const cluster = clusters.get(undefined, name);
    if (cluster === undefined)
      return notValidated('DRClusterNotFound', `DRCluster ${name} does not exist; create it`);
    const validated = findRamenCondition(cluster, 'Validated');
    // Validated is never withdrawn, because a policy is needed most when a store or cluster is down.
    if (validated?.status !== 'True' && findRamenCondition(policy, 'Validated')?.status !== 'True')
      return notValidated(
        'DRClustersUnavailable',
        `DRCluster ${name} is not validated: ${validated?.message ?? 'it has not been checked yet'}`,
      );
  }
  return { status: 'True', reason: 'Succeeded', message: 'both clusters are validated', observedGeneration };
}

async function release({ caches, events, writer }: PlacementControllerDeps, policy: DRPolicy): Promise<void> {
  const user = caches.controls.list().find(({ spec }) => spec.drPolicyRef.name === policy.metadata.name);
  if (user !== undefined) {
    const message = `cannot be deleted while DRPlacementControl ${keyOf(user)} references it`;
    events.record(policy, {
      type: FAILURE_EVENT,
      reason: 'InUse',
      action: 'Delete',
      message,
      key: keyOf(user),
    });
    return;
  }
  await writer.metadata(caches.policies, refOf(policy), ({ metadata: { finalizers = [] } }) => ({
    finalizers: finalizers.filter((name) => name !== FINALIZER),
  }));
}
