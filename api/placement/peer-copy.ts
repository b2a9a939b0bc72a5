/**
 * What the peer's copy of an application's volumes is worth (P29). Pure. A Secondary's conditions are the same during a
 * resync as after it, so all evidence comes from the primary.
 */
import { formatDuration } from '../core/duration.js';
import { isObject, parseJson } from '../core/json.js';

/** The last event that replaced the peer's copy. Only a relocation leaves a whole one. */
export interface CopyOrigin {
  cause: 'failover' | 'test' | 'relocation' | 'relocation with VolSync';
  /** Absent while it is still going on. */
  at?: string | undefined;
}

export interface CopyEvidence {
  /** The cluster that holds the copy. */
  cluster: string;
  /** Between syncs: 0 without a schedule, and undefined for Metro. */
  intervalMs: number | undefined;
  /** The primary's last known report. */
  report: { hasClaims: boolean; lastSync?: string | undefined } | undefined;
  /** When the primary was last known to stand by that report. Undefined if it does not answer. */
  answeredAt: number | undefined;
  origin: CopyOrigin | undefined;
  /** The application has declared that it needs no volume. */
  hasNoData?: boolean | undefined;
}

export type PeerCopy = {
  cluster: string;
  /** For a failover: the deployed claims that the source does not protect, although it protects others (P18.11). */
  unprotected?: string[];
} & (
  | { kind: 'Current'; lastSync?: string }
  | { kind: 'Old'; lastSync: string; ageMs?: number | undefined }
  | {
      kind: 'Incomplete';
      cause: CopyOrigin['cause'] | 'deployment';
      /** The other cluster lacks data too. */
      hasDiverged?: true;
    }
  | { kind: 'NoClaims' }
  | { kind: 'Unknown'; lastSync?: string; isInFuture?: true }
);

/** A copy that a fresh read of its primary has shown to be old (P29.8). */
export interface OldCopy {
  cluster: string;
  lastSync: string;
}

export function parseOldCopy(text = ''): OldCopy | undefined {
  const value = parseJson(text);
  const { cluster, lastSync } = isObject(value) ? value : {};
  return typeof cluster === 'string' && typeof lastSync === 'string' ? { cluster, lastSync } : undefined;
}

/** The number of intervals after which a copy is old. */
export const OLD_AFTER_INTERVALS = 3;
const MAX_SKEW_MS = 60_000;

export function assessPeerCopy({
  cluster,
  intervalMs,
  report,
  answeredAt,
  origin,
  hasNoData,
}: CopyEvidence): PeerCopy {
  if (report?.hasClaims === false) return { cluster, kind: hasNoData === true ? 'Current' : 'NoClaims' };
  if (intervalMs === undefined) return { cluster, kind: 'Current' };
  if (report === undefined) return { cluster, kind: 'Unknown' };
  const lastSync = findLastWholeSync(report.lastSync, origin);
  if (lastSync === undefined) return { cluster, kind: 'Incomplete', cause: origin?.cause ?? 'deployment' };
  if (answeredAt === undefined) return { cluster, kind: 'Unknown', lastSync };
  const ageMs = answeredAt - Date.parse(lastSync);
  if (ageMs < -MAX_SKEW_MS) return { cluster, kind: 'Unknown', lastSync, isInFuture: true };
  if (intervalMs === 0 || ageMs <= OLD_AFTER_INTERVALS * intervalMs)
    return { cluster, kind: 'Current', lastSync };
  // The relocation no longer explains the lack of a sync, and a claim that was added since has no copy.
  if (report.lastSync === undefined) return { cluster, kind: 'Incomplete', cause: 'relocation' };
  return { cluster, kind: 'Old', lastSync, ageMs: Math.round(ageMs / 1000) * 1000 };
}

/** Whether a failover to such a copy starts without some or all of the application's data. */
export const lacksData = (copy: Pick<PeerCopy, 'kind'> | undefined): boolean =>
  copy?.kind === 'Incomplete' || copy?.kind === 'Old' || copy?.kind === 'NoClaims';

/** Whether the source has claims of which this copy has nothing. */
export const lacksWholeClaims = (copy: PeerCopy | undefined): boolean =>
  copy?.kind === 'NoClaims' || copy?.unprotected !== undefined;

/** The names must fit into the recorded plan. */
const MAX_NAMES_LENGTH = 400;

/** Adds the claims that are not replicated. Without them, even a current copy lacks data. */
export function withUnprotectedClaims(copy: PeerCopy, claims: readonly string[]): PeerCopy {
  let length = 0;
  const named = claims.filter((claim) => (length += claim.length + 3) <= MAX_NAMES_LENGTH);
  const unprotected =
    named.length < claims.length ? [...named, `${claims.length - named.length} more`] : named;
  return lacksData(copy)
    ? { ...copy, unprotected }
    : { cluster: copy.cluster, kind: 'NoClaims', unprotected };
}

/** Whether `D/no-data` gives up all that this copy lacks. */
export const isDeclaredLoss = (
  copy: PeerCopy | undefined,
  { hasNoData = false, expendableClaims = [] }: { hasNoData?: boolean; expendableClaims?: readonly string[] },
): boolean =>
  copy?.kind === 'NoClaims' &&
  (hasNoData || copy.unprotected?.every((claim) => expendableClaims.includes(claim)) === true);

function findLastWholeSync(reported: string | undefined, origin: CopyOrigin | undefined): string | undefined {
  const since = origin === undefined ? 0 : Date.parse(origin.at ?? '');
  if (Date.parse(reported ?? '') > since) return reported;
  return origin?.cause === 'relocation' ? origin.at : undefined;
}

/** For a lasting message. One that counted the age would cost a write at each poll. */
export const withoutAge = (copy: PeerCopy): PeerCopy =>
  copy.kind === 'Old' ? { ...copy, ageMs: undefined } : copy;

/** A sentence without a final period. */
export function describePeerCopy(copy: PeerCopy): string {
  if (copy.unprotected === undefined) return describeKind(copy);
  const missing = `${copy.cluster} has no data of the deployed claims ${copy.unprotected.join(', ')}, which spec.pvcSelector does not select`;
  return copy.kind === 'NoClaims' ? missing : `${describeKind(copy)}, and ${missing}`;
}

function describeKind(copy: PeerCopy): string {
  const subject = `the copy on ${copy.cluster}`;
  switch (copy.kind) {
    case 'Current':
      return `${subject} is current`;
    case 'Old': {
      const age = copy.ageMs === undefined ? 'more than three intervals' : formatDuration(copy.ageMs);
      return `${subject} is ${age} old: the last sync was at ${copy.lastSync}`;
    }
    case 'Incomplete':
      return copy.hasDiverged
        ? `${subject} and the one on its peer each have writes that the other lacks`
        : `${subject} is incomplete: no sync has completed since the ${copy.cause}`;
    case 'NoClaims':
      return `${copy.cluster} has none of the application's data, because spec.pvcSelector selects no claim`;
    case 'Unknown':
      if (copy.lastSync === undefined)
        return `the age of ${subject} is unknown: the primary has not reported`;
      return copy.isInFuture
        ? `the age of ${subject} is unknown: the last sync, at ${copy.lastSync}, lies in the future; check the clocks`
        : `the age of ${subject} is unknown: the primary does not answer, and last reported a sync at ${copy.lastSync}`;
  }
}
