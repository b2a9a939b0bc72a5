/** Points the links to deleted runs at their copies, and deletes the copies that are no longer needed (S5.68). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { canonicalJson } from '../../../api/core/json.js';
import { originalNameOf } from '../../../api/plan/runs/copy-name.js';
import { isOpenRun, nestingOf, parentLinkOf } from '../../../api/plan/runs/links.js';
import { createCacheSubset } from '../../../kube/cache-index.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { Sweep } from '../../core/controller.js';
import { deleteIfUnchanged } from '../../core/delete-if-unchanged.js';
import { refOf } from '../../core/object-ref.js';
import { readLiveExecution } from '../executions.js';
import { executionLogFields } from '../log-fields.js';
import { createRetentionView } from '../retention/retention.js';
import type { CachedExecution, DrDeps } from '../types.js';
import {
  awaitsDeletion,
  EXECUTION,
  isKeptCopy,
  listSources,
  PENDING_COPY_MS,
  relinkPlanStatus,
  withLinksToCopies,
  type CopiesByUid,
} from './copies.js';
import { decideKeep, describeOverLimit } from './rules.js';

type Deps = Pick<DrDeps, 'caches' | 'events' | 'kube' | 'log' | 'writer'>;

const LINK_INTERVAL_MS = 200;
const RETRY_MS = 2_000;

/** @param options.intervalMs between the checks for copies to delete */
export function createCopySweeps(
  deps: Deps,
  options: { intervalMs: number; mayAct: () => boolean },
): Sweep[] {
  const { caches, log } = deps;
  const listCopies = createCacheSubset(caches.executions, isKeptCopy);
  let linked = new Set<string | undefined>();
  let unneeded = new Set<string | undefined>();

  async function linkCopies(): Promise<void> {
    const copies = listCopies().filter((copy) => !awaitsDeletion(caches.executions, copy));
    linked = new Set(copies.map(({ metadata }) => metadata.uid).filter((uid) => linked.has(uid)));
    for (const copy of copies) {
      const { namespace, uid } = copy.metadata;
      if (linked.has(uid) || copy.status === undefined) continue;
      const byUid = mapSources(copies.filter(({ metadata }) => metadata.namespace === namespace));
      if (await linkCopy(deps, copy, byUid)) linked.add(uid);
    }
  }

  // Two checks have to agree, so that the user who watches a revert can still read the result on its target.
  async function deleteCopies(): Promise<void> {
    const before = unneeded;
    unneeded = new Set();
    for (const copy of listCopies()) {
      const cause = findDeletionCause(deps, copy);
      if (cause === undefined) continue;
      const { namespace, name, uid } = copy.metadata;
      unneeded.add(uid);
      if (!before.has(uid) || !(await deleteIfUnchanged(deps.kube, EXECUTION, copy.metadata))) continue;
      log.info({ ...executionLogFields(copy), cause }, 'removed the copy of a deleted execution');
      const plan = caches.plans.get(namespace, copy.spec.planRef);
      if (cause !== 'overLimit' || plan === undefined) continue;
      const message = describeOverLimit(name);
      deps.events.record(plan, {
        type: 'Normal',
        reason: 'ExecutionsRemoved',
        action: 'Remove',
        message,
        key: name,
      });
    }
  }

  const repeat = (work: () => Promise<void>, intervalMs: number): Sweep => ({
    async run(signal) {
      for (; !signal.aborted; await sleepUnlessAborted(intervalMs, signal))
        if (options.mayAct())
          await work().catch((error: unknown) => {
            log.warn({ err: error }, 'could not update the copies of deleted executions; retrying');
            return sleepUnlessAborted(RETRY_MS, signal);
          });
    },
  });
  return [repeat(linkCopies, LINK_INTERVAL_MS), repeat(deleteCopies, options.intervalMs)];
}

const mapSources = (copies: readonly CachedExecution[]): CopiesByUid =>
  new Map(
    copies.flatMap((copy) =>
      listSources(copy).map(({ uid }) => [uid, { name: copy.metadata.name, uid: copy.metadata.uid ?? '' }]),
    ),
  );

function findDeletionCause({ caches, kube }: Deps, copy: CachedExecution): string | undefined {
  const { namespace, annotations, finalizers = [] } = copy.metadata;
  if (awaitsDeletion(caches.executions, copy))
    return Date.parse(annotations?.[ANNOTATIONS.used] ?? '') < kube.now() - PENDING_COPY_MS
      ? 'notDeleted'
      : undefined;
  // It is not known yet which runs an open one builds on or reverts.
  if (finalizers.length > 0 && annotations?.[ANNOTATIONS.heldFor] !== undefined) return undefined;
  if (caches.graph.openOfPlan(namespace, copy.spec.planRef).length > 0) return undefined;
  const decision = decideKeep(createRetentionView(caches), copy);
  return decision === 'keep' ? undefined : decision;
}

/** @returns false if links remain that a run may still write or need */
async function linkCopy(deps: Deps, copy: CachedExecution, copies: CopiesByUid): Promise<boolean> {
  const { caches, writer } = deps;
  const { namespace } = copy.metadata;
  const plan = caches.plans.get(namespace, copy.spec.planRef);
  const sources = listSources(copy).map(({ uid }) => uid);
  if (sources.includes(plan?.status?.currentExecution?.uid ?? '')) return false;
  const related = listRelatedRuns(deps, copy, sources);
  if (plan !== undefined)
    await writer.status(
      caches.plans,
      refOf(plan),
      ({ status }) => status && relinkPlanStatus(status, copies),
    );
  // Only its workflow writes the status of an open run.
  if (related.some(isOpenRun)) return false;
  for (const run of related) {
    await writer.status(caches.executions, refOf(run), ({ status }) => withLinksToCopies(status, copies));
    await linkParent(deps, run, copies);
  }
  return true;
}

/** The copy, the runs whose cached fields link to its sources, and its parent, whose actions do. */
function listRelatedRuns({ caches }: Deps, copy: CachedExecution, sources: string[]): CachedExecution[] {
  const { namespace } = copy.metadata;
  const parent = originalNameOf(parentLinkOf(copy)?.name ?? '');
  return caches.executions.list().filter((run) => {
    if (run.metadata.namespace !== namespace) return false;
    const { continues, continuedBy, reversedBy } = run.status ?? {};
    const parts = continues?.parts ?? [];
    const links = [...parts, continuedBy, reversedBy, nestingOf(run)?.parent, parentLinkOf(run)];
    return (
      run.metadata.uid === copy.metadata.uid ||
      links.some((link) => sources.includes(link?.uid ?? '')) ||
      [run.metadata, ...parts].some(({ name }) => originalNameOf(name) === parent)
    );
  });
}

/** After a restore, the annotation has the parent's earlier UID, and only the owner has the current one. */
async function linkParent({ kube }: Deps, cached: CachedExecution, copies: CopiesByUid): Promise<void> {
  const nesting = nestingOf(cached);
  const owners = cached.metadata.ownerReferences ?? [];
  const parent = [nesting?.parent, ...owners]
    .map((link) => copies.get(link?.uid ?? '') ?? [...copies.values()].find(({ uid }) => uid === link?.uid))
    .find(Boolean);
  if (nesting === undefined || parent === undefined) return;
  const { namespace, name, uid } = cached.metadata;
  const ownerReferences = [{ ...EXECUTION, ...parent, controller: true, blockOwnerDeletion: true }];
  if (canonicalJson([owners, nesting.parent]) === canonicalJson([ownerReferences, parent])) return;
  if ((await readLiveExecution(kube, namespace, name))?.metadata.uid !== uid) return;
  const annotations = { [ANNOTATIONS.nestedIn]: JSON.stringify({ ...nesting, parent }) };
  await kube.patch(
    { ...EXECUTION, namespace, name },
    { metadata: { uid, annotations, ownerReferences } },
    { kind: 'merge' },
  );
}
