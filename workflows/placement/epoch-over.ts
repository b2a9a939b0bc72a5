/** Ends this workflow because it cannot continue. The bridge then starts a new epoch (P13.2). */
export class EpochOver extends Error {
  override readonly name = 'EpochOver';
  readonly reason: 'NotSealed' | 'HubPutBack' | 'OriginalControllerRan' | 'ObjectGone';

  constructor(reason: EpochOver['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}
