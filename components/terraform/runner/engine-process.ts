/**
 * Runs one engine command. Output goes to files, the engine gets at most one SIGINT, and it is killed only when a kill
 * is due (T7.2, T7.7).
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { open, type FileHandle } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineEnd } from '../../../api/terraform/operation/result.js';
import { clampTimerDelay } from '../../../runtime/poll.js';
import { PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import type { Interruption } from '../../../shared/terraform/operation/interruption.js';

/** One invocation of the engine. */
export interface EngineRun {
  program: string;
  args: readonly string[];
  folder: string;
  env: Readonly<Record<string, string>>;
  /**
   * The files that output is appended to. Pipes are never used, because the engine would die when their reader does.
   */
  out: string;
  err: string;
  interruption: Interruption;
  /** Interrupts the engine with the cause `timeout` after this many milliseconds. */
  timeoutMs?: number;
  /** The delay from the interrupt to the kill, in milliseconds. Also the default for a kill order that has no delay. */
  killAfterMs: number;
  /** Whether to kill the engine after that delay even without a kill order. */
  isKilledBySelf: boolean;
  /** Called before SIGINT is sent. */
  beforeInterrupt?: () => Promise<unknown>;
  /** Called once the process has started. */
  started?: (pid: number) => Promise<void>;
}

/**
 * Runs the engine until it exits.
 *
 * @throws Error if it cannot be started
 */
export async function runEngine(run: EngineRun): Promise<EngineEnd> {
  const [out, err] = await Promise.all([open(run.out, 'a', PRIVATE_FILE), open(run.err, 'a', PRIVATE_FILE)]);
  try {
    const waitUntilReady = await createReadinessWaiter(out);
    const child = spawn(run.program, run.args, {
      cwd: run.folder,
      env: run.env,
      stdio: ['ignore', out.fd, err.fd],
    });
    const ended = waitForExit(child);
    const control = superviseEngine(child, run, waitUntilReady);
    try {
      // The engine is already running, so wait for it even if the callback fails.
      if (child.pid !== undefined) await run.started?.(child.pid).catch(() => undefined);
      const end = await ended;
      return end.kind === 'signalled' ? { ...end, byUs: control.hasKilled() } : end;
    } finally {
      control.stop();
    }
  } finally {
    await Promise.all([out.close(), err.close()]);
  }
}

const waitForExit = (child: ChildProcess): Promise<EngineEnd> =>
  new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, signal) =>
      resolve(
        signal === null ? { kind: 'exited', code: code ?? 0 } : { kind: 'signalled', signal, byUs: false },
      ),
    );
  });

/**
 * The engine's first output shows that its signal handlers are installed. A silent engine is assumed to have them after
 * this long.
 */
const SIGNAL_HANDLERS_READY_MS = 2000;
const POLL_MS = 20;

/**
 * Returns a function that waits until the engine writing to `out` handles signals. An earlier signal would terminate
 * it.
 */
async function createReadinessWaiter(out: FileHandle): Promise<() => Promise<void>> {
  const { size } = await out.stat();
  const deadline = Date.now() + SIGNAL_HANDLERS_READY_MS;
  return async () => {
    while (Date.now() < deadline && (await out.stat()).size === size) await sleep(POLL_MS);
  };
}

/** Forwards an interrupt once, and kills the engine when a kill is due. */
function superviseEngine(
  child: ChildProcess,
  run: EngineRun,
  waitUntilReady: () => Promise<void>,
): { stop: () => void; hasKilled: () => boolean } {
  const { interruption, killAfterMs } = run;
  const timers: NodeJS.Timeout[] = [];
  let interruptedAt: number | undefined;
  let killsAt = Infinity;
  let hasKilled = false;
  let hasStopped = false;

  const kill = (): void => {
    hasKilled = !hasStopped && child.kill('SIGKILL');
  };
  const interrupt = async (): Promise<void> => {
    // Interrupt the engine even if the interrupt could not be recorded, but not before it can handle one.
    await Promise.allSettled([run.beforeInterrupt?.(), waitUntilReady()]);
    if (!hasStopped) child.kill('SIGINT');
  };
  const onInterruptionChange = (): void => {
    if (interruption.cause() !== undefined && interruptedAt === undefined) {
      interruptedAt = Date.now();
      void interrupt();
    }
    const order = interruption.killOrder();
    if (interruptedAt === undefined || (order === undefined && !run.isKilledBySelf)) return;
    const due =
      interruptedAt + Math.min(order?.afterMs ?? killAfterMs, run.isKilledBySelf ? killAfterMs : Infinity);
    if (due >= killsAt) return;
    killsAt = due;
    timers.push(setTimeout(kill, clampTimerDelay(due - Date.now())));
  };
  const unwatch = interruption.watch(onInterruptionChange);
  if (run.timeoutMs !== undefined) {
    const message = `timed out after ${Math.round(run.timeoutMs / 1000)} s`;
    timers.push(setTimeout(() => interruption.interrupt({ by: 'timeout', reason: message }), run.timeoutMs));
  }
  return {
    stop() {
      hasStopped = true;
      unwatch();
      for (const timer of timers) clearTimeout(timer);
    },
    hasKilled: () => hasKilled,
  };
}
