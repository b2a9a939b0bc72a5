/** Applies a plan and determines the resulting state (T8.3, T8.4). */
import type { KnownInstances } from '../../../api/terraform/engine/apply-progress.js';
import { needsVariablesAtApply } from '../../../api/terraform/engine/engine.js';
import type { EngineEnd, FoundState, InDoubt } from '../../../api/terraform/operation/result.js';
import { endLeftovers } from './leftovers.js';
import { retryBriefly } from './retry.js';
import { processStart } from '../../../runtime/process-identity.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { createCommandRunner, parallelismArguments } from './engine-setup.js';
import { statePaths } from '../../../shared/terraform/operation/local-backend.js';
import { writeDurably } from '../../../runtime/terraform/durable-files.js';
import {
  hasStateChanged,
  readInstancesAfterApply,
  readStateFile,
  type StateFile,
} from '../../../shared/terraform/operation/state-file.js';
import { mirrorState } from '../../../shared/terraform/operation/state-mirror.js';

/** The state before an operation. */
export interface StateBefore {
  file: Exclude<StateFile, { kind: 'torn' }>;
  known: KnownInstances;
}

/** The outcome of an apply. */
export interface ApplyStepResult {
  end: EngineEnd;
  state: FoundState;
  /** The path of the last complete version of the state. */
  statePath: string;
  serialGrew: boolean;
  inDoubt: InDoubt[];
  engineEndedAt: string;
  leftProcesses: number;
}

/**
 * Runs the engine's main step. The `spawning` marker, which means that the step may have started, is written to disk
 * first.
 *
 * @param inputs.leader the leader of the engine's session, or undefined if the runner has no session of its own
 * @param inputs.varArgs the arguments that passed the variables to the plan
 */
export async function runApplyStep(
  context: OperationContext,
  engine: ReadyEngine,
  {
    before,
    leader,
    varArgs,
  }: { before: StateBefore; leader: number | undefined; varArgs: readonly string[] },
): Promise<ApplyStepResult> {
  const { order, paths, client, times, heartbeat, log, progress } = context;
  const first = before.file.kind === 'whole' ? before.file : undefined;
  heartbeat.step = 'applying';
  await writeDurably(paths.spawning, first?.digest ?? '');
  const files = statePaths(engine.folder, order.operation.options);
  const mirror = mirrorState({
    ...files,
    kept: paths.state,
    before: first,
    store: (path, digest) => client.storeState(path, digest),
    pollMs: times.mirror,
    onProblem: (problem) => log.warn({ problem }, 'a new version of the state has not been stored yet'),
  });
  const args = [
    'apply',
    '-json',
    '-input=false',
    ...parallelismArguments(order.operation),
    ...(needsVariablesAtApply(engine.identity) ? varArgs : []),
    paths.plan,
  ];
  const end = await createCommandRunner(context, engine)(args, {
    timeoutMs: order.operation.timeoutMs,
    isKilledBySelf: false,
    started: async (pid) => {
      const startTime = await processStart(pid);
      await writeDurably(paths.engine, JSON.stringify({ pid, startTime: startTime ?? '' }));
    },
  }).catch(async (error: unknown) => {
    // Let an upload finish before the runner exits.
    await mirror.stop();
    throw error;
  });
  // End leftover processes first, because they may still write the state.
  const leftProcesses = await endLeftovers(context, leader);
  const engineEndedAt = new Date().toISOString();
  heartbeat.step = 'saving_state';
  // A slow upload must not use up the time for retries.
  await mirror.stop();
  return retryBriefly(async () => {
    const { state, path } = await mirror.finish();
    await heartbeat.readOutput();
    const after = await readInstancesAfterApply(before, { state, path });
    const isStateFull = state.kind !== 'torn' && (await hasWrittenFullState(end, files.erroredFile));
    return {
      end,
      state,
      statePath: path,
      serialGrew: hasStateChanged(before.file, state, { isFallback: path === files.erroredFile }),
      inDoubt: progress.inDoubt(before.known, after, { isStateFull }),
      engineEndedAt,
      leftProcesses,
    };
  });
}

/** An exit code above 1 is a crash. With code 1, the full state may have gone to a fallback file that is damaged. */
async function hasWrittenFullState(end: EngineEnd, erroredFile: string): Promise<boolean> {
  if (end.kind !== 'exited' || end.code > 1) return false;
  return end.code === 0 || (await readStateFile(erroredFile)).kind !== 'torn';
}
