/** Builds a run's operations from its pin and stored artifacts (T5.1, T6.3). */
import { sha256 } from '../../../../api/core/sha256.js';
import type { EngineIdentity } from '../../../../api/terraform/engine/engine.js';
import type { Operation } from '../../../../api/terraform/operation/operation.js';
import type { OperationResult } from '../../../../api/terraform/operation/result.js';
import type {
  ArtifactName,
  Digest,
  OperationId,
  OperationKind,
} from '../../../../api/terraform/operation/terms.js';
import { planDigest } from '../../../../api/terraform/plans/digest.js';
import type { PlanFacts } from '../../../../api/terraform/plans/facts.js';
import type { RunPin, RunSnapshot } from '../../../../api/terraform/run-pin.js';
import type { ArtifactRow, OperationRow } from '../../store/rows.js';
import type { StateStore } from '../../store/state-store.js';
import { RequestRefused } from '../http/refusal.js';

export interface PinnedRun {
  pin: RunPin;
  workspace: string;
  isOver: boolean;
}

/** A stored plan that the engine completed successfully. */
export interface StoredPlan {
  digest: Digest;
  facts: PlanFacts;
  engine: EngineIdentity;
}

/** @throws StoreRefused `UnknownRun` */
export async function readPinnedRun({ runs }: StateStore, run: string): Promise<PinnedRun> {
  const { pin, workspace, endedAt } = await runs.pinOf(run);
  return { pin: pin as RunPin, workspace, isOver: endedAt !== undefined };
}

/** Reads a run's snapshot. Returns undefined if it has not been taken yet. */
export const readRunSnapshot = async ({ runs }: StateStore, run: string): Promise<RunSnapshot | undefined> =>
  (await runs.once(run, 'snapshot')) as RunSnapshot | undefined;

export async function findRunArtefact(
  { runs }: StateStore,
  run: string,
  name: string,
): Promise<ArtifactRow | undefined> {
  return (await runs.artefacts(run)).find((row) => row.name === name);
}

/** Returns the latest plan of a run, or undefined if there is no plan to apply. */
export async function findStoredPlan(store: StateStore, run: string): Promise<StoredPlan | undefined> {
  const { pin } = await readPinnedRun(store, run);
  const snapshot = await readRunSnapshot(store, run);
  const artefacts = new Map((await store.runs.artefacts(run)).map((row) => [row.name, row]));
  const result = lastPlanResult(await store.operations.ofRun(run));
  const [planFile, variables] = [artefacts.get('planFile'), artefacts.get('variables')];
  if (snapshot === undefined || planFile === undefined || variables === undefined) return undefined;
  if (result?.plan === undefined || result.engine === undefined) return undefined;
  const lockFile = artefacts.get('planLockFile')?.digest;
  const directory = artefacts.get('planDirectory')?.digest;
  const keyedDrift = artefacts.get('driftFingerprint')?.keyed;
  // A keyed digest starts with the key's name, for which status has no room.
  const driftDigest = keyedDrift === undefined ? undefined : sha256(keyedDrift);
  const { archive, lineage, serial } = snapshot;
  const { targets, replace, isDestroy } = pin;
  const digest = planDigest({
    run,
    planFile: planFile.digest,
    archive,
    variables: variables.keyed,
    ...(lockFile !== undefined && { lockFile }),
    ...(directory !== undefined && { directory }),
    engine: result.engine,
    lineage,
    serial,
    targets,
    replace,
    isDestroy,
  });
  return {
    digest,
    facts: { ...result.plan, ...(driftDigest !== undefined && { driftDigest }) },
    engine: result.engine,
  };
}

/** Returns the result of the last plan operation, if it has ended. */
function lastPlanResult(operations: readonly OperationRow[]): OperationResult | undefined {
  const plans = operations.filter(({ kind }) => kind === 'plan');
  const record = plans.sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true })).at(-1)?.record;
  return record?.state === 'ended' ? (record.result as OperationResult) : undefined;
}

/**
 * Builds the spec of an operation.
 *
 * @throws RequestRefused `UnknownOperation` if the run has not reached that operation
 */
export async function buildOperationSpec(
  store: StateStore,
  { id, run, kind }: { id: OperationId; run: string; kind: OperationKind },
): Promise<Operation> {
  const { pin, workspace } = await readPinnedRun(store, run);
  const snapshot = await readRunSnapshot(store, run);
  if (snapshot === undefined)
    throw new RequestRefused(
      'UnknownOperation',
      `run ${run} has no snapshot: its inputs have not been fetched`,
    );
  const { archive, variables, lockFile, lineage, serial } = snapshot;
  const inputs: Partial<Record<ArtifactName, Digest>> = {
    archive,
    variables,
    ...(lockFile !== undefined && { lockFile }),
  };
  const { engine, workdir, targets, replace } = pin;
  const common = {
    ...(pin.killAfterMs !== undefined && { killAfterMs: pin.killAfterMs }),
    ...(pin.options !== undefined && { options: pin.options }),
    id,
    run,
    workspace,
    kind,
    workdir,
    lineage,
    serial,
  };
  const plan: Operation['plan'] = { mode: modeOf(pin), targets, replace };
  if (kind === 'plan') {
    const proven = pin.keepsEngine
      ? (await store.versions.newest(workspace))?.facts.engineVersion
      : undefined;
    const spec: Operation = {
      ...common,
      engine: proven === undefined ? engine : { ...engine, proven },
      inputs,
      plan,
      timeoutMs: pin.planTimeoutMs,
    };
    return pin.type === 'plan_and_apply' ? { ...spec, mayBeApplied: true } : spec;
  }

  const storedPlan = await findStoredPlan(store, run);
  if (pin.type !== 'plan_and_apply' || storedPlan === undefined)
    throw new RequestRefused('UnknownOperation', `run ${run} has no plan to apply`);
  const [planFile, planLockFile, planDirectory] = await Promise.all([
    findRunArtefact(store, run, 'planFile'),
    findRunArtefact(store, run, 'planLockFile'),
    findRunArtefact(store, run, 'planDirectory'),
  ]);
  return {
    ...common,
    engine: storedPlan.engine,
    inputs: {
      ...inputs,
      planFile: planFile!.digest,
      ...(planLockFile !== undefined && { planLockFile: planLockFile.digest }),
      ...(planDirectory !== undefined && { planDirectory: planDirectory.digest }),
    },
    plan,
    timeoutMs: pin.applyTimeoutMs,
  };
}

function modeOf({ type, isDestroy, options }: RunPin): Operation['plan']['mode'] {
  if (type === 'drift_check' || options?.refreshOnly === true) return 'refreshOnly';
  return isDestroy ? 'destroy' : 'normal';
}
