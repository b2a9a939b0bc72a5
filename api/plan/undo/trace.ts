/** The part of an action's record that its undo depends on. It is sent with the undo and is sealed. */
import type { ActionOutputs, ActionStatus, ClusterActionStatus } from '../types.js';

/** A newer run that has repeated an action, and has left its undo to the run that is being reverted (S5.65). */
export interface Repeat {
  /** The execution after which its effects are named. */
  execution: { name: string; uid: string };
  round?: number | undefined;
  priorRef: NonNullable<ActionOutputs['priorRef']>;
}

/** `repeats` is newest first. */
export type UndoRecord = ActionStatus & { repeats?: Repeat[] };

/** Reduces an action's status to what its undo needs. A large run has thousands of these in one input. */
export function buildUndoRecord(forward: ActionStatus): ActionStatus {
  const { name, phase, effect, round, overrides, outputs, clusterStatuses } = forward;
  const trace = extractEffectTrace(outputs);
  return {
    name,
    phase,
    ...(effect !== undefined && { effect }),
    ...(round !== undefined && { round }),
    ...(overrides !== undefined && { overrides }),
    ...(clusterStatuses !== undefined && {
      clusterStatuses: clusterStatuses.map(
        ({ message: _m, startTime: _s, completionTime: _c, retryCount: _r, ...record }) => record,
      ),
    }),
    ...(trace !== undefined && { outputs: { ...trace, ...pickPods(outputs) } }),
    ...pickOtherClusters(forward),
  };
}

const pickPods = ({ exec, execPods }: ActionOutputs = {}): ActionOutputs =>
  execPods === undefined ? { ...(exec && { exec }) } : { execPods };

const pickOtherClusters = ({ ranIn, leftIn }: ActionStatus): Pick<ActionStatus, 'ranIn' | 'leftIn'> => ({
  ...(ranIn !== undefined && { ranIn }),
  ...(leftIn !== undefined && { leftIn }),
});

/** Extracts the outputs that an action's undo needs. */
export function extractEffectTrace(outputs: ActionOutputs | undefined): EffectTrace | undefined {
  if (outputs === undefined) return undefined;
  const { jobRef, created, priorRef, planExecutionRef, run } = outputs;
  return {
    ...(jobRef !== undefined && { jobRef }),
    ...(created !== undefined && { created }),
    ...(priorRef !== undefined && { priorRef }),
    ...(planExecutionRef !== undefined && { planExecutionRef }),
    ...(run !== undefined && { run }),
  };
}

/** References to what an action created or captured, as needed by its undo. */
export type EffectTrace = Pick<ActionOutputs, 'jobRef' | 'created' | 'priorRef' | 'planExecutionRef' | 'run'>;

/** Reduces the status of a per-cluster action to what the undo in one cluster needs. */
export function buildClusterUndoRecord(forward: ActionStatus, record: ClusterActionStatus): ActionStatus {
  const { name, type, outputs } = forward;
  const created = (outputs?.created ?? []).filter((one) => one.name === record.subscription);
  // Without outputs, the undo finds the written objects by the marks on them.
  const isKnown = outputs !== undefined && record.phase === 'Succeeded';
  return {
    name,
    ...(type !== undefined && { type }),
    phase: isKnown ? 'Succeeded' : 'Failed',
    effect: record.effect ?? 'Unknown',
    ...pickOtherClusters(forward),
    ...(record.round !== undefined && { round: record.round }),
    outputs: {
      ...(created.length > 0 && { created }),
      ...(record.priorRef !== undefined && { priorRef: record.priorRef }),
    },
  };
}
