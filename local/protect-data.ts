import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { UpOptions } from './options.js';
import { readForeignKubeconfig } from './own-kubeconfig.js';
import type { DataPaths } from './paths.js';
import { readState } from './state.js';

/** @throws Error if this start, or the `down` after it, would delete something that the user means to keep */
export async function refuseDataLoss(
  paths: DataPaths,
  { ephemeral }: Pick<UpOptions, 'ephemeral'>,
): Promise<void> {
  const state = await readState(paths.state);
  if (state === undefined && (await readForeignKubeconfig(paths)) !== undefined)
    throw new Error(
      `${paths.kubeconfig} exists, and Drover would replace it with its own; move the file, or use another data dir`,
    );
  // Unlike etcd and the state store, these have one place for both modes.
  const shared = [join(paths.root, 'clusters'), paths.oceanbaseJournal].filter((path) => existsSync(path));
  if (ephemeral === true && state?.mode.ephemeral === false && shared.length > 0)
    throw new Error(
      `${paths.root} has durable data that an ephemeral environment would delete (${shared.join(', ')}); omit --ephemeral, or use another data dir`,
    );
}
