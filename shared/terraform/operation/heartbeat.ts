/**
 * Sends a heartbeat every second, and immediately when the engine starts changing a resource. It carries output and
 * progress to the state server and returns the server's interrupt and kill orders (T7.3).
 */
import type { Redactor } from '../../../api/core/redact.js';
import type { EngineProgress } from '../../../api/terraform/engine/apply-progress.js';
import { MAX_LOG_LINE_BYTES, MAX_RESOURCE_ROWS, MAX_SYNC_BYTES } from '../../../api/terraform/bounds.js';
import type { Control, StreamPart, SyncRequest } from '../../../api/terraform/operation/operation.js';
import { changeKeyOf, type ResourceMove } from '../../../api/terraform/operation/result.js';
import {
  LOG_STREAMS,
  type LogStream,
  type OperationStep,
  type RunnerIdentity,
} from '../../../api/terraform/operation/terms.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { FolderPaths } from './folder.js';
import type { Interruption } from './interruption.js';
import { createLineReader } from './line-reader.js';
import { createLogSender } from './log-sender.js';
import type { ServerClient } from './server-client.js';

export interface RunnerHeartbeatOptions {
  client: Pick<ServerClient, 'sync'>;
  runner: RunnerIdentity;
  paths: Pick<FolderPaths, 'out' | 'err'>;
  progress: EngineProgress;
  redact: Redactor;
  interruption: Interruption;
  /** The interval between heartbeats, in milliseconds. */
  everyMs: number;
  startsPaused?: boolean;
  /**
   * Called with the number of consecutive failures when a heartbeat fails, and with 0 on the first success after that.
   */
  onFailure: (error: unknown, consecutiveFailures: number) => void;
}

export interface RunnerHeartbeat {
  /** Reported with the next heartbeat. */
  step: OperationStep;
  waiting?: SyncRequest['waiting'];
  /** While set, only `finish` sends anything. */
  isPaused?: boolean;
  /** Reads the rest of the engine's output. Call it after the engine has exited. */
  readOutput(): Promise<void>;
  /**
   * Reads the output to its end and sends everything that has not been sent yet.
   *
   * @throws the error of the last heartbeat
   */
  finish(): Promise<void>;
  stop(): Promise<void>;
}

/** How many times the engine's output is polled between two heartbeats. */
const POLLS_PER_BEAT = 5;

/** The longest UTF-8 character in bytes. A full part may be up to this much shorter than the limit. */
const MAX_CHARACTER_BYTES = 4;

/**
 * Starts the heartbeat. A failed heartbeat does not stop the operation, because only `begin` decides whether it may
 * proceed.
 */
export function startRunnerHeartbeat(options: RunnerHeartbeatOptions): RunnerHeartbeat {
  const { client, runner, paths, progress, redact, interruption, everyMs, onFailure } = options;
  const logs = { out: createLogSender(paths.out, redact), err: createLogSender(paths.err, redact) };
  const lines = createLineReader(paths.out, MAX_LOG_LINE_BYTES);
  /** The moves that the server has not confirmed yet, keyed by action and address. */
  const unconfirmed = new Map<string, ResourceMove>();
  const seen = new Set<string>();
  let isStopped = false;
  let failures = 0;
  let queue: Promise<unknown> = Promise.resolve();

  /** Reads the engine's output since the previous read. */
  async function read(isOver: boolean): Promise<void> {
    for (;;) {
      const next = await lines.next(MAX_SYNC_BYTES, isOver);
      for (const line of next) {
        const move = progress.line(line);
        if (move === undefined) continue;
        const name = changeKeyOf(move);
        if (!seen.has(name) && seen.size >= MAX_RESOURCE_ROWS) continue;
        seen.add(name);
        unconfirmed.set(name, { ...move, ...(move.id !== undefined && { id: redact(move.id) }) });
      }
      if (next.length === 0) return;
    }
  }

  async function beat(isOver: boolean): Promise<{ hasLog: boolean; isFull: boolean }> {
    await read(isOver);
    const moves = [...unconfirmed.values()];
    const log: Partial<Record<LogStream, StreamPart>> = {};
    let remainingBytes = MAX_SYNC_BYTES;
    for (const stream of LOG_STREAMS) {
      const part = remainingBytes > 0 ? await logs[stream].part(remainingBytes, isOver) : undefined;
      if (part === undefined) continue;
      log[stream] = part;
      remainingBytes -= Buffer.byteLength(part.text);
    }
    const request: SyncRequest = { runner, step: heartbeat.step, waiting: heartbeat.waiting, log, moves };
    const interrupted = interruption.cause();
    if (interrupted !== undefined) request.interrupted = interrupted;
    const answer = await client.sync(request);
    for (const move of moves) {
      const name = changeKeyOf(move);
      if (unconfirmed.get(name) === move) unconfirmed.delete(name);
    }
    for (const stream of LOG_STREAMS) await logs[stream].confirm(answer.log[stream]);
    applyControl(answer.control, interruption);
    return { hasLog: Object.keys(log).length > 0, isFull: remainingBytes < MAX_CHARACTER_BYTES };
  }

  /** Serializes reads and heartbeats. */
  function serialize<T>(work: () => Promise<T>): Promise<T> {
    const next = queue.then(work);
    queue = next.catch(() => undefined);
    return next;
  }

  const heartbeat: RunnerHeartbeat = {
    step: 'fetching',
    isPaused: options.startsPaused === true,
    readOutput: () => serialize(() => read(true)),
    async finish() {
      while ((await serialize(() => beat(true))).hasLog);
    },
    async stop() {
      isStopped = true;
      stopped.abort();
      await beating;
      await Promise.all([lines.close(), logs.out.close(), logs.err.close()]);
    },
  };
  const stopped = new AbortController();
  const beating = (async () => {
    while (!isStopped) {
      const began = Date.now();
      try {
        while (heartbeat.isPaused !== true && (await serialize(() => beat(false))).isFull && !isStopped);
        if (failures > 0) onFailure(undefined, 0);
        failures = 0;
      } catch (error) {
        failures += 1;
        onFailure(error, failures);
      }
      await waitForNextBeat(began + everyMs);
    }
  })();

  /**
   * Waits for the next heartbeat. Returns early when the engine starts changing a resource, because if the host is
   * lost, nothing else can report that.
   */
  async function waitForNextBeat(until: number): Promise<void> {
    while (!isStopped && Date.now() < until) {
      const left = until - Date.now();
      const ms = failures > 0 ? left : Math.min(left, everyMs / POLLS_PER_BEAT);
      await sleepUnlessAborted(ms, stopped.signal);
      // If this read fails, the next heartbeat retries it and reports the error.
      if (!isStopped && failures === 0) await serialize(() => read(false)).catch(() => undefined);
      if ([...unconfirmed.values()].some(({ status }) => status === 'applying')) return;
    }
  }
  return heartbeat;
}

function applyControl({ interrupt, kill }: Control, interruption: Interruption): void {
  if (interrupt !== undefined) interruption.interrupt(interrupt);
  if (kill !== undefined) interruption.kill(kill);
}
