/** Seal helpers for tests: the stack's sealer, and functions that seal runs and tasks as the bridge does. */
import { createSealer, parseSealKeys } from '../../api/core/seal.js';
import type { Sealer } from '../../api/core/seal.js';
import { dataPaths } from '../../local/data/paths.js';
import { readEntriesFile } from '../../runtime/entries-file.js';
import type { RunIdentity } from '../../workflows/plan/contract.js';
import type { ActionTask } from '../../workflows/plan/contract/tasks.js';
import { sealedBody, sealedRun, sealedStep } from '../../workflows/plan/seals/sealed.js';
import { servers } from './servers.js';

export { createRandomKeySealer } from '../../activities/core/testing/random-key-sealer.js';

/** The keyring file of the stack's bridge and worker. */
export const stackKeyringFile = (): string => dataPaths(servers.dataDir).sealKeyring;

/** Returns a sealer with the same keys as the stack's bridge and worker. */
export async function stackSealer(): Promise<Sealer> {
  const keys = parseSealKeys(await readEntriesFile(stackKeyringFile()));
  return createSealer({ current: () => keys, reload: () => Promise.resolve(keys) });
}

/** Seals a run for a workflow, as the bridge does. */
export function sealRun(sealer: Sealer, identity: RunIdentity, workflowId: string): RunIdentity {
  const run = { ...identity, workflowId };
  return { ...run, seal: sealer.seal('run', sealedRun(run)) };
}

/** Seals a forward task or a revert step for a workflow, as the bridge does. */
export function sealTask(sealer: Sealer, task: ActionTask, workflowId: string): ActionTask {
  const isUndo = task.direction === 'undo';
  const run = sealRun(sealer, { ...task.run, ...(isUndo && { operation: 'Revert' }) }, workflowId);
  const { at, direction, body, forward, outputs, clusterId } = task;
  const { uid } = run;
  return {
    ...task,
    run,
    seals: {
      ...(body !== undefined && {
        body: sealer.seal('body', sealedBody({ uid, at, direction, body })),
      }),
      ...(run.operation === 'Revert' && {
        step: sealer.seal('undo', sealedStep({ uid, at, direction, forward, outputs, clusterId })),
      }),
    },
  };
}
