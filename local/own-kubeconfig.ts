/** Tells the kubeconfig that Drover wrote into a data directory from a file that a user put there or edited. */
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { sha256 } from '../api/core/sha256.js';
import type { DataPaths } from './data/paths.js';
import type { LocalProgress } from './progress.js';
import { writePrivateFileAtomically, type LocalState } from './data/state.js';

export async function writeOwnKubeconfig(paths: DataPaths, content: string): Promise<void> {
  await writePrivateFileAtomically(paths.kubeconfigDigest, sha256(content));
  await writePrivateFileAtomically(paths.kubeconfig, content);
}

export const readKubeconfig = async ({ kubeconfig }: DataPaths): Promise<string | undefined> =>
  existsSync(kubeconfig) ? readFile(kubeconfig, 'utf8') : undefined;

/** @returns the content of the kubeconfig, unless there is none or Drover is known to have written it */
async function readForeignKubeconfig(paths: DataPaths): Promise<string | undefined> {
  const content = await readKubeconfig(paths);
  if (content === undefined) return undefined;
  const isOwn =
    existsSync(paths.kubeconfigDigest) &&
    (await readFile(paths.kubeconfigDigest, 'utf8')) === sha256(content);
  return isOwn ? undefined : content;
}

/**
 * Call it before a start replaces the file. An edit, such as `kubectl config set-context`, must not fail the start.
 *
 * @param replacement the new content, if it is known. A needless copy of the user's credentials would outlive `down`.
 */
export async function backUpForeignKubeconfig(
  paths: DataPaths,
  progress: LocalProgress,
  replacement?: string,
): Promise<void> {
  const content = await readForeignKubeconfig(paths);
  if (content === undefined || content === replacement) return;
  const copy = `${paths.kubeconfig}.${sha256(content).slice(0, 8)}.bak`;
  await writePrivateFileAtomically(copy, content);
  progress({
    kind: 'notice',
    subject: 'kubeconfig',
    message: `${paths.kubeconfig} may hold your changes, and is replaced; a copy is in ${copy}`,
  });
}

/** Removes Drover's copy of the user's credentials. */
export async function removeOwnKubeconfig(
  paths: DataPaths,
  { version, processes }: LocalState,
  progress: LocalProgress,
): Promise<void> {
  // Releases up to 0.2.0 record no digest. They write the file before they start a process.
  const isOfRelease =
    version === 1 && !existsSync(paths.kubeconfigDigest) && Object.keys(processes).length > 0;
  if (isOfRelease || (await readForeignKubeconfig(paths)) === undefined)
    await rm(paths.kubeconfig, { force: true });
  else
    progress({
      kind: 'notice',
      subject: 'kubeconfig',
      message: `${paths.kubeconfig} is kept, because it is not the file that Drover wrote`,
    });
}
