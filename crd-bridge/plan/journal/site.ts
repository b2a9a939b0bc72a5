/** Decides from the claims whether this installation is active or a standby (S10.5). */
import { canonicalJson } from '../../../api/core/json.js';
import type { KubeClient } from '../../../kube/client.js';
import {
  readJournalState,
  updateJournalState,
  type SiteState,
} from '../../../shared/records/journal-state.js';
import {
  claimClusterOf,
  claimRecordName,
  describeTakeover,
  findNewerClaim,
  formatClaim,
  placeClaim,
  type ClaimRecord,
} from '../../../runtime/journal/claims.js';
import { describeMissingClaim, type Journal } from '../../../runtime/journal/journal.js';

export type SiteRole =
  | {
      kind: 'active';
      claim: string;
      /** False until the bucket has accepted a new installation's claim. */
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
  const { phase, claim: held, restored } = discardForeignState(deps, stored);
  const claim = held ?? formatClaim(1, deps.cluster);
  const fence = deps.journal.whenSuperseded(claim);
  const isFirst = phase === undefined && !deps.standby && claims.every((one) => one === claim);
  if ((isFirst || phase === 'Active' || phase === 'Restoring') && !fence.aborted)
    return { kind: 'active', claim, isConfirmed: !isFirst, restored };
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
  if (claims.includes(claim)) return { ...state, url: store.url };
  if (claims.length > 0 || phase === 'Claimed') throw new Error(describeMissingClaim(store, claim));
  // A standby at the earlier URL could take over without stopping this site.
  if ((state.url ?? store.url) !== store.url)
    throw new Error(
      `${store.url} is empty, and this installation's journal is at ${state.url}; correct --journal-url or, to begin a new journal, run "drover takeover" here`,
    );
  // The bucket has been emptied, or a user has confirmed the move.
  await placeClaim(store, claim, { journal });
  return state;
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
