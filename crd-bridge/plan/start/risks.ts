/** Checks before the first write of a revert or a continuation that it has the consent that it needs, and no other (S16.8, S16.9). */
import { checkConsent, formatRisk, isUndoRisk, parseRisk } from '../../../api/plan/consent.js';
import type { ConsentRefusal, Risk } from '../../../api/plan/consent.js';
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import { findParentReference, isOpenRun, nestingOf } from '../../../api/plan/runs/links.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { mayHaveUnobserved } from '../../../api/plan/undo/effects.js';
import { isMissingUndo, listPassedSteps, MISSING_UNDO_RISK } from '../../../api/plan/undo/missing-undo.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { listRevertRisks } from '../application/revert.js';
import { readLiveExecution } from '../executions.js';
import { listSilentTargets } from '../read-back/given-up-targets.js';
import { listBlockedReturns } from '../read-back/blocked-returns.js';
import { readNestedRuns } from '../read-back/subjects.js';
import { previewRevert } from '../read-back/preview-controller.js';
import type { ReadBackDeps } from '../read-back/request.js';
import { isWorthReverting } from './revert-target.js';
import { compileWork } from './work.js';
import { readSnapshot, type WorkSource } from './work-source.js';
import type { UndoStep } from '../../../api/plan/snapshot/run.js';
import { passChoicesOn } from '../../../api/plan/undo/revert-choices.js';
import type { DrDeps } from '../types.js';
import { listContestedUndos } from './contested-undos.js';

type Deps = ReadBackDeps & Pick<DrDeps, 'writer'>;

/** A run to revert, with the earlier attempts that are reverted after it. */
interface Undone {
  target: DRPlanExecution;
  snapshot: Snapshot;
  attempts?: readonly DRPlanExecution[];
}

/**
 * A nested execution is checked with its parent, except for its own attempts. A new run makes this check in its workflow.
 *
 * @throws StartRejectedError if a revert cannot be compiled
 */
export async function checkStartRisks(
  deps: Deps,
  execution: DRPlanExecution,
  { target, attempts = [], predecessor, snapshot }: WorkSource,
): Promise<ConsentRefusal | undefined> {
  if (isSkipAllRevert(execution.spec)) return undefined;
  if (nestingOf(execution) !== undefined) {
    const contested = target && (await listContestedUndos(deps, execution, { target, attempts, snapshot }));
    const moved = target && listRevertRisks(deps, target, snapshot, attempts);
    return checkConsent(execution.spec.accept ?? [], [...(contested ?? []), ...(moved ?? [])], () => false);
  }
  if (target !== undefined) return checkRevertRisks(deps, execution, { target, attempts, snapshot });
  const { unaccepted = [], phase } = predecessor?.status ?? {};
  const asked = [...unaccepted, ...(predecessor?.spec.accept ?? [])].map((entry) => ({ entry }));
  // A run that has failed for another cause may not have reached the step that an entry is meant for.
  const isChecked = phase === 'Succeeded' || unaccepted.length > 0;
  return checkConsent(execution.spec.accept ?? [], asked, () => isChecked);
}

async function checkRevertRisks(
  deps: Deps,
  revert: DRPlanExecution,
  undone: Undone,
): Promise<ConsentRefusal | undefined> {
  const { spec, metadata } = revert;
  const { target, snapshot, attempts = [] } = undone;
  const { accept = [] } = spec;
  const occasion = `start ${metadata.uid}`;
  const [earlier, missing, contested, silent, blocked, preview] = await Promise.all([
    accept.length === 0 ? [] : listEarlierConsent(deps, target),
    listMissingUndos(deps, undone, isUndoFollowed(revert, target), spec),
    listContestedUndos(deps, revert, undone),
    Promise.all([target, ...attempts].map((run) => listSilentTargets(deps, run, occasion))),
    listBlockedReturns(deps, [target, ...attempts], spec, occasion),
    accept.every(isUndoRisk) ? undefined : previewRevert(deps, target, occasion),
  ]);
  const kept = (preview?.steps ?? []).flatMap(({ unaccepted = [] }) =>
    unaccepted.map((entry) => ({ entry })),
  );
  const hasUnread =
    preview?.omitted !== undefined ||
    preview?.steps.some(({ undo }) => undo === 'NotChecked' || undo === 'Rollback') === true;
  const hasTerraform = Object.values(snapshot.workflows).some((workflow) =>
    workflow.spec.actions.some(({ type }) => type === 'Terraform' || type === 'Plan'),
  );
  // The revert of an earlier attempt inherits entries that are meant for the newer run.
  const isInherited = findParentReference(revert) !== undefined;
  const isChecked = (entry: string): boolean =>
    !isInherited &&
    (isUndoRisk(entry) || !(hasUnread || (hasTerraform && parseRisk(entry).reason === 'DestroysResource')));
  return checkConsent(
    accept,
    [
      ...listRevertRisks(deps, target, snapshot, attempts),
      ...missing,
      ...contested,
      ...silent.flat(),
      ...blocked,
      ...kept,
      ...earlier,
    ],
    isChecked,
  );
}

/** A revert repeats the entries of the one that it resumes, which may have deleted their objects already, and adds those that it lacked. */
async function listEarlierConsent({ caches, kube }: Deps, { metadata }: DRPlanExecution): Promise<Risk[]> {
  const { namespace, name } = metadata;
  const reverts = await Promise.all(
    caches.graph
      .followersOf(namespace, name)
      .filter((run) => run.spec.operationType === 'Revert' && !isOpenRun(run))
      .map((run) => readLiveExecution(kube, namespace, run.metadata.name)),
  );
  return reverts
    .flatMap((revert) =>
      revert?.status?.temporal === undefined
        ? []
        : [...(revert.spec.accept ?? []), ...(revert.status.unaccepted ?? [])],
    )
    .map((entry) => ({ entry }));
}

/** If a user reverts a nested run alone, the revert of its parent will pass it later. */
export function isUndoFollowed(revert: DRPlanExecution, target: DRPlanExecution): boolean {
  const nesting = nestingOf(revert);
  return nesting === undefined ? nestingOf(target) !== undefined : nesting.isFollowed === true;
}

async function listMissingUndos(
  deps: Deps,
  { target, snapshot, attempts = [] }: Undone,
  isFollowed: boolean,
  { skipActions, undoUnknown }: Pick<DRPlanExecutionSpec, 'skipActions' | 'undoUnknown'>,
): Promise<Risk[]> {
  const request = { skipActions, undoUnknown };
  const plan = (followed: boolean, choices = request): UndoStep[] =>
    compileWork(snapshot, target, choices, { isFollowed: followed, attempts }).input.undo.flatMap(
      ({ steps }) => steps,
    );
  const steps = plan(isFollowed);
  const stops = new Set(steps.filter(isMissingUndo).map(({ at }) => positionOf(at)));
  // A user may also accept a missing undo that stops nothing, so that the revert exits with 0.
  const all = new Set(
    (isFollowed ? steps : plan(true)).filter(isMissingUndo).map(({ at }) => positionOf(at)),
  );
  const planned = new Set(steps.map(({ at }) => positionOf(at)));
  const whole = mayHaveUnobserved(target.status) ? plan(isFollowed, { ...request, undoUnknown: true }) : [];
  const unknown = new Set(
    listPassedSteps(whole, ({ at }) => planned.has(positionOf(at)), isFollowed).map(({ at }) =>
      positionOf(at),
    ),
  );
  const own = listPlacedActions(target.status?.stageStatuses ?? []).flatMap(
    ({ position, path, name, type }): Risk[] => {
      const entry = formatRisk('NoRollback', `${target.spec.planRef}/${path}`);
      if (all.has(position))
        return [{ entry, refusal: stops.has(position) ? describeMissingUndo(name, type) : undefined }];
      return unknown.has(position) ? [{ entry, refusal: describeUnknown(name) }] : [];
    },
  );
  const listOf = async (
    run: DRPlanExecution,
    followed: boolean,
    older: readonly DRPlanExecution[],
    choices: object,
  ): Promise<Risk[]> => {
    const {
      status: { snapshotRef } = {},
      metadata: { namespace = 'default' },
    } = run;
    if (snapshotRef === undefined || (!isWorthReverting(run) && older.length === 0)) return [];
    const inner = {
      target: run,
      attempts: older,
      snapshot: await readSnapshot(deps, { ...snapshotRef, namespace }),
    };
    return listMissingUndos(deps, inner, followed, { ...choices, undoUnknown });
  };
  const further: Risk[] = [];
  for (const step of steps.filter(({ input }) => input.type === 'Plan' && input.rollback === undefined))
    for (const run of await readNestedRuns(deps, target, positionOf(step.at)))
      further.push(...(await listOf(run, step.isFollowed === true, [], {})));
  const [next, ...older] = attempts;
  if (next !== undefined)
    further.push(...(await listOf(next, isFollowed, older, passChoicesOn(request, target, attempts))));
  return [...own, ...further];
}

const describeUnknown = (name: string): string =>
  `action "${name}" may have run after the last known status, and ${MISSING_UNDO_RISK}, so revert with --undo-unknown to undo it too, or check its target first`;

const describeMissingUndo = (name: string, type: string | undefined): string =>
  type === 'Approval'
    ? `Approval "${name}" stands for work that a revert cannot undo, so fail back with a plan for the other direction, or undo that work by hand first`
    : `${type ?? ''} action "${name}" has no undo, and ${MISSING_UNDO_RISK}, so undo it by hand first`;
