import type { Refusal } from '../../../api/core/refusal.js';

/** Ends an operation before its main step has started, so nothing was changed. */
export class OperationRefused extends Error {
  override readonly name = 'Refused';
  readonly reason: string;

  constructor({ reason, message }: Refusal) {
    super(message);
    this.reason = reason;
  }
}

/** Returns the value, or throws if it is a refusal. @throws OperationRefused */
export function throwIfRefusal<T extends object>(value: T | Refusal): T {
  if ('reason' in value && 'message' in value) throw new OperationRefused(value);
  return value;
}
