/** Reads what releases up to 0.2.0 stored only in sentences. The patterns match their wording, so they never change. */

export const parseLegacyInterruption = (message = ''): string | undefined =>
  /^(RunTerminated|RunLost|AbandonedByPreviousController)/.exec(message)?.[1];

export const isLegacySendFailure = (message: string): boolean => message.startsWith('cannot send to');
