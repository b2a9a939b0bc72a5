/** Decides from the claims whether this installation is active or a standby (S10.5). */
import { canonicalJson } from '../../../api/core/json.js';
import type { KubeClient } from '../../../kube/client.js';
import {
  awaitsLateClaim,
  readJournalState,
  updateJournalState,
  type SiteState,
} from '../../../shared/records/journal-state.js';
import {
  claimClusterOf,
  claimNumberOf,
  claimRecordName,
  describeTakeover,
  findNewerClaim,
  formatClaim,
  isLateClaim,
  placeClaim,
  type ClaimRecord,
} from '../../../runtime/journal/claims.js';
import { describeMissingClaim, type Journal } from '../../../runtime/journal/journal.js';
import type { JournalMode } from '../../../runtime/journal/settings.js';
import { placeLateClaim } from './late-claim.js';

export type SiteRole =
  | {
      kind: 'active';
      claim: string;
      /** The mode of the runs that start now. */
      mode: JournalMode;
      /** False until the bucket has accepted the claim of a new installation, or of a takeover without the journal. */
      isConfirmed: boolean;
      /** Set while a takeover restores finished runs: the UIDs of those that are whole. */
      restored: readonly string[] | undefined;
    }
  | { kind: 'standby'; message: string; wasActive: boolean };

export interface Site extends SiteDeps {
  role(): SiteRole;
  /** Reads the role again. Call it before a decision that cannot be taken back. */
  readRole(): Promise<SiteRole>;
  /**
   * Compares the role with the claims, and stores a change.
   *
   * @returns the claims
   */
  reconcile(): Promise<string[]>;
}

export interface SiteDeps {
  journal: Journal;
  kube: KubeClient;
  namespace: string;
  cluster: string;
  standby: boolean;
  /** Reloads the seal keyring, and returns its keys in base64 by ID. */
  readSealKeys: () => Promise<Record<string, string>>;
}

export async function openSite(deps: SiteDeps): Promise<Site> {
  const { journal, kube, namespace } = deps;
  const read = async (): Promise<SiteState> => (await readJournalState(kube, namespace)).site;
  let state = await read();
  let claims = (await journal.readClaims()) ?? [];
  return {
    ...deps,
    role: () => toRole(deps, state, claims),
    readRole: async () => toRole(deps, (state = await read()), claims),
    async reconcile() {
      // A takeover writes its claim before the state, so they are read in the opposite order.
      const before = (state = await read());
      const found = (await journal.readClaims()) ?? (await journal.awaitClaims());
      claims = found;
      const next = await advance(deps, discardForeignState(deps, before), found);
      if (!isSame(next, before))
        state = (
          await updateJournalState(kube, namespace, ({ site }) =>
            isSame(site, before) ? { site: next } : {},
          )
        ).site;
      return found;
    },
  };
}

const isSame = (a: SiteState, b: SiteState): boolean => canonicalJson(a) === canonicalJson(b);

function discardForeignState({ journal, cluster }: SiteDeps, state: SiteState): SiteState {
  // Correcting a wrong URL is enough for an installation that never held a claim.
  if (state.claim === undefined) return state.url === journal.store.url ? state : {};
  // The ConfigMap has been restored into another cluster.
  return claimClusterOf(state.claim) === cluster
    ? state
    : { phase: 'Standby', journal: state.journal, url: journal.store.url };
}

function toRole(deps: SiteDeps, stored: SiteState, claims: readonly string[]): SiteRole {
  const state = discardForeignState(deps, stored);
  const { phase, claim: held, restored } = state;
  const isLate = awaitsLateClaim(state);
  const claim = held ?? formatClaim(1, deps.cluster);
  const fence = deps.journal.whenSuperseded(claim);
  const isFirst = phase === undefined && !deps.standby && claims.every((one) => one === claim);
  if ((isFirst || phase === 'Active' || phase === 'Restoring') && !fence.aborted)
    return {
      kind: 'active',
      claim,
      mode: isLate ? 'BestEffort' : deps.journal.mode,
      isConfirmed: !isFirst && !isLate,
      restored,
    };
  const message = `this installation is a standby${explainStandby(held, claims, phase)}; to make it active, run "drover takeover"`;
  return { kind: 'standby', message, wasActive: held !== undefined };
}

function explainStandby(
  held: string | undefined,
  claims: readonly string[],
  phase: SiteState['phase'],
): string {
  const newest = claims.at(-1);
  if (newest === undefined) return '';
  if (held === undefined) return ` of cluster ${claimClusterOf(newest)}`;
  if (findNewerClaim(claims, held) !== undefined) return `, because ${describeTakeover(newest)}`;
  if (isLateClaim(held) && claims.some((one) => one !== held && claimNumberOf(one) === claimNumberOf(held)))
    return ', because another takeover has claimed the journal at the same time';
  return phase === 'Claimed'
    ? ', and its takeover has not finished'
    : ', because the journal is newer than this cluster, as after a restore of etcd';
}

async function advance(deps: SiteDeps, state: SiteState, claims: readonly string[]): Promise<SiteState> {
  const { store } = deps.journal;
  const { claim, phase, journal = '' } = state;
  if (claim === undefined) return join(deps, state, claims);
  if (phase === 'Standby' || deps.journal.whenSuperseded(claim).aborted)
    return { phase: 'Standby', claim, journal };
  if (claims.length === 0 && phase !== 'Claimed') assertMoveIsConfirmed(state, store.url);
  if (awaitsLateClaim(state)) return placeLateClaim(store, { ...state, claim, journal }, claims);
  if (claims.includes(claim)) return { ...state, url: store.url };
  // The site that took over has moved the journal to a bucket without the earlier claims.
  const newer = findNewerClaim(claims, claim);
  if (newer !== undefined && (await store.read<ClaimRecord>(claimRecordName(newer)))?.journal === journal)
    return { phase: 'Standby', claim, journal };
  if (claims.length > 0 || phase === 'Claimed') throw new Error(describeMissingClaim(store, claim));
  // The bucket has been emptied, or a user has confirmed the move.
  await placeClaim(store, claim, { journal });
  return state;
}

/** A standby at the earlier URL could take over without stopping this site. */
function assertMoveIsConfirmed({ url: earlier }: SiteState, url: string): void {
  if ((earlier ?? url) !== url)
    throw new Error(
      `${url} is empty, and this installation's journal is at ${earlier}; correct --journal-url or, to begin a new journal, run "drover takeover" here`,
    );
}

/** The first installation that is no standby claims an empty bucket. */
async function join(deps: SiteDeps, state: SiteState, claims: readonly string[]): Promise<SiteState> {
  const { store } = deps.journal;
  const role = toRole(deps, state, claims);
  if (role.kind === 'active') {
    const { claim } = role;
    const rivals = await placeClaim(store, claim, { journal: deps.cluster });
    return rivals.length === 0 ? { phase: 'Active', claim, journal: deps.cluster, url: store.url } : state;
  }
  const newest = claims.at(-1);
  if (newest === undefined || state.journal !== undefined) return state;
  // The role is stored first, because it must not depend on having the right key.
  if (state.phase === undefined) return { phase: 'Standby', url: store.url };
  return { ...state, journal: (await store.read<ClaimRecord>(claimRecordName(newest)))?.journal };
}
