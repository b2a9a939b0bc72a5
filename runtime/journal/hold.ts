/** Which runs wait after the whole site was off, because another site may have dealt with them (S10.12). */
import type { JournalSettings } from './settings.js';

export interface HeldTerms {
  /** When the execution was created. Absent in runs of release 0.3.0. */
  created?: string | undefined;
  /** Set for an Emergency run, and for the runs nested in one. */
  isEmergency?: true | undefined;
}

export interface HoldDeps {
  scope: JournalSettings['journal-hold'];
  uptime: {
    backSince(): number | undefined;
    noteClaims(isInForce: (claim: string | undefined) => boolean): void;
  };
}

export const HOLD_MESSAGE =
  'this site was off and has not read the claims since, so another site may have taken over; the run goes on once the bucket answers, or after "drover takeover --release-runs"';

export function isHeld({ scope, uptime }: HoldDeps, { created, isEmergency }: HeldTerms): boolean {
  const since = uptime.backSince();
  if (since === undefined || scope === 'None' || (scope === 'NonEmergency' && isEmergency === true))
    return false;
  return created === undefined || Date.parse(created) < since;
}

/** The terms of a run that release 0.3.0 started do not tell an emergency. */
export const readRunTerms = <Terms extends HeldTerms>(
  { runMode }: { runMode: string },
  terms: Terms,
): Terms => (runMode === 'Emergency' ? { ...terms, isEmergency: true } : terms);
