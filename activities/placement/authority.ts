/** Who may ask for an effect: the workflow that looks after the object, with what the bridge has said to it (P16). */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { PLACEMENT_ANNOTATIONS } from '../../api/placement/names.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import type { SealState } from '../../api/core/seal.js';
import { sealedDesired, sealedEntity, sealedRetirement } from '../../workflows/core/sealed-entity.js';
import { sealedResolve, type PlacementAuthority, type Resolve } from '../../workflows/placement/contract.js';
import type { EntityIdentity } from '../../workflows/core/contract-entity.js';
import type { PlacementDeps } from './deps.js';
import { readPlan } from './plan.js';

/** Why an effect is refused, for good. */
export interface NotSealed {
  kind: 'NotSealed';
  message: string;
}

const notSealed = (message: string): NotSealed => ({ kind: 'NotSealed', message });

/**
 * Checks the seals of who asks, and that it is he. Must be called inside an activity: Temporal states whose.
 *
 * @returns why it is refused; undefined where it is not
 * @throws ApplicationFailure while a key is not known here yet
 */
export async function refuseUnsealed<S>(
  { sealer }: Pick<PlacementDeps, 'sealer'>,
  { entity, desired, retire }: PlacementAuthority<S>,
  workflowType: string,
): Promise<NotSealed | undefined> {
  const { workflowExecution, workflowType: type } = activityInfo();
  if (workflowExecution?.workflowId !== entity.workflowId || type !== workflowType)
    return notSealed(
      `"${workflowExecution?.workflowId ?? ''}" is not the workflow that looks after ${entity.name}`,
    );
  const seals = await Promise.all([
    sealer.verify('entity', sealedEntity(entity), entity.seal),
    sealer.verify('desired', sealedDesired(entity, desired), desired.seal),
    ...(retire === undefined ? [] : [sealer.verify('retire', sealedRetirement(entity, retire), retire.seal)]),
  ]);
  return unless(seals, 'the bridge has not said so: the seal is wrong');
}

function unless(seals: readonly SealState[], message: string): NotSealed | undefined {
  const unknown = seals.find((seal) => seal.kind === 'unknownKey');
  // The key may be newer than the worker's ring.
  if (unknown !== undefined)
    throw ApplicationFailure.retryable(`no key "${unknown.keyId}" here yet`, 'SealKeyUnknown');
  return seals.every((seal) => seal.kind === 'sealed') ? undefined : notSealed(message);
}

/** Refuses what is older than the recorded plan, and what is about another object of the same name. */
export function refuseOutdated(
  { entity, desired }: PlacementAuthority<unknown>,
  drpc: DRPlacementControl | undefined,
): NotSealed | undefined {
  if (drpc === undefined) return undefined;
  if (drpc.metadata.uid !== entity.uid)
    return notSealed(`${entity.name} is another object by now: uid ${drpc.metadata.uid ?? ''}`);
  const plan = readPlan(drpc.metadata.annotations?.[PLACEMENT_ANNOTATIONS.plan]);
  if (plan?.uid !== entity.uid || plan.generation <= desired.generation) return undefined;
  return notSealed(
    `the recorded plan is of generation ${plan.generation}, what asks of ${desired.generation}`,
  );
}

/** Whether the bridge has said this word of a person. A local activity. */
export async function vouchResolve(
  { sealer }: Pick<PlacementDeps, 'sealer'>,
  { entity, resolve }: { entity: EntityIdentity; resolve: Resolve },
): Promise<{ kind: 'vouched' } | { kind: 'refused'; message: string }> {
  if (activityInfo().workflowExecution?.workflowId !== entity.workflowId)
    return { kind: 'refused', message: `it is not for the workflow that looks after ${entity.name}` };
  const seals = [
    await sealer.verify('entity', sealedEntity(entity), entity.seal),
    await sealer.verify('resolve', sealedResolve(entity, resolve), resolve.seal),
  ];
  const refused = unless(seals, 'the bridge has not said so: the seal is wrong');
  return refused === undefined ? { kind: 'vouched' } : { kind: 'refused', message: refused.message };
}
