import { mkdir } from 'node:fs/promises';
import type { DataPaths } from '../data/paths.js';
import { startDetached, stopProcess, waitReady, type ProcessSpec } from './processes.js';
import { withProgress, type LocalProgress } from '../progress.js';
import { isRecordedProcessAlive, writeJson, type ProcessName, type LocalState } from '../data/state.js';

/** Starts processes that are not running, records them, and waits until they are ready. */
export class ProcessRunner {
  readonly state: LocalState;
  readonly started: ProcessName[] = [];
  readonly #paths: DataPaths;
  readonly #progress: LocalProgress;
  readonly #signal: AbortSignal | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(options: {
    state: LocalState;
    paths: DataPaths;
    progress: LocalProgress;
    signal: AbortSignal | undefined;
  }) {
    this.state = options.state;
    this.#paths = options.paths;
    this.#progress = options.progress;
    this.#signal = options.signal;
  }

  /**
   * Ensures that a process is running and ready. A process that this call starts is stopped if it does not become
   * ready.
   *
   * @throws Error with the end of its log if it does not become ready; the signal's reason if aborted
   */
  async ensure(spec: ProcessSpec): Promise<void> {
    this.#signal?.throwIfAborted();
    const recorded = this.state.processes[spec.name];
    if (recorded !== undefined && (await isRecordedProcessAlive(recorded))) {
      await waitReady(spec, recorded, this.#signal);
      return;
    }
    const died = recorded !== undefined;
    await withProgress(
      this.#progress,
      spec.name,
      died ? `${spec.name} is no longer running; restarting it` : `starting ${spec.name}`,
      async () => {
        await mkdir(this.#paths.logs, { recursive: true });
        const record = await startDetached(spec);
        this.started.push(spec.name);
        this.state.processes[spec.name] = record;
        await this.save();
        try {
          await waitReady(spec, record, this.#signal);
        } catch (error) {
          await stopProcess(record, 2000);
          // The record of a process that had died makes `supervise` try again.
          if (died) this.state.processes[spec.name] = recorded;
          else delete this.state.processes[spec.name];
          await this.save();
          throw error;
        }
      },
      () => `ready (log ${spec.log})`,
    );
  }

  /** Writes the state file, one write at a time. */
  save(): Promise<void> {
    this.#writing = this.#writing.then(() => writeJson(this.#paths.state, this.state));
    return this.#writing;
  }
}
