/** Selects the provider versions for an operation (T5.1, T8.1). */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exists } from '../shared/durable-files.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { initializeEngine } from './engine-setup.js';
import { fetchArtefact } from './inputs.js';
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
  if (context.order.operation.kind === 'apply') {
    if (!(await fetchArtefact(context, 'planLockFile', path))) await rm(path, { force: true });
    return initializeEngine(context, engine, { isLocked: true });
  }
  const isInherited = !(await exists(path)) && (await fetchArtefact(context, 'lockFile', path));
  try {
    await initializeEngine(context, engine, { isLocked: false });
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
    await initializeEngine(context, engine, { isLocked: false });
  }
}
