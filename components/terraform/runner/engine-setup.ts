/** Finds and initializes the engine of an operation (T2.4, T6.1). */
import { readFile } from 'node:fs/promises';
import { findEngines, fileDigest } from '../shared/engines.js';
import {
  chooseEngine,
  compareEngineVersions,
  type EngineIdentity,
  type FoundEngine,
} from '../../../api/terraform/engine.js';
import type { Operation } from '../../../api/terraform/operation.js';
import type { StateFacts } from '../../../api/terraform/state.js';
import { formatFirstDiagnosticError } from '../../../api/terraform/verdict.js';
import type { OperationContext, ReadyEngine, RunEngineCommand } from './context.js';
import { runEngine } from './engine-process.js';
import { writeDurably } from '../shared/durable-files.js';
import { OperationRefused, throwIfRefusal } from './refused.js';

/** The first version of each engine whose `init` supports `-json`. */
const INIT_JSON: Record<FoundEngine['name'], string> = { terraform: '1.9.0', opentofu: '1.8.0' };

/**
 * Finds the requested engine. An apply needs the exact binary that created the plan. @throws OperationRefused
 * `EngineNotFound`
 */
export async function findEngine(
  context: OperationContext,
): Promise<{ identity: EngineIdentity; program: string }> {
  const { order, env } = context;
  const wanted = order.operation.engine;
  const found = order.engine === undefined ? (await findEngines(env)).engines : [order.engine];
  const { engine } = throwIfRefusal(chooseEngine(found, wanted));
  const digest = await fileDigest(engine.path).catch((error: unknown) => {
    throw new OperationRefused({ reason: 'EngineNotFound', message: `${engine.path}: ${String(error)}` });
  });
  if (wanted.digest !== undefined && wanted.digest !== digest) {
    throw new OperationRefused({
      reason: 'EngineNotFound',
      message: `${engine.path} is ${engine.name} ${engine.version} with digest ${digest}; the plan can be applied only by the binary that created it, which has digest ${wanted.digest}`,
    });
  }
  return { identity: { name: engine.name, version: engine.version, digest }, program: engine.path };
}

/** @throws OperationRefused `EngineTooOld` if a newer engine wrote the state */
export function checkStateVersion({ name, version }: EngineIdentity, facts: StateFacts | undefined): void {
  if (facts === undefined || !/^\d+\.\d+\.\d+/.test(facts.engineVersion)) return;
  if (compareEngineVersions(facts.engineVersion, version) <= 0) return;
  throw new OperationRefused({
    reason: 'EngineTooOld',
    message: `the state was written by version ${facts.engineVersion}, but the installed ${name} is ${version}`,
  });
}

/** Returns a function that runs engine commands, each subject to the operation's interrupt. */
export function createCommandRunner(context: OperationContext, engine: ReadyEngine): RunEngineCommand {
  const { paths, interruption, times } = context;
  return (args, options = {}) =>
    runEngine({
      program: engine.program,
      args,
      folder: engine.folder,
      env: engine.env,
      out: options.out ?? paths.out,
      err: paths.err,
      interruption,
      timeoutMs: options.timeoutMs,
      killAfterMs: times.kill,
      isKilledBySelf: options.isKilledBySelf ?? true,
      beforeInterrupt: () => writeDurably(paths.interrupted, JSON.stringify(interruption.cause())),
      ...(options.started !== undefined && { started: options.started }),
    });
}

/** A saved plan does not record the parallelism, so both `plan` and `apply` need it. */
export const parallelismArguments = ({ options }: Operation): string[] =>
  options?.parallelism === undefined ? [] : [`-parallelism=${options.parallelism}`];

/**
 * Runs `init` so that the engine can plan or apply. The engine's state is a local file. A backend that the
 * configuration scan missed is not initialized, so the plan then fails. The only backend that is
 * initialized is the local one of an override (T19.1).
 *
 * @throws OperationRefused `InitFailed`
 */
export async function initializeEngine(
  context: OperationContext,
  engine: ReadyEngine,
  flags: readonly string[] = [],
): Promise<void> {
  const { name, version } = engine.identity;
  const hasJson = compareEngineVersions(version, INIT_JSON[name]) >= 0;
  const backend = `-backend=${context.order.operation.options?.overrideBackend === true}`;
  context.heartbeat.step = 'init';
  const end = await createCommandRunner(
    context,
    engine,
  )([...['init', '-input=false', backend, hasJson ? '-json' : '-no-color'], ...flags]);
  if (end.kind === 'exited' && end.code === 0) return;
  await context.heartbeat.readOutput();
  const exitDescription = end.kind === 'exited' ? `exit code ${end.code}` : `terminated by ${end.signal}`;
  const cause =
    formatFirstDiagnosticError(context.progress.diagnostics()) ??
    (await findPlainTextError(context))?.summary ??
    exitDescription;
  throw new OperationRefused({ reason: 'InitFailed', message: `init: ${cause}` });
}

/** Finds the first error in the plain-text output of an engine whose `init` does not support JSON. */
async function findPlainTextError({
  paths,
  secrets,
}: OperationContext): Promise<{ summary: string } | undefined> {
  const text = await readFile(paths.out, 'utf8').catch(() => '');
  const err = await readFile(paths.err, 'utf8').catch(() => '');
  const [, summary] = /^[│|\s]*Error: (.+)$/m.exec(`${text}\n${err}`) ?? [];
  return summary === undefined ? undefined : { summary: secrets.redact(summary) };
}
