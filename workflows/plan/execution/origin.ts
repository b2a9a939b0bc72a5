import { ApplicationFailure, workflowInfo } from '@temporalio/workflow';
import { sha256 } from '../../../api/core/sha256.js';
import type { RunIdentity, RunInput } from '../contract.js';
import { digestText } from '../seals/run-digest.js';

/** The failure type for a workflow that cannot be authenticated. */
const NOT_SEALED = 'NotSealed';

/**
 * Fails a run immediately if its workflow ID or input differs from its sealed identity. Every activity verifies the
 * seal; this function only compares the identity with what Temporal started.
 *
 * @throws ApplicationFailure `NotSealed`. Runs started by a release without seals have neither field and pass.
 */
export function checkRunOrigin(input: RunInput): void {
  const { workflowId, inputDigest } = input.run;
  if (workflowId !== undefined && workflowId !== workflowInfo().workflowId) {
    throw notSealedFailure(`the bridge sealed this input for a different workflow, "${workflowId}"`);
  }
  if (inputDigest !== undefined && inputDigest !== sha256(digestText(input))) {
    throw notSealedFailure('its input differs from the input that the bridge sealed');
  }
}

/**
 * Fails a stage or its rollback immediately unless its parent is the run that it claims to belong to.
 *
 * @param idOf returns the expected child workflow ID for a parent's ID
 * @throws ApplicationFailure `NotSealed`
 */
export function checkChildOrigin(run: RunIdentity, idOf: (runId: string) => string): void {
  const { workflowId, namespace, parent } = workflowInfo();
  const isOwn =
    parent !== undefined &&
    parent.namespace === namespace &&
    parent.workflowId === (run.workflowId ?? parent.workflowId) &&
    idOf(parent.workflowId) === workflowId;
  if (!isOwn) throw notSealedFailure('it was not started by its run');
}

export const notSealedFailure = (why: string): ApplicationFailure =>
  ApplicationFailure.nonRetryable(
    `${why}: nothing was done; check who can start workflows in this Temporal namespace`,
    NOT_SEALED,
  );
