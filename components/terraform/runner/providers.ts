/** Selects the provider versions for an operation (T5.1, T8.1). */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exists } from '../../../runtime/terraform/durable-files.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { initializeEngine } from './engine-setup.js';
import { fetchArtefact } from './inputs.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { LOCK_FILE } from './work-folder.js';

/** The error that both engines print when the configuration requires a different version than the lock file has. */
const MISMATCH = /locked provider (\S+) \S+ does not match configured version constraint/;
/** Matches a lock file entry as the engines write it. */
const ENTRY = /^provider "([^"]+)" \{$[^]*?^\}$/gm;

/**
 * Runs `init`. An apply uses the providers of its plan. A plan uses the configuration's lock file. Without one, it uses
 * the providers of the last apply, except those for which the configuration now requires another version.
 *
 * @throws OperationRefused `InitFailed`
 */
export async function installProviders(context: OperationContext, engine: ReadyEngine): Promise<void> {
  const path = join(engine.folder, LOCK_FILE);
  if (context.order.operation.kind === 'apply') return initializeForApply(context, engine);
  const isInherited = !(await exists(path)) && (await fetchArtefact(context, 'lockFile', path));
  try {
    await initializeEngine(context, engine);
  } catch (error) {
    const outdated = context.progress
      .diagnostics()
      .flatMap(({ detail = '' }) => MISMATCH.exec(detail)?.[1] ?? []);
    if (!isInherited || outdated.length === 0) throw error;
    const locks = await readFile(path, 'utf8');
    await writeFile(
      path,
      locks.replace(ENTRY, (entry, provider: string) => (outdated.includes(provider) ? '' : entry)),
    );
    context.progress.forgetDiagnostics();
    await initializeEngine(context, engine);
  }
}

/** Installs only providers. Modules come with the plan's directory, because their sources may have changed since. */
async function initializeForApply(context: OperationContext, engine: ReadyEngine): Promise<void> {
  if (context.order.operation.inputs.planDirectory !== undefined)
    return initializeEngine(context, engine, ['-lockfile=readonly', '-get=false']);
  // An earlier release stored no directory. Its plan is safe to apply only if all modules are in the configuration.
  const path = join(engine.folder, LOCK_FILE);
  if (!(await fetchArtefact(context, 'planLockFile', path))) await rm(path, { force: true });
  await initializeEngine(context, engine, ['-lockfile=readonly']);
  const installed = await readdir(join(engine.folder, '.terraform', 'modules')).catch(() => []);
  const downloaded = installed.filter((name) => name !== 'modules.json');
  if (downloaded.length === 0) return;
  throw new OperationRefused({
    reason: 'StalePlan',
    message: `the plan was stored without its modules (${downloaded.join(', ')}), which may have changed since; upgrade the host that made the plan, and create a new run`,
  });
}
