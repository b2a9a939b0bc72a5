/**
 * Gives the engine the same absolute path in every run of a workspace on a host (T19.8). The path is a link to the
 * operation's own directory. Engines and providers take their absolute path from `PWD` if that leads to their working
 * directory, so nothing is moved, and recovery after a crash does not depend on the link.
 *
 * The link is also the lock: it belongs to the operation that it points to until that operation removes it, or until
 * its runner and engine are dead.
 */
import { appendFile, readlink, realpath, rm, symlink } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDriftCheck } from '../../../api/terraform/operation/operation.js';
import { withLock } from '../../../runtime/file-lock.js';
import { createPrivateFolder, PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import { usesAbsolutePath } from './absolute-path-scan.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { throwIfInterrupted } from './fence.js';
import { folderPaths } from '../../../shared/terraform/operation/folder.js';
import { inspectRunner } from '../../../shared/terraform/operation/inspect-runner.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';

const POLL_MS = 250;
const LOCK_TIMEOUT_MS = 20_000;

/**
 * Returns the engine with the workspace's path. If another operation has that path, only a configuration that reads its
 * own absolute path waits for it.
 *
 * @throws OperationRefused `WorkdirBusy`, or if the operation is interrupted while it waits
 */
export async function claimStablePath(context: OperationContext, engine: ReadyEngine): Promise<ReadyEngine> {
  const link = linkOf(context);
  // A drift check ignores changes of the configuration's values, and must not delay other runs.
  if (link === undefined || isDriftCheck(context.order.operation)) return engine;
  await createPrivateFolder(dirname(link));
  const isClaimed =
    (await tryClaim(link, context.paths.work)) ||
    ((await usesAbsolutePath(engine.folder)) && (await waitForPath(context, link)));
  if (!isClaimed) return engine;
  const workdir = relative(await realpath(context.paths.work), engine.folder);
  return { ...engine, env: { ...engine.env, PWD: join(link, workdir) } };
}

/** Call this when the engine and its child processes have ended. */
export async function releaseStablePath(context: OperationContext): Promise<void> {
  const link = linkOf(context);
  if (link === undefined || (await readTarget(link)) !== context.paths.work) return;
  // A link that remains is taken over when this runner has exited.
  await rm(link).catch((error: unknown) => context.log.warn({ err: error }, `cannot remove ${link}`));
}

const linkOf = ({ order }: OperationContext): string | undefined =>
  order.workspaceLinks === undefined ? undefined : join(order.workspaceLinks, order.operation.workspace);

const readTarget = (link: string): Promise<string | undefined> => readlink(link).catch(() => undefined);

/** The lock file keeps two runners from both replacing the link of a dead one. */
const tryClaim = (link: string, work: string): Promise<boolean> =>
  withLock(`${link}.lock`, { timeoutMs: LOCK_TIMEOUT_MS }, async () => {
    const target = await readTarget(link);
    if (target !== undefined) {
      const { kind } = await inspectRunner(folderPaths(dirname(target)));
      if (kind === 'running' || kind === 'orphaned') return false;
      await rm(link, { force: true });
    }
    await symlink(work, link);
    return true;
  });

/** A plan-only run continues without the path, because the holder may be an apply that takes hours. */
async function waitForPath(context: OperationContext, link: string): Promise<boolean> {
  const { order, times, paths, heartbeat } = context;
  const { kind, mayBeApplied, timeoutMs } = order.operation;
  const isRequired = kind === 'apply' || mayBeApplied === true;
  const cause = `the configuration uses abspath() or path.cwd, and another run of the workspace is using ${link}`;
  const deadline = Date.now() + (isRequired ? timeoutMs : times.stablePath);
  heartbeat.waiting = { reason: 'WorkdirBusy', message: `waiting for the working directory: ${cause}` };
  try {
    while (Date.now() < deadline) {
      await sleep(POLL_MS);
      throwIfInterrupted(context);
      if (await tryClaim(link, paths.work)) return true;
    }
  } finally {
    heartbeat.waiting = undefined;
  }
  if (isRequired) {
    const message = `${cause}; wait for that run or cancel it, then create a new run`;
    throw new OperationRefused({ reason: 'WorkdirBusy', message });
  }
  const effect = 'this plan may show changes of absolute paths that an apply would not make';
  await appendWarning(
    context,
    asWarning('OtherWorkdir', 'Planning in another directory'),
    `${cause}; ${effect}`,
  );
  return false;
}

/** Adds a warning to the run's log, in the engine's own format. */
async function appendWarning({ paths }: OperationContext, summary: Warning, detail: string): Promise<void> {
  const line = {
    '@level': 'warn',
    '@message': `Warning: ${summary}`,
    '@module': 'drover',
    '@timestamp': new Date().toISOString(),
    type: 'diagnostic',
    diagnostic: { severity: 'warning', summary, detail },
  };
  await appendFile(paths.out, `${JSON.stringify(line)}\n`, { mode: PRIVATE_FILE });
}
