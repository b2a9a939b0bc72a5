/**
 * Authorization of side effects: only the workflow that manages the object may request one, and only with payloads that
 * the bridge has sealed (P16).
 */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import type { SealVerification } from '../../api/core/seal.js';
import { sealedDesired, sealedEntity, sealedRetirement } from '../../workflows/core/sealed-entity.js';
import {
  sealedResolve,
  type PlacementAuthority,
  type PlacementResolveRequest,
} from '../../workflows/placement/contract.js';
import type { EntityIdentity } from '../../workflows/core/contract-entity.js';
import type { PlacementDeps } from './deps.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';

/** A permanent rejection of a side effect. */
export interface PlacementSealRejection {
  kind: 'NotSealed';
  message: string;
}

const notSealed = (message: string): PlacementSealRejection => ({ kind: 'NotSealed', message });

/**
 * Verifies the caller's seals, and that the caller is the workflow they name. Must be called inside an activity,
 * because Temporal supplies the caller's identity.
 *
 * @returns the rejection, or undefined if the caller is authorized
 * @throws ApplicationFailure if this worker does not have a seal's key yet
 */
export async function checkPlacementSeals<S>(
  { sealer }: Pick<PlacementDeps, 'sealer'>,
  { entity, desired, retire }: PlacementAuthority<S>,
  workflowType: string,
): Promise<PlacementSealRejection | undefined> {
  const { workflowExecution, workflowType: type } = activityInfo();
  if (workflowExecution?.workflowId !== entity.workflowId || type !== workflowType)
    return notSealed(`workflow "${workflowExecution?.workflowId ?? ''}" does not manage ${entity.name}`);
  const seals = await Promise.all([
    sealer.verify('entity', sealedEntity(entity), entity.seal),
    sealer.verify('desired', sealedDesired(entity, desired), desired.seal),
    ...(retire === undefined ? [] : [sealer.verify('retire', sealedRetirement(entity, retire), retire.seal)]),
  ]);
  return rejectUnlessSealed(seals, 'not authorized by the bridge: the seal is invalid');
}

function rejectUnlessSealed(
  seals: readonly SealVerification[],
  message: string,
): PlacementSealRejection | undefined {
  const unknown = seals.find((seal) => seal.kind === 'unknownKey');
  // The key may be newer than the worker's keyring.
  if (unknown !== undefined)
    throw ApplicationFailure.retryable(
      `the worker does not have key "${unknown.keyId}" yet`,
      'SealKeyUnknown',
    );
  return seals.every((seal) => seal.kind === 'sealed') ? undefined : notSealed(message);
}

/**
 * Rejects every caller except the chain of runs that the bridge recorded on the object, because seals can be copied out
 * of a workflow history. Once the object is deleted, only its retirement may continue.
 *
 * @throws ApplicationFailure (retryable) if this epoch is not recorded on the object yet
 */
export async function checkCallerIsCurrent(
  { firstRunOf }: Pick<PlacementDeps, 'firstRunOf'>,
  { entity, desired, retire }: PlacementAuthority<unknown>,
  object: Pick<DRPlacementControl, 'metadata'> | undefined,
): Promise<PlacementSealRejection | undefined> {
  if (object === undefined)
    return retire === undefined ? notSealed(`${entity.name} no longer exists`) : undefined;
  if (object.metadata.uid !== entity.uid)
    return notSealed(`${entity.name} was replaced by another object with uid ${object.metadata.uid ?? ''}`);
  const recorded = parseEpochAnnotation(object.metadata);
  if (recorded === undefined || recorded.epoch < entity.epoch)
    throw ApplicationFailure.retryable(
      `epoch ${entity.epoch} of ${entity.name} is not recorded`,
      'NotRecorded',
    );
  const caller = activityInfo().workflowExecution;
  if (
    caller === undefined ||
    recorded.epoch > entity.epoch ||
    (await firstRunOf(caller)) !== recorded.firstRunId
  )
    return notSealed(`${entity.name} is managed by run ${recorded.firstRunId} of "${recorded.workflowId}"`);
  const plan = recordedPlanOf(object);
  // A plan for a generation that the object has not reached is forged.
  const isNewer =
    plan?.uid === entity.uid &&
    plan.generation > desired.generation &&
    plan.generation <= (object.metadata.generation ?? 0);
  return isNewer
    ? notSealed(
        `the recorded plan is for generation ${plan.generation}, but the caller is at ${desired.generation}`,
      )
    : undefined;
}

/** Verifies that the bridge sealed a user's resolve request. Runs as the local activity `placement.vouchResolve`. */
export async function verifyPlacementResolve(
  { sealer }: Pick<PlacementDeps, 'sealer'>,
  { entity, resolve }: { entity: EntityIdentity; resolve: PlacementResolveRequest },
): Promise<{ kind: 'vouched' } | { kind: 'refused'; message: string }> {
  const caller = activityInfo().workflowExecution?.workflowId ?? '';
  if (caller !== entity.workflowId)
    return { kind: 'refused', message: `workflow "${caller}" does not manage ${entity.name}` };
  const seals = [
    await sealer.verify('entity', sealedEntity(entity), entity.seal),
    await sealer.verify('resolve', sealedResolve(entity, resolve), resolve.seal),
  ];
  const refused = rejectUnlessSealed(seals, 'not authorized by the bridge: the seal is invalid');
  return refused === undefined ? { kind: 'vouched' } : { kind: 'refused', message: refused.message };
}
