/** Runs and initializes the engine of an operation (T6.1). */
import { readFile } from 'node:fs/promises';
import { compareVersions } from '../../../api/core/version.js';
import { type FoundEngine } from '../../../api/terraform/engine/engine.js';
import { formatFirstDiagnosticError } from '../../../api/terraform/operation/verdict.js';
import type { OperationContext, ReadyEngine, RunEngineCommand } from './context.js';
import { runEngine } from './engine-process.js';
import { recordInterrupt } from '../../../shared/terraform/operation/record-interrupt.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { Operation } from '../../../api/terraform/operation/operation.js';

/** The first version of each engine whose `init` supports `-json`. */
const INIT_JSON: Record<FoundEngine['name'], string> = { terraform: '1.9.0', opentofu: '1.8.0' };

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
      beforeInterrupt: () => recordInterrupt(paths, interruption.cause()),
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
  const hasJson = compareVersions(version, INIT_JSON[name]) >= 0;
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
  const [, summary] =
    /^[│|\s]*Error: (?!.*problems during initiali[sz]ation)(.+)$/m.exec(`${text}\n${err}`) ?? [];
  return summary === undefined ? undefined : { summary: secrets.redact(summary) };
}
