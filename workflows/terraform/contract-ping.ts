/**
 * Whether a RunTask answers (T10.1): the bridge starts the workflow when a RunTask is made or changed, waits for its result,
 * and shows it as `Ready`. The bridge has no way out of the cluster itself, and may read no keys.
 */
import type { ObjectRef } from '../core/contract.js';
import type { Refused } from './contract-activities.js';

/** Type of the workflow; on the main queue. */
export const PING_WORKFLOW = 'tfPing';

/** Id of the ping of one generation of a RunTask. */
export const pingWorkflowId = (
  cluster: string,
  { namespace, name, uid }: ObjectRef,
  generation: number,
): string => `tfping/${cluster}/${namespace}/${name}/${uid.slice(0, 8)}/${generation}`;

/** Its input: what is called, and how it is signed, the worker reads from the object itself. */
export interface TfPingInput {
  cluster: string;
  object: ObjectRef;
}

/** Its result. Reasons: `NotAnswered`, `EgressRefused`, `SecretNotFound`, `Forbidden`, `NoServiceAccount`, `Gone`. */
export type PingAnswer = { kind: 'answered' } | Refused;

/** On the main queue. */
export interface TfPingActivities {
  /** Sends one request that asks for nothing but 200. */
  tfPingTask: (task: { object: ObjectRef }) => Promise<PingAnswer>;
}
