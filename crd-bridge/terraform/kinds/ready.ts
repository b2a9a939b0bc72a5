/** Maintains the `Ready` condition, which reports whether an object can be used. */
import type { Refusal } from '../../../api/core/refusal.js';
import type { Condition } from '../../../api/core/schema.js';
import { setCondition } from '../../core/conditions.js';

/** The reason that an object is not ready, or undefined if it is ready. */
export type Unready = Refusal | undefined;

interface Status {
  observedGeneration?: number;
  conditions?: Condition[];
}

/** Returns the status with an updated `Ready` condition, or undefined if nothing changed. Pure. */
export function withReady<S extends Status>(
  { status, metadata }: { status?: S; metadata: { generation?: number } },
  unready: Unready,
  now: string,
): S | undefined {
  const { generation } = metadata;
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  const { reason, message } = unready ?? { reason: 'Valid', message: 'ready for use' };
  const known = status?.conditions?.find(({ type }) => type === 'Ready');
  const value = unready === undefined ? 'True' : 'False';
  const isSame =
    known?.status === value &&
    known.reason === reason &&
    known.message === message &&
    known.observedGeneration === generation &&
    status?.observedGeneration === generation;
  if (isSame) return undefined;
  const condition = { type: 'Ready', status: value, reason, message, ...observed } as const;
  const next = { ...status, ...observed, conditions: setCondition(status?.conditions, condition, now) };
  return next as S;
}
