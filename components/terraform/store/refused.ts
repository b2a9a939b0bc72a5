/** The store rejected the request. A retry gets the same response until something else changes. */
export class StoreRefused extends Error {
  override readonly name = 'StoreRefused';
  /** A stable CamelCase reason from the operation protocol. */
  readonly reason: StoreRefusalReason;

  constructor(reason: StoreRefusalReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

export type StoreRefusalReason =
  | 'BadRequest'
  | 'Begun'
  | 'Ended'
  | 'Locked'
  | 'NoPermit'
  | 'NotHolder'
  | 'NotStored'
  | 'OtherDigest'
  | 'OtherNonce'
  | 'OtherResult'
  | 'OtherRunner'
  | 'OtherTurn'
  | 'Revoked'
  | 'StaleState'
  | 'StageOver'
  | 'StateRefused'
  | 'TasksNotPassed'
  | 'UnknownOperation'
  | 'UnknownRun'
  | 'UnknownWorkspace';
