import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import type { Sealer, SealVerification } from '../../api/core/seal.js';
import type {
  EntityActivities,
  EntityIdentity,
  EntityVerificationResult,
} from '../../workflows/core/contract-entity.js';
import { sealedDesired, sealedEntity, sealedRetirement } from '../../workflows/core/sealed-entity.js';

/** Creates the activities shared by the workflows of all long-lived objects. */
export function createEntityActivities({ verify }: Pick<Sealer, 'verify'>): EntityActivities {
  async function verifySeals(
    entity: EntityIdentity,
    payloadSeal: Promise<SealVerification>,
  ): Promise<EntityVerificationResult> {
    const own = activityInfo().workflowExecution?.workflowId ?? '';
    const seals = [await verify('entity', sealedEntity(entity), entity.seal), await payloadSeal];
    if (own !== entity.workflowId)
      return { kind: 'refused', message: `workflow "${own}" does not manage ${entity.name}` };
    const unknown = seals.find((seal) => seal.kind === 'unknownKey');
    // The key may be newer than the worker's keyring.
    if (unknown !== undefined)
      throw ApplicationFailure.retryable(
        `the worker does not have key "${unknown.keyId}" yet`,
        'SealKeyUnknown',
      );
    return seals.every((seal) => seal.kind === 'sealed')
      ? { kind: 'vouched' }
      : { kind: 'refused', message: 'not authorized by the bridge: the seal is invalid' };
  }
  return {
    vouchDesired: ({ entity, desired }) =>
      verifySeals(entity, verify('desired', sealedDesired(entity, desired), desired.seal)),
    vouchRetirement: ({ entity, retire }) =>
      verifySeals(entity, verify('retire', sealedRetirement(entity, retire), retire.seal)),
  };
}
