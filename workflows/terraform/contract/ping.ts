/**
 * Checks that a RunTask responds (T10.1). When a RunTask is created or changed, the bridge starts this workflow, waits
 * for its result and reports it in the `Ready` condition. The bridge itself has no egress from the cluster, and may not
 * read keys.
 */
import type { ObjectRef } from '../../core/contract.js';
import type { TfRefusedAnswer } from './activities.js';
import { shortenWorkflowId } from '../../core/contract-ids.js';

/** The workflow type. It runs on the main task queue. */
export const PING_WORKFLOW = 'tfPing';

/** Returns the workflow ID of the ping for one generation of a RunTask. */
export const pingWorkflowId = (
  cluster: string,
  { namespace, name, uid }: ObjectRef,
  generation: number,
): string => shortenWorkflowId(`tfping/${cluster}/${namespace}/${name}/${uid.slice(0, 8)}/${generation}`);

/** The workflow's input. The worker reads the endpoint and the signing key reference from the object itself. */
export interface TfPingInput {
  cluster: string;
  object: ObjectRef;
}

/**
 * The workflow's result. Reasons: `NotAnswered`, `EgressRefused`, `SecretNotFound`, `Forbidden`, `NoServiceAccount`,
 * `Gone`.
 */
export type PingAnswer = { kind: 'answered' } | TfRefusedAnswer;

/** The activities on the main task queue. */
export interface TfPingActivities {
  /** Sends one test request, and expects only HTTP 200. */
  tfPingTask: (task: { object: ObjectRef }) => Promise<PingAnswer>;
}
