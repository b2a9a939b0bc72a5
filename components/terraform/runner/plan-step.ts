/** Creates a plan and uploads it to the state server (T6.1, T6.2). */
import { createReadStream } from 'node:fs';
import { rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { errorMessage } from '../../../api/core/errors.js';
import { MAX_PLAN_BYTES } from '../../../api/terraform/bounds.js';
import { findDrift, type FoundDrift, type RefreshedResource } from '../../../api/terraform/plans/drift.js';
import type { EngineEnd, OperationResult } from '../../../api/terraform/operation/result.js';
import type { ArtifactName, Digest, Variable } from '../../../api/terraform/operation/terms.js';
import { isDriftCheck, type PlanOptions } from '../../../api/terraform/operation/operation.js';
import type { PlanFacts } from '../../../api/terraform/plans/facts.js';
import { createPlanReader } from '../../../api/terraform/plans/json.js';
import { fileDigest } from '../../../runtime/terraform/engines.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { createCommandRunner, parallelismArguments } from './engine-setup.js';
import { findUndoScope, guardDestroys, toTargetArguments } from './guard-destroys.js';
import { packPlanDirectory } from './plan-directory.js';
import { storePlanText } from './plan-text.js';
import { exists, PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import { OperationRefused, throwIfRefusal } from '../../../shared/terraform/operation/refused.js';
import { retryUntilAnswered } from './retry.js';
import { LOCK_FILE } from './work-folder.js';

export interface PlanStepResult {
  end: EngineEnd;
  facts?: PlanFacts;
  written?: OperationResult['written'];
  /** The digest of the working directory's content, if the directory was stored. */
  contentDigest?: Digest;
}

/** Exit codes of `plan -detailed-exitcode`. */
const NO_CHANGES = 0;
const CHANGES = 2;

/**
 * Runs `plan` and stores its artifacts.
 *
 * @param inputs.varArgs the arguments that pass the variables
 * @throws OperationRefused `UnknownPlanFormat`, `PlanNotSaved`
 */
export async function runPlanStep(
  context: OperationContext,
  engine: ReadyEngine,
  { variables, varArgs }: { variables: readonly Variable[]; varArgs: readonly string[] },
): Promise<PlanStepResult> {
  const { order, paths, interruption } = context;
  const run = createCommandRunner(context, engine);
  context.heartbeat.step = 'planning';
  const { plan: options, options: { destroyGuard: guard } = {} } = order.operation;
  const undo = guard && options.mode === 'destroy' ? await findUndoScope(context, engine, guard) : undefined;
  const startedAt = performance.now();
  const first = await run(
    [
      ...['plan', '-json', '-input=false', '-detailed-exitcode', `-out=${paths.plan}`],
      ...modeArguments({ ...options, targets: undo?.targets ?? options.targets }),
      ...parallelismArguments(order.operation),
      ...varArgs,
    ],
    { timeoutMs: order.operation.timeoutMs },
  );
  const hasEnded = first.kind === 'exited' && (first.code === NO_CHANGES || first.code === CHANGES);
  if (!hasEnded || interruption.cause() !== undefined) {
    // An interrupted plan also leaves a file, which contains only some of the changes.
    await rm(paths.plan, { force: true });
    return { end: first };
  }
  context.heartbeat.step = 'saving_plan';
  const planMs = performance.now() - startedAt;
  // Each `show` of a large plan takes seconds, so the two run side by side, unless the guard may replace the plan.
  const [shown] = await Promise.all([
    run(['show', '-json', paths.plan], { out: paths.planJson }),
    first.code === CHANGES && guard?.onUnaccepted !== 'LeaveOut' ? storePlanText(context, run) : undefined,
  ]);
  if (shown.kind !== 'exited' || shown.code !== 0) {
    throw new OperationRefused({
      reason: 'UnknownPlanFormat',
      message: 'the engine could not show its own plan',
    });
  }
  let reading = throwIfRefusal(await readPlan(context));
  const { unaccepted, exitCode } =
    guard && (undo !== undefined || reading.plan.destroy > 0)
      ? await guardDestroys({ context, engine, guard, variables, planMs, undo })
      : {};
  if (exitCode !== undefined) reading = throwIfRefusal(await readPlan(context));
  const end = { ...first, code: exitCode ?? first.code };
  if (end.code === CHANGES && guard?.onUnaccepted === 'LeaveOut') await storePlanText(context, run);
  const { plan, refreshed } = reading;
  const { fingerprint, ...drift } = await readDrift(context, refreshed);
  const written = await storePlan(context, engine.folder);
  if (isDriftCheck(order.operation)) {
    written.driftFingerprint = await storeFingerprint(context, fingerprint);
    // The exit code also counts outputs and values that merely became empty (T13.3).
    return { end, facts: { ...plan, ...drift, hasChanges: drift.driftedCount > 0 }, written };
  }
  const facts = {
    ...plan,
    ...drift,
    hasChanges: end.code === CHANGES,
    ...(unaccepted && { unaccepted }),
    ...(undo?.targets && { isPartialDestroy: true }),
  };
  if (!facts.hasChanges || order.operation.mayBeApplied !== true) return { end, facts, written };
  const { planDirectory, contentDigest } = await storeDirectory(context, engine.folder);
  return { end, facts, written: { ...written, planDirectory }, contentDigest };
}

const readDrift = (
  { order, paths, secrets }: OperationContext,
  refreshed: readonly RefreshedResource[],
): Promise<FoundDrift> =>
  findDrift(refreshed, {
    readText: ({ start, end }) => text(createReadStream(paths.planJson, { start, end: end - 1 })),
    ignored: order.operation.options?.driftIgnore,
    redact: secrets.redact,
  });

/** The fingerprint is an artifact, not part of the result, because the server publishes only its keyed digest. */
async function storeFingerprint(context: OperationContext, fingerprint: string): Promise<Digest> {
  const file = join(context.paths.root, 'drift');
  await writeFile(file, fingerprint, { mode: PRIVATE_FILE });
  return storeArtefact(context, 'driftFingerprint', file);
}

/** @throws OperationRefused `PlanNotSaved` */
async function storeDirectory(
  context: OperationContext,
  folder: string,
): Promise<{ planDirectory: Digest; contentDigest: Digest }> {
  const { root, work } = context.paths;
  const file = join(root, 'work.tar.gz');
  try {
    const contentDigest = await packPlanDirectory({ work, folder }, file).catch((error: unknown) => {
      throw new OperationRefused({
        reason: 'PlanNotSaved',
        message: `cannot store the working directory for the apply: ${errorMessage(error)}`,
      });
    });
    return { planDirectory: await storeArtefact(context, 'planDirectory', file), contentDigest };
  } finally {
    await rm(file, { force: true });
  }
}

function modeArguments({ mode, targets, replace }: PlanOptions): string[] {
  const flags = { normal: [], destroy: ['-destroy'], refreshOnly: ['-refresh-only'] }[mode];
  return [...flags, ...toTargetArguments(targets), ...replace.map((address) => `-replace=${address}`)];
}

async function readPlan({
  paths,
  secrets,
}: OperationContext): Promise<ReturnType<ReturnType<typeof createPlanReader>['end']>> {
  const reader = createPlanReader(secrets.redact);
  for await (const chunk of createReadStream(paths.planJson, { highWaterMark: 1 << 18 })) {
    if (!reader.push(chunk as Buffer)) break;
  }
  return reader.end();
}

/** Uploads the plan's artifacts and verifies them by reading them back. @throws OperationRefused `PlanNotSaved` */
async function storePlan(
  context: OperationContext,
  folder: string,
): Promise<NonNullable<PlanStepResult['written']>> {
  const { paths } = context;
  const lockFile = join(folder, LOCK_FILE);
  const hasLock = await exists(lockFile);
  return {
    planFile: await storeArtefact(context, 'planFile', paths.plan),
    planJson: await storeArtefact(context, 'planJson', paths.planJson),
    ...(hasLock && { planLockFile: await storeArtefact(context, 'planLockFile', lockFile) }),
  };
}

async function storeArtefact(context: OperationContext, name: ArtifactName, path: string): Promise<Digest> {
  const { client, times, interruption } = context;
  const refuse = (message: string): OperationRefused =>
    new OperationRefused({ reason: 'PlanNotSaved', message: `${name}: ${message}` });
  const { size } = await stat(path);
  // The limit of the directory depends on the size of the configuration, which the server knows.
  if (name !== 'planDirectory' && size > MAX_PLAN_BYTES)
    throw refuse(`the file has ${size} bytes; the limit is ${MAX_PLAN_BYTES}`);
  const digest = await fileDigest(path);
  const limits = { forMs: times.transfer, isOver: () => interruption.cause() !== undefined };
  try {
    await retryUntilAnswered(() => client.storeArtefact(name, path, digest), limits);
    const stored = await retryUntilAnswered(() => client.artefactDigest(name), limits);
    if (stored === digest) return digest;
    throw refuse(`stored digest ${digest} but read back ${stored}`);
  } catch (error) {
    if (error instanceof OperationRefused) throw error;
    throw refuse(errorMessage(error));
  }
}
