/** Maintains the `Ready` condition, which reports whether an object can be used. */
import type { Refusal } from '../../../api/core/refusal.js';
import type { Condition } from '../../../api/core/schema.js';
import { setCondition } from '../../core/status/conditions.js';

/** The reason that an object is not ready, or undefined if it is ready. */
export type NotReadyReason = Refusal | undefined;

interface Status {
  observedGeneration?: number;
  conditions?: Condition[];
}

/** Returns the status with an updated `Ready` condition, or undefined if nothing changed. Pure. */
export function withReadyCondition<S extends Status>(
  { status, metadata }: { status?: S; metadata: { generation?: number } },
  notReady: NotReadyReason,
  now: string,
): S | undefined {
  const { generation } = metadata;
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  const { reason, message } = notReady ?? { reason: 'Valid', message: 'ready for use' };
  const current = status?.conditions?.find(({ type }) => type === 'Ready');
  const value = notReady === undefined ? 'True' : 'False';
  const isSame =
    current?.status === value &&
    current.reason === reason &&
    current.message === message &&
    current.observedGeneration === generation &&
    status?.observedGeneration === generation;
  if (isSame) return undefined;
  const condition = { type: 'Ready', status: value, reason, message, ...observed } as const;
  const next = { ...status, ...observed, conditions: setCondition(status?.conditions, condition, now) };
  return next as S;
}
