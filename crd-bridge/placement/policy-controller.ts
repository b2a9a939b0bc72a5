/** The controller for Ramen's DRPolicies. It manages a condition and a finalizer, and starts no workflow (P14.1). */
import { findRamenCondition } from '../../api/placement/control.js';
import { RAMEN_FINALIZERS, RAMEN_GROUP } from '../../api/placement/names.js';
import type { DRPolicy } from '../../api/placement/types.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { enqueueOn, type Controller } from '../core/controller.js';
import { createStatusController } from '../core/status-controller.js';
import type { PlacementCaches } from './caches.js';
import { mergeRamenConditions, type RamenConditionUpdates } from './conditions.js';
import type { PlacementControllerDeps } from './deps.js';
import { labelForBackup, enqueueWhenRamenStops } from './ramen-entity.js';

const FINALIZER = RAMEN_FINALIZERS.drPolicy;

export function createRamenPolicyController(deps: PlacementControllerDeps): Controller {
  const { clusters, controls, policies } = deps.caches;
  const controller = createStatusController(deps, {
    cache: policies,
    async reconcile(policy) {
      await (policy.metadata.deletionTimestamp === undefined ? validate : release)(deps, policy);
      return undefined;
    },
    watches: [
      enqueueWhenRamenStops(deps, policies),
      enqueueOn(clusters, () => policies.list().map(keyOf)),
      enqueueOn(controls, ({ kind, object }) =>
        kind === 'gone' ? [`/${object.spec.drPolicyRef.name ?? ''}`] : [],
      ),
    ],
  });
  return { ...controller, name: `DRPolicy.${RAMEN_GROUP}` };
}

async function validate(deps: PlacementControllerDeps, policy: DRPolicy): Promise<void> {
  const { caches, writer } = deps;
  await labelForBackup(deps, caches.policies, policy);
  await writer.metadata(caches.policies, refOf(policy), ({ metadata: { finalizers = [] } }) => ({
    finalizers: [...new Set([...finalizers, FINALIZER])],
  }));
  await writer.status(caches.policies, refOf(policy), (current) => ({
    ...current.status,
    conditions: mergeRamenConditions(
      current.status?.conditions,
      { Validated: validatedCondition(caches, current) },
      new Date().toISOString(),
    ),
  }));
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
    events.record(policy, { type: 'Warning', reason: 'InUse', action: 'Delete', message, key: keyOf(user) });
    return;
  }
  await writer.metadata(caches.policies, refOf(policy), ({ metadata: { finalizers = [] } }) => ({
    finalizers: finalizers.filter((name) => name !== FINALIZER),
  }));
}
