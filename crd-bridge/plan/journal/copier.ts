/** Keeps the copy under one claim current (S10.1). Every bridge replica does so, and all write the same names. */
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { baseRecordName, completeRecordName, type ClaimBase } from '../../../runtime/journal/claims.js';
import type { RecordName } from '../../../runtime/journal/names.js';
import { auditCategory, findUnneededRecords } from './audit.js';
import type { Backlog, PendingCopy } from './backlog.js';
import { COPIED_TYPES, copyReportKeys, copySealKeys, type CopiedCategory, type CopyDeps } from './copy.js';
import { createRecordIndex } from './record-index.js';
import { createRollbackGuard, type RollbackGuard } from './rollback-guard.js';
import type { Site } from './site.js';

export interface Copier extends CopyDeps {
  guard: RollbackGuard;
  /** How long the last audit took to list the records. */
  listSeconds(): number | undefined;
  /** @returns whether more is due at once */
  step(): Promise<boolean>;
}

export interface CopierDeps {
  site: Site;
  backlog: Backlog;
  listExecutions: () => readonly DRPlanExecution[];
  /** Set while a takeover restores finished runs. A half-restored one would hide its record under the older claim. */
  mayCopy: ((change: PendingCopy) => boolean) | undefined;
}

const AUDIT_MS = 300_000;
/** For what the bridge does not watch. */
const POLL_MS = 30_000;
const HEARTBEAT_MS = 10_000;

export const lagSecondsOf = (backlog: Backlog): number =>
  Math.max(0, Math.floor((Date.now() - backlog.oldest()) / 1000));

export function createCopier({ site, backlog, listExecutions, mayCopy }: CopierDeps, claim: string): Copier {
  const { kube, journal } = site;
  const { store, mode } = journal;
  const index = createRecordIndex(journal, claim);
  const deps = { kube, index };
  const guard = createRollbackGuard(site, index);
  let listSeconds: number | undefined;
  let unneeded = new Set<string>();
  /** The copy is whole once the backlog has nothing from before this time. */
  let incompleteUntil: number | undefined;

  const audit = atMostEvery(AUDIT_MS, async () => {
    const startedAt = Date.now();
    const names = await index.reload();
    listSeconds = Math.round((Date.now() - startedAt) / 1000);
    if (mayCopy === undefined && !names.includes(baseRecordName(claim)))
      await store.write(baseRecordName(claim), [] satisfies ClaimBase);
    const sealKeys = await copySealKeys(deps, site);
    for (const category of Object.keys(COPIED_TYPES) as CopiedCategory[])
      await auditCategory(deps, category, backlog);
    // A list is no snapshot, so two audits have to agree.
    const found = findUnneededRecords(index.all(), { executions: listExecutions(), sealKeys });
    const confirmed = found.filter(({ name }) => unneeded.has(name));
    const isReplaced = (record: RecordName): boolean =>
      index.versionsOf(record).some(({ name }) => name > record.name);
    await index.retireDeleted(confirmed.filter((record) => !isReplaced(record)));
    index.retire(confirmed);
    unneeded = new Set(found.map(({ name }) => name));
    incompleteUntil =
      mayCopy !== undefined || names.includes(completeRecordName(claim)) ? undefined : Date.now();
  });
  const poll = atMostEvery(POLL_MS, async () => {
    await copySealKeys(deps, site);
    await copyReportKeys(deps, site.namespace);
    await auditCategory(deps, 'drreports', backlog);
  });
  const beat = atMostEvery(HEARTBEAT_MS, () =>
    guard.writeHeartbeat({ time: new Date().toISOString(), mode, lagSeconds: lagSecondsOf(backlog) }),
  );

  return {
    ...deps,
    guard,
    listSeconds: () => listSeconds,
    async step() {
      await guard.assertClusterIsCurrent();
      await audit();
      await poll();
      const hasMore = await backlog.copyBatch(deps, mayCopy ?? (() => true));
      await guard.assertClusterIsCurrent();
      await beat();
      if (incompleteUntil !== undefined && backlog.oldest() > incompleteUntil) {
        await store.write(completeRecordName(claim), {});
        incompleteUntil = undefined;
      }
      await index.prune();
      return hasMore;
    },
  };
}

/** Work that has failed is due again at once. */
function atMostEvery(intervalMs: number, work: () => Promise<void>): () => Promise<void> {
  let dueAt = 0;
  return async () => {
    if (Date.now() < dueAt) return;
    await work();
    dueAt = Date.now() + intervalMs;
  };
}
