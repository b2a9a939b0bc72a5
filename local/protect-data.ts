import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { UpOptions } from './options.js';
import type { DataPaths } from './paths.js';
import { readState } from './state.js';

/** @throws Error if the `down` after this start would delete something that the user means to keep */
export async function refuseDataLoss(
  paths: DataPaths,
  { ephemeral, kubeconfig }: Pick<UpOptions, 'ephemeral' | 'kubeconfig'>,
): Promise<void> {
  const state = await readState(paths.state);
  if (state === undefined && kubeconfig !== undefined && resolve(kubeconfig) === paths.kubeconfig)
    throw new Error(
      `${paths.kubeconfig} is where Drover keeps a copy of your kubeconfig, which "drover down" deletes; move the file, or use another data dir`,
    );
  // Unlike etcd and the state store, these have one place for both modes.
  const shared = [join(paths.root, 'clusters'), paths.oceanbaseJournal].filter((path) => existsSync(path));
  if (ephemeral === true && state?.mode.ephemeral === false && shared.length > 0)
    throw new Error(
      `${paths.root} has durable data that an ephemeral environment would delete (${shared.join(', ')}); omit --ephemeral, or use another data dir`,
    );
}
