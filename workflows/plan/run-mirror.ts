import { bridgeActivities } from '../core/bridge-activities.js';
import type { MirrorOptions } from '../core/contract.js';
import { startMirror } from '../core/mirror.js';
import type { Mirror, MirrorSetup } from '../core/mirror.js';
import type { RunIdentity } from './contract.js';
import type { BridgeActivities } from './contract/bridge.js';
import { buildRunEnvelope } from './contract/updates.js';
import type { MirrorUpdate } from './contract/updates.js';

/** The content of a status update from a run or one of its stages. */
export type RunContent = Omit<MirrorUpdate, 'run' | 'from' | 'sequence'>;

export type RunMirror = Mirror<RunContent, MirrorOptions>;

export interface RunMirrorSetup extends Omit<MirrorSetup<RunContent, MirrorOptions>, 'send'> {
  run: RunIdentity;
  /** The source: `run` for the parent workflow, or the index of a stage. */
  from: MirrorUpdate['from'];
}

/** Mirrors a run or one of its stages into the execution's status. See {@link startMirror}. */
export function startRunMirror({ run, from, ...setup }: RunMirrorSetup): RunMirror {
  const { mirror } = bridgeActivities<BridgeActivities>(run, 'status');
  return startMirror<RunContent, MirrorOptions>({
    ...setup,
    send: (content, sequence) => mirror(buildRunEnvelope(run, from, sequence, content)),
  });
}
