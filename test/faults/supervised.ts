import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import { startDetached, stopProcess, waitReady } from '../../local/processes/processes.js';
import type { ProcessSpec } from '../../local/processes/processes.js';
import { isRecordedProcessAlive } from '../../local/data/state.js';
import type { ProcessRecord } from '../../local/data/state.js';

/** A process that is restarted whenever it exits. */
export interface SupervisedProcess {
  name: string;
  /** Whether it is known to be ready. */
  readonly ready: boolean;
  readonly unexpectedExits: number;
  whenReady(): Promise<void>;
  /** Resolves when the process has exited. It is restarted automatically. */
  kill(signal: 'SIGKILL' | 'SIGTERM'): Promise<void>;
  /** Freezes the process with SIGSTOP until `resume` is called. */
  pause(): void;
  resume(): void;
  /** Prevents restarts until `release` is called. */
  hold(): void;
  release(): void;
  /** Changes the environment for later starts. */
  configure(env: Record<string, string | undefined>): void;
  /** Stops the process permanently. */
  stop(): Promise<void>;
  /** Stops supervising the process and leaves it running. */
  detach(): void;
}

export interface SuperviseOptions {
  log: (line: string) => void;
  /** The process, if it is already running. */
  running?: ProcessRecord | undefined;
  started?: (record: ProcessRecord) => void;
  label?: string;
}

const POLL_MS = 100;
/** The grace period between SIGTERM and SIGKILL, as in deploy/programs. */
const GRACE_MS = 45_000;

/** Starts the process unless it is running, and restarts it whenever it exits. */
export function superviseProcess(initial: ProcessSpec, options: SuperviseOptions): SupervisedProcess {
  const name = options.label ?? initial.name;
  const { log } = options;
  let spec = initial;
  let record = options.running;
  let ready = record !== undefined;
  let unexpectedExits = 0;
  let expected = record === undefined;
  let held = false;
  let isOver = false;
  const waiting: (() => void)[] = [];

  async function loop(): Promise<void> {
    while (!isOver) {
      if (!(await isRecordedProcessAlive(record))) {
        if (isOver) return;
        ready = false;
        if (!expected) {
          unexpectedExits += 1;
          log(`${name} exited unexpectedly`);
        }
        expected = true;
        if (!held) await bringUp();
      }
      await sleep(POLL_MS);
    }
  }

  async function bringUp(): Promise<void> {
    try {
      const started = await startDetached(spec);
      record = started;
      expected = false;
      options.started?.(started);
      await waitReady(spec, started);
      ready = true;
      for (const resolve of waiting.splice(0)) resolve();
    } catch (error) {
      // It was killed during startup, or a dependency is not ready yet. The loop tries again.
      if (!isOver) log(`${name} failed to start: ${errorMessage(error)}`);
      await stopProcess(record, 1000);
      expected = true;
      await sleep(500);
    }
  }

  const supervising = loop();
  return {
    name,
    get ready() {
      return ready;
    },
    get unexpectedExits() {
      return unexpectedExits;
    },
    whenReady: () => (ready ? Promise.resolve() : new Promise((resolve) => waiting.push(resolve))),
    async kill(signal) {
      const victim = record;
      if (victim === undefined || !(await isRecordedProcessAlive(victim))) return;
      expected = true;
      ready = false;
      process.kill(victim.pid, signal);
      const deadline = Date.now() + GRACE_MS;
      while (await isRecordedProcessAlive(victim)) {
        if (signal === 'SIGTERM' && Date.now() >= deadline) {
          log(`${name} is still running ${GRACE_MS / 1000} s after SIGTERM; killing it`);
          return this.kill('SIGKILL');
        }
        await sleep(5);
      }
    },
    pause() {
      if (record !== undefined) process.kill(record.pid, 'SIGSTOP');
    },
    resume() {
      if (record !== undefined) process.kill(record.pid, 'SIGCONT');
    },
    hold() {
      held = true;
    },
    release() {
      held = false;
    },
    configure(env) {
      spec = { ...spec, env: { ...spec.env, ...env } };
    },
    async stop() {
      isOver = true;
      await stopProcess(record, 10_000);
      await supervising;
    },
    detach() {
      isOver = true;
    },
  };
}
