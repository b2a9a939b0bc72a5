/** Who may ask for an effect: the workflow that looks after the object, with what the bridge has said to it (P16). */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { annotatedEpoch } from '../../api/core/epoch-annotation.js';
import type { SealState } from '../../api/core/seal.js';
import { sealedDesired, sealedEntity, sealedRetirement } from '../../workflows/core/sealed-entity.js';
import { sealedResolve, type PlacementAuthority, type Resolve } from '../../workflows/placement/contract.js';
import type { EntityIdentity } from '../../workflows/core/contract-entity.js';
import type { PlacementDeps } from './deps.js';
import { planOf } from '../../api/placement/recorded-plan.js';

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

/**
 * Refuses all but the chain of runs that the bridge has recorded on the object: seals can be copied out of a history. Of an
 * object that is gone only the retirement goes on.
 *
 * @throws ApplicationFailure, which is tried again, while the object does not show this epoch yet
 */
export async function refuseOutdated(
  { firstRunOf }: Pick<PlacementDeps, 'firstRunOf'>,
  { entity, desired, retire }: PlacementAuthority<unknown>,
  object: Pick<DRPlacementControl, 'metadata'> | undefined,
): Promise<NotSealed | undefined> {
  if (object === undefined) return retire === undefined ? notSealed(`${entity.name} is gone`) : undefined;
  if (object.metadata.uid !== entity.uid)
    return notSealed(`${entity.name} is another object by now: uid ${object.metadata.uid ?? ''}`);
  const recorded = annotatedEpoch(object.metadata);
  if (recorded === undefined || recorded.epoch < entity.epoch)
    throw ApplicationFailure.retryable(
      `epoch ${entity.epoch} of ${entity.name} is not recorded`,
      'NotRecorded',
    );
  const asking = activityInfo().workflowExecution;
  if (
    asking === undefined ||
    recorded.epoch > entity.epoch ||
    (await firstRunOf(asking)) !== recorded.firstRunId
  )
    return notSealed(
      `${entity.name} is looked after by run ${recorded.firstRunId} of "${recorded.workflowId}"`,
    );
  const plan = planOf(object);
  // One of a generation that the object has not reached is invented.
  const isNewer =
    plan?.uid === entity.uid &&
    plan.generation > desired.generation &&
    plan.generation <= (object.metadata.generation ?? 0);
  return isNewer
    ? notSealed(`the recorded plan is of generation ${plan.generation}, what asks of ${desired.generation}`)
    : undefined;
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
