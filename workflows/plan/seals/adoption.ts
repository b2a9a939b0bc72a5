/**
 * Lets the runs of a release without seals continue. The bridge seals the identity of each one that it finds running
 * and stores it in the cluster, where workers look it up. This file is not workflow code.
 */
import { canonicalJson } from '../../../api/core/json.js';
import type { Sealer } from '../../../api/core/seal.js';
import type { RunIdentity } from '../contract.js';
import type { TaskVerification } from './sealed.js';

/** The `data` of the ControllerRevision that records an adopted run. */
export interface Adoption {
  run: RunIdentity;
  workflowId: string;
  /** Whether the run may undo actions: it is a revert, or it rolls back after a failure. */
  mayUndo: boolean;
  seal: string;
}

/** Identifies the ControllerRevision that records the adoption of an execution's run. */
export const adoptionKey = ({
  namespace,
  uid,
}: Pick<RunIdentity, 'namespace' | 'uid'>): {
  apiVersion: string;
  kind: string;
  namespace: string;
  name: string;
} => ({ apiVersion: 'apps/v1', kind: 'ControllerRevision', namespace, name: `drover-adopted-${uid}` });

/**
 * Verifies that an unsealed run is the adopted one, and that the caller is one of its workflows.
 *
 * @returns `unsealed` if there is no valid record, because the bridge may still write one
 */
export async function verifyAdoption(
  adoption: Adoption | undefined,
  claim: { run: RunIdentity; caller: string | undefined; isUndo: boolean },
  verify: Sealer['verify'],
): Promise<TaskVerification> {
  if (adoption === undefined) return { kind: 'unsealed' };
  const { seal, ...adopted } = adoption;
  const checked = await verify('adoption', adopted, seal);
  if (checked.kind === 'unknownKey') return checked;
  if (checked.kind === 'wrong') return { kind: 'unsealed' };

  const { run, workflowId, mayUndo } = adopted;
  // A rollback within an unsealed run changes the mode in the identity that it sends.
  const identities = mayUndo ? [run, { ...run, mode: 'Rollback' }] : [run];
  if (!identities.map(canonicalJson).includes(canonicalJson(claim.run)))
    return { kind: 'refused', what: "the run's identity" };
  if (claim.caller !== workflowId && claim.caller?.startsWith(`${workflowId}/`) !== true)
    return { kind: 'refused', what: `the request from workflow "${claim.caller ?? ''}"` };
  if (claim.isUndo && !mayUndo) return { kind: 'refused', what: 'an undo in a run that does not roll back' };
  return { kind: 'vouched' };
}
