/** The records that the bridge writes for a run: its start, and the steps that start nested runs (S10.2). */
import { activityInfo, ApplicationFailure } from '@temporalio/activity';
import { listReferencedExecutions } from '../../../api/plan/runs/links.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Cacheable } from '../../../kube/informer.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import { decideWithoutJournal, type JournalVerdict } from '../../../runtime/journal/journal.js';
import { addressObject, nameRunRecord } from '../../../runtime/journal/names.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import {
  buildAttemptRecord,
  type AttemptEvent,
  type StartRecord,
} from '../../../workflows/plan/contract/journal.js';
import { getCachedObject } from '../../core/controller.js';
import { nestedFailedState } from '../nested/outcome.js';
import { buildStartedStatus, type RunToStart } from '../start/prepared-run.js';
import type { CachedExecution, DrDeps } from '../types.js';
import type { Copier } from './copier.js';
import { copyObject, copySealKeys, copySnapshot, type CopiedCategory } from './copy.js';
import { isWhole, type PlanJournal } from './plan-journal.js';
import { COPY_CONCURRENCY } from './record-index.js';
import { HOLD_MESSAGE, readRunTerms } from '../../../runtime/journal/hold.js';
import { HELD } from '../../../workflows/plan/contract/tasks.js';

function requireCopier(journal: PlanJournal): Copier {
  const copier = journal.copier();
  if (copier === undefined)
    throw new Error(
      `this installation has not been able to claim the journal at ${journal.site.journal.store.url}`,
    );
  return copier;
}

/** Stores all that a takeover needs to continue or revert a run, before the run can act. */
export async function recordStart(
  deps: DrDeps,
  toStart: RunToStart,
  snapshot: Snapshot,
): Promise<JournalVerdict> {
  const { journal, caches, sealer } = deps;
  const { run } = toStart;
  if (journal === undefined || run.journal === undefined) return { kind: 'stored' };
  const { site } = journal;
  const name = nameRunRecord(run.journal.claim, run.uid);
  return site.journal.beforeEffect(run.journal, async () => {
    const copier = requireCopier(journal);
    await copier.guard.assertClusterIsCurrent();
    const copyChanged = (category: CopiedCategory, objects: readonly Cacheable[]): Promise<void> =>
      forEachWithLimit(
        objects.filter(({ metadata }) => !copier.index.has(addressObject(category, metadata))),
        COPY_CONCURRENCY,
        ({ metadata }) => copyObject(copier, category, metadata),
      );
    const workflows = Object.keys(snapshot.workflows).flatMap(
      (key) => getCachedObject(caches.workflows, key) ?? [],
    );
    await Promise.all([
      copier.index.has({ category: 'seal-ring', id: sealer.keyId(), version: '1' }) ||
        copySealKeys(copier, site),
      copySnapshot(copier, run.snapshot),
      copyObject(copier, 'drplans', run.plan),
      copyObject(copier, 'drplanexecutions', run),
      copyChanged('drworkflows', workflows),
      copyChanged(
        'drplanexecutions',
        listEarlierRuns(caches, run).filter((one) => isWhole(site.role(), one)),
      ),
    ]);
    // Reading the replication lag may take long, and must not delay the run.
    const objectives = await Promise.race([toStart.objectives, Promise.resolve(undefined)]);
    const record: StartRecord = {
      kind: 'start',
      execution: `${run.namespace}/${run.name}`,
      status: buildStartedStatus(deps, toStart, { runId: '', objectives }),
    };
    await site.journal.store.write(name, record);
  });
}

/** The plan's previous run, and the runs that this one continues or undoes, with those nested in them. */
function listEarlierRuns(
  { plans, executions, graph }: DrDeps['caches'],
  run: RunIdentity,
): CachedExecution[] {
  const { namespace } = run;
  const previous = plans
    .get(namespace, run.plan.name)
    ?.status?.executionHistory?.find(({ uid }) => uid !== run.uid);
  const names = new Set([run.name, previous?.name ?? run.name]);
  for (const name of names) {
    const execution = executions.get(namespace, name);
    if (execution === undefined) continue;
    for (const other of listReferencedExecutions(execution)) names.add(other);
    for (const child of graph.nestedIn(namespace, execution.metadata)) names.add(child.metadata.name);
  }
  return [...names].slice(1).flatMap((name) => executions.get(namespace, name) ?? []);
}

/** Surrounds one poll of a Plan or Terraform action. A poll can be repeated, so waiting is left to Temporal's retries. */
export async function recordNestedPoll(
  { journal }: Pick<DrDeps, 'journal'>,
  { task, known, knownRun, stop, isTimeout, abandon }: NestedTask,
  poll: () => Promise<NestedState>,
): Promise<NestedState> {
  const { run, round } = task;
  if (run.journal === undefined) return poll();
  const terms = readRunTerms(run, run.journal);
  if (isTimeout === true && abandon !== true && journal?.site.journal.holds(terms) === true)
    throw heldFailure();
  // A stop starts nothing, and must not wait for the bucket.
  if (stop === true) return poll();
  const prepareWrite = (event: AttemptEvent): (() => Promise<void>) => {
    const [name, record] = [
      nameRunRecord(terms.claim, run.uid),
      buildAttemptRecord(task, activityInfo(), event),
    ];
    return async () => journal?.site.journal.store.write(name, record);
  };
  const isFirst = (known ?? knownRun) === undefined;
  const verdict =
    (await journal?.site.journal.beforeEffect(
      terms,
      isFirst ? prepareWrite({ kind: 'intent', round }) : undefined,
    )) ?? decideWithoutJournal(terms, 'this bridge has no --journal-url');
  retryUnlessDecided(verdict);
  if (verdict.kind === 'refused' && isFirst)
    return nestedFailedState(
      { reason: 'JournalUnavailable', message: verdict.message },
      activityInfo().attempt > 1 ? 'Unknown' : 'None',
    );

  const state = await poll();
  if (state.kind === 'waiting' || journal === undefined) return state;
  const { outcome } = state;
  const name = outcome.phase === 'Skipped' ? undefined : outcome.outputs?.planExecutionRef?.name;
  const write = prepareWrite({ kind: 'outcome', outcome: { ...outcome, round, retryCount: 0 } });
  retryUnlessDecided(
    await journal.site.journal.afterEffect(terms, async () => {
      if (name !== undefined)
        await copyObject(requireCopier(journal), 'drplanexecutions', { namespace: run.namespace, name });
      await write();
    }),
  );
  return state;
}

const heldFailure = (): ApplicationFailure => ApplicationFailure.nonRetryable(HOLD_MESSAGE, HELD);

function retryUnlessDecided(verdict: JournalVerdict): void {
  if (verdict.kind === 'wait' && verdict.isHeld === true) throw heldFailure();
  if (verdict.kind === 'wait' || verdict.kind === 'superseded')
    throw ApplicationFailure.retryable(verdict.message, 'JournalUnavailable');
}
