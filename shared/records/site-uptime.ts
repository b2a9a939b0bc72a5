/**
 * Tells a site that was off from a process that was restarted (S10.12). The bridges and workers keep a pulse in the
 * ConfigMap `drover-journal`. One that starts, and finds a current pulse, takes over what the others know.
 */
import type { KubeClient } from '../../kube/client.js';
import { isForbidden } from '../../kube/error.js';
import { readJournalState, updateJournalState, type JournalState, type SitePulse } from './journal-state.js';

export interface SiteUptime {
  /** When the site came back, until it has found its claim in force or a person has released its runs. */
  backSince(): number | undefined;
  /** @param isInForce judges the site's claim by claims that have just been read */
  noteClaims(isInForce: (claim: string | undefined) => boolean): void;
}

interface UptimeDeps {
  kube: KubeClient;
  namespace: string;
  signal: AbortSignal;
  /** False for a worker, whose attempt would show in the audit log as a denied request. */
  mayCreate?: boolean;
}

const PULSE_MS = 2_000;
/** Two pulses may be 4 s apart, and the API server's clock is known to a second. */
const CURRENT_MS = 8_000;
/** A machine that was suspended keeps its processes. */
const SUSPENDED_MS = 30_000;
/** An installation's own RBAC may not let its workers write. */
const REFUSED_MS = 30_000;
/** Creation times are rounded down, and a new run must not pass for an old one. */
const ROUNDING_MS = 2_000;

const ageOf = (pulse: SitePulse | undefined, now: number): number =>
  pulse === undefined ? Infinity : Math.abs(now - Date.parse(pulse.time));

/** The earlier knowledge wins, and a site that was never off is the earliest. */
const earlierOf = (own: number | undefined, { backSince }: SitePulse): number | undefined =>
  own === undefined || backSince === undefined ? undefined : Math.min(own, Date.parse(backSince));

/** While the cluster does not answer, what a process knows stays true. */
function repeatUntil(signal: AbortSignal, call: () => Promise<void>, onTick?: () => void): void {
  let pending: Promise<unknown> | undefined;
  function tick(): void {
    onTick?.();
    pending ??= call()
      .catch(() => undefined)
      .finally(() => (pending = undefined));
  }
  const timer = setInterval(tick, PULSE_MS).unref();
  signal.addEventListener('abort', () => clearInterval(timer), { once: true });
  tick();
}

export function watchSiteUptime({ kube, namespace, signal, mayCreate }: UptimeDeps): SiteUptime {
  let since: number | undefined;
  let isInForce: Parameters<SiteUptime['noteClaims']>[0] | undefined;
  let awakeAt = 0;
  let refusedAt = 0;

  function noticeSleep(): void {
    if (Date.now() - awakeAt > SUSPENDED_MS) [since, isInForce] = [kube.now() - ROUNDING_MS, undefined];
    awakeAt = Date.now();
  }

  /** @returns the pulse to store, if one is due */
  function compare({ site, pulse }: JournalState): SitePulse | undefined {
    noticeSleep();
    const now = kube.now();
    if (pulse !== undefined && ageOf(pulse, now) < CURRENT_MS) since = earlierOf(since, pulse);
    if (isInForce?.(site.claim) === true) since = undefined;
    const backSince = since === undefined ? undefined : new Date(since).toISOString();
    const isDue = ageOf(pulse, now) >= PULSE_MS || backSince !== pulse?.backSince;
    return isDue ? { time: new Date(now).toISOString(), backSince } : undefined;
  }

  async function beat(): Promise<void> {
    const found = await readJournalState(kube, namespace);
    if (compare(found) === undefined || Date.now() - refusedAt < REFUSED_MS) return;
    const change = (state: JournalState): Partial<JournalState> => ({ pulse: compare(state) ?? state.pulse });
    await updateJournalState(kube, namespace, change, { mayCreate }).catch((error: unknown) => {
      if (isForbidden(error)) refusedAt = Date.now();
    });
  }

  repeatUntil(signal, beat, noticeSleep);
  return {
    backSince() {
      noticeSleep();
      return since;
    },
    noteClaims(judge) {
      noticeSleep();
      isInForce = judge;
    },
  };
}

/** For a site worker, which outlives the site that sends it tasks, and so cannot vouch for it. */
export function followSiteUptime({ kube, namespace, signal }: UptimeDeps): SiteUptime {
  let seen: SitePulse = { time: new Date(0).toISOString() };
  let silentSince: number | undefined;
  repeatUntil(signal, async () => {
    const { pulse } = await readJournalState(kube, namespace);
    if (pulse !== undefined && ageOf(pulse, kube.now()) < CURRENT_MS)
      [seen, silentSince] = [pulse, undefined];
  });
  return {
    backSince() {
      // What it has seen is up to one reading older than the pulse.
      if (ageOf(seen, kube.now()) >= CURRENT_MS + PULSE_MS) return (silentSince ??= kube.now() - ROUNDING_MS);
      return seen.backSince === undefined ? undefined : Date.parse(seen.backSince);
    },
    noteClaims: () => undefined,
  };
}

/** Every process adopts this pulse, because no other is earlier. */
export const releaseOpenRuns = (kube: KubeClient, namespace: string): Promise<JournalState> =>
  updateJournalState(kube, namespace, () => ({ pulse: { time: new Date(kube.now()).toISOString() } }));
