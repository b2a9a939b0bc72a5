/**
 * Runs one operation, from its order to its result. The table shows what each crash leaves and what repairs it:
 *
 * | The runner dies                   | In the folder                 | Repaired by                                            |
 * | --------------------------------- | ----------------------------- | ------------------------------------------------------ |
 * | before `begin`                    | no `spawning`                 | revoking the record and running elsewhere (T16.2)      |
 * | between `begin` and the engine    | `nonce`, no `spawning`        | `NotStarted`: nothing was done (T8.7)                  |
 * | while the engine runs             | `spawning`, no `result.json`  | `salvage`, once the engine is dead too; `RunnerLost`   |
 * | before the state is final         | the same                      | `salvage` makes the last complete state final (T8.6)   |
 * | before the result is stored       | `result.json`                 | `salvage` stores it                                    |
 */
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { MAX_RESOURCE_ROWS } from '../../../api/terraform/bounds.js';
import type { EngineIdentity } from '../../../api/terraform/engine/engine.js';
import type { EngineEnd, OperationEnd, OperationResult } from '../../../api/terraform/operation/result.js';
import { endLeftovers } from './leftovers.js';
import { isSessionLeader } from '../../../shared/terraform/operation/process-session.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { deliverOutcome } from '../../../shared/terraform/operation/deliver.js';
import { selectEngine } from './engines/select.js';
import { buildEngineEnvironment, createEngineHome } from './environment.js';
import { acquireStartPermit, throwIfInterrupted } from './fence.js';
import { createPrivateFolder, writeDurably } from '../../../runtime/terraform/durable-files.js';
import { fetchArtefact, fetchState, fetchVariables } from './inputs.js';
import { statePaths } from '../../../shared/terraform/operation/local-backend.js';
import { runApplyStep, type ApplyStepResult, type StateBefore } from './apply-step.js';
import { runPlanStep, type PlanStepResult } from './plan-step.js';
import { withModuleCredentials } from './module-credentials.js';
import { installProviders } from './providers.js';
import { redactOperationResult } from '../../../shared/terraform/operation/redacted-result.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { retryBriefly } from './retry.js';
import { withShortTemp } from './short-temp.js';
import { claimStablePath, releaseStablePath } from './stable-path.js';
import { readStateInstances } from '../../../shared/terraform/operation/state-file.js';
import { prepareVariableArguments } from './variable-arguments.js';
import { createWorkFolder, recordWorkFolderInputs, reusePlanFolder } from './work-folder.js';

/** What is known about an operation so far. */
interface PartialResult {
  /** The leader of the engine's session. Undefined if the runner is not a session leader. */
  leader?: number;
  engine?: EngineIdentity;
  begunAt?: string;
  /** Whether the engine's main step may have been started. */
  isSpawning: boolean;
  plan?: PlanStepResult;
  apply?: ApplyStepResult;
  before?: StateBefore;
}

/**
 * Runs an operation and delivers its result to the state server.
 *
 * @throws StateServerUnavailable if the server was unavailable for too long. All data stays in the folder.
 * @throws Error if the runner itself fails during an apply, which is then recovered like a crash
 */
export async function runOperation(context: OperationContext): Promise<OperationResult> {
  const { paths, heartbeat, runner, client, log } = context;
  const found: PartialResult = { isSpawning: false };
  if (await isSessionLeader(runner.pid)) found.leader = runner.pid;
  let end: OperationEnd;
  try {
    end = { kind: 'engine', end: await withShortTemp(paths.temp, (temp) => runSteps(context, found, temp)) };
  } catch (error) {
    log.error({ err: error }, 'the operation ended early');
    // A result without the state would end the operation, and its folder would be deleted with the only copy.
    if (found.isSpawning) {
      await heartbeat.finish().catch((err: unknown) => log.warn({ err }, 'cannot send the remaining output'));
      throw error;
    }
    end = toRefusal(error);
  }
  const left = await endLeftovers(context, found.leader);
  await releaseStablePath(context);
  await retryBriefly(() => heartbeat.readOutput());
  const result = buildResult(context, found, end, left + (found.apply?.leftProcesses ?? 0));
  await writeDurably(paths.result, JSON.stringify(result)).catch((error: unknown) =>
    log.error({ err: error }, 'cannot write the result to the operation folder; sending it anyway'),
  );
  const statePath = found.apply?.statePath ?? paths.state;
  await deliverOutcome(context, { state: result.state, statePath, report: () => client.result(result) });
  return result;
}

/** Describes an error that occurred before anything was changed. */
function toRefusal(error: unknown): OperationEnd {
  if (error instanceof OperationRefused)
    return { kind: 'refused', reason: error.reason, message: error.message };
  return {
    kind: 'refused',
    reason: 'NotStarted',
    message: errorMessage(error),
  };
}

async function runSteps(context: OperationContext, found: PartialResult, temp: string): Promise<EngineEnd> {
  const { order, paths } = context;
  const isApply = order.operation.kind === 'apply';
  const variables = await fetchVariables(context);
  const planned = isApply ? await selectEngine(context) : undefined;
  await createEngineHome(paths, order);
  throwIfInterrupted(context);
  const reused = planned && (await reusePlanFolder(context, planned.identity.digest));
  const folder = reused ?? (await createWorkFolder(context));
  const varArgs = await prepareVariableArguments(context, folder, variables);
  const { identity, program } = planned ?? (await selectEngine(context, folder));
  found.engine = identity;
  const env = buildEngineEnvironment({
    paths: { ...paths, temp },
    passed: order.passEnvironment,
    variables,
    own: context.env,
    engineOptions: order.operation.options,
  });
  const initial: ReadyEngine = { identity, program, env, folder };
  const before = await restoreState(context, folder);
  found.before = before;
  const facts = before.file.kind === 'whole' ? before.file.facts : { lineage: '', serial: 0 };
  if (isApply) throwIfStateChanged(context, facts);
  if (reused === undefined)
    await withModuleCredentials(context, { engine: initial, variables }, installProviders);
  throwIfInterrupted(context);
  if (isApply) await restorePlan(context);
  const engine = await claimStablePath(context, initial);
  found.begunAt = await acquireStartPermit(context, {
    engine: identity,
    lineage: facts.lineage,
    serial: facts.serial,
  });
  found.isSpawning = isApply;
  if (isApply) {
    found.apply = await runApplyStep(context, engine, { before, leader: found.leader, varArgs });
    return found.apply.end;
  }
  found.plan = await runPlanStep(context, engine, { variables, varArgs });
  const { written, contentDigest } = found.plan;
  if (found.plan.facts !== undefined)
    await recordWorkFolderInputs(context, { ...written, contentDigest, engineDigest: identity.digest });
  return found.plan.end;
}

/** Downloads the latest final state to where the engine expects it. @throws OperationRefused `FetchFailed` */
async function restoreState(context: OperationContext, folder: string): Promise<StateBefore> {
  const path = statePaths(folder, context.order.operation.options).file;
  await createPrivateFolder(dirname(path));
  await rm(path, { force: true });
  const digest = await fetchState(context, path);
  const { file, known } = await readStateInstances(path);
  if (file.kind === 'torn') {
    throw new OperationRefused({
      reason: 'FetchFailed',
      message: `the stored state is incomplete: ${file.problem}`,
    });
  }
  if (file.kind === 'whole' && file.digest !== digest) {
    throw new OperationRefused({
      reason: 'FetchFailed',
      message: 'the state changed while it was being read',
    });
  }
  return { file, known };
}

/** @throws OperationRefused `StaleState` if the plan was created from a different state */
function throwIfStateChanged({ order }: OperationContext, found: { lineage: string; serial: number }): void {
  const { lineage, serial } = order.operation;
  if (found.lineage === lineage && found.serial === serial) return;
  const name = (each: { lineage: string; serial: number }): string =>
    each.lineage === '' ? 'no state' : `lineage ${each.lineage}, serial ${each.serial}`;
  throw new OperationRefused({
    reason: 'StaleState',
    message: `the plan was created from ${name({ lineage, serial })}, but the workspace now has ${name(found)}`,
  });
}

/** Downloads the plan file. @throws OperationRefused `FetchFailed` */
async function restorePlan(context: OperationContext): Promise<void> {
  context.heartbeat.step = 'restoring_plan';
  if (await fetchArtefact(context, 'planFile', context.paths.plan)) return;
  throw new OperationRefused({ reason: 'FetchFailed', message: 'the operation has no plan' });
}

function buildResult(
  context: OperationContext,
  found: PartialResult,
  end: OperationEnd,
  leftProcesses: number,
): OperationResult {
  const { order, runner, interruption, heartbeat, progress, secrets } = context;
  const { engine, begunAt, plan, apply } = found;
  const interrupted = interruption.cause();
  const result: OperationResult = {
    operation: order.operation.id,
    kind: order.operation.kind,
    runner,
    ...(engine !== undefined && { engine }),
    end: end,
    step: heartbeat.step,
    ...(interrupted !== undefined && { interrupted }),
    diagnostics: progress.diagnostics(),
    ...(apply !== undefined && {
      state: apply.state,
      serialGrew: apply.serialGrew,
      engineEndedAt: apply.engineEndedAt,
    }),
    ...(plan?.facts !== undefined && { plan: plan.facts }),
    ...(plan?.written !== undefined && { written: plan.written }),
    moves: progress.moves().slice(0, MAX_RESOURCE_ROWS),
    inDoubt: (apply?.inDoubt ?? []).slice(0, MAX_RESOURCE_ROWS),
    inDoubtCount: apply?.inDoubt.length ?? 0,
    leftProcesses,
    ...(begunAt !== undefined && { begunAt }),
  };
  return redactOperationResult(result, secrets.redact);
}
