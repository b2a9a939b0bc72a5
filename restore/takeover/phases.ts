/** Moves a site through the phases of a takeover, as long as no other takeover has replaced this one. */
import type { KubeClient } from '../../kube/client.js';
import { readJournalState, updateJournalState, type SiteState } from '../../shared/records/journal-state.js';
import { RestoreError } from '../error.js';
import type { CatalogSource } from './catalog.js';
import { assertClaimHeld } from './claim.js';

export type ClaimedSite = SiteState & { claim: string };

const OWNER_CHECK_MS = 500;

/** The installation that takes over. */
export interface TakeoverSite extends CatalogSource {
  cluster: { kube: KubeClient };
  namespace: string;
}

export async function enterPhase(
  { store, cluster, namespace }: TakeoverSite,
  next: ClaimedSite,
  mayReplace = (site: SiteState): boolean => site.owner === next.owner,
): Promise<void> {
  await assertClaimHeld(store, next.claim);
  const written = await updateJournalState(cluster.kube, namespace, ({ site }) =>
    mayReplace(site) ? { site: next } : {},
  );
  await assertClaimHeld(store, next.claim);
  assertOwner(written.site, next);
}

function assertOwner(found: SiteState, own: ClaimedSite): void {
  if (found.owner !== own.owner)
    throw new RestoreError('another takeover has begun since, so this one has stopped', {
      hints: ['"drover doctor" shows whether this site is active'],
    });
}

/** A command that was overtaken would overwrite what has happened here since. */
export function createOwnerCheck(
  { cluster, namespace }: TakeoverSite,
  own: ClaimedSite,
): () => Promise<void> {
  let last = { at: 0, result: Promise.resolve() };
  return () => {
    if (Date.now() - last.at > OWNER_CHECK_MS)
      last = {
        at: Date.now(),
        result: readJournalState(cluster.kube, namespace).then(({ site }) => assertOwner(site, own)),
      };
    return last.result;
  };
}
