/** Determines the status of a runner by comparing its lock file with the running processes (T7.4, T7.5). */
import type { DeathProof } from '../../../api/terraform/operation/operation.js';
import type { RunnerIdentity } from '../../../api/terraform/operation/terms.js';
import { bootId, hasStartTime, processStart } from '../../../runtime/process-identity.js';
import { listSessionProcesses } from './process-session.js';
import { readOperationFolder, type FolderContent, type FolderPaths } from './folder.js';

/** The status of the runner of an operation folder on this host. */
export type RunnerLiveness =
  /** No runner has claimed the folder yet. */
  | { kind: 'free' }
  | { kind: 'running'; runner: RunnerIdentity }
  /** The runner is dead, but processes that it started are still running. */
  | { kind: 'orphaned'; runner: RunnerIdentity; processes: number[]; content: FolderContent }
  /** The runner and all its processes are dead. */
  | { kind: 'dead'; runner: RunnerIdentity; proof: DeathProof; content: FolderContent };

/** Inspects an operation folder. Only processes on this host are visible. */
export async function inspectRunner(paths: FolderPaths): Promise<RunnerLiveness> {
  const { runner } = await readOperationFolder(paths);
  if (runner === undefined) return { kind: 'free' };
  const is = await bootId();
  if (is !== runner.bootId) {
    const proof: DeathProof = { kind: 'otherBoot', was: runner.bootId, is };
    return { kind: 'dead', runner, proof, content: await readOperationFolder(paths) };
  }
  if (await hasStartTime(runner.pid, runner.startTime)) return { kind: 'running', runner };
  // The kernel does not reuse a session ID as a PID while the session still has a process.
  const processes =
    (await processStart(runner.pid)) === undefined ? await listSessionProcesses(runner.pid) : [];
  // Read the folder last, because a dead runner writes nothing more.
  const content = await readOperationFolder(paths);
  if (processes.length > 0) return { kind: 'orphaned', runner, processes, content };
  return { kind: 'dead', runner, proof: { kind: 'noProcess', bootId: is }, content };
}
