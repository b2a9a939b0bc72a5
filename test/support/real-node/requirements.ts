/** Decides whether this machine can run a real node. */
import { constants, existsSync } from 'node:fs';
import { access, readFile } from 'node:fs/promises';
import { errorMessage } from '../../../api/core/errors.js';
import { findCondaClient } from '../../../local/binaries/conda.js';
import { findOnPath } from '../../../local/binaries/lookup.js';
import { run } from '../image/tools.js';
import { listMissingControllers, readCgroupLayout } from './cgroups.js';
import { NAMESPACE_FLAGS } from './sandbox.js';

/** Returns the reason for skipping the tests of a real node, or undefined if they can run. */
export async function findSkipReason(): Promise<string | undefined> {
  const missing = await findMissingRequirement();
  return missing === undefined ? undefined : `a real node needs ${missing}`;
}

async function findMissingRequirement(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'Linux';
  if (process.getuid?.() !== 0) return 'root';
  if ((await findOnPath('apt-get', process.env)) === undefined)
    return 'Debian or Ubuntu, to download containerd';
  if ((await findCondaClient(process.env)) === undefined)
    return 'micromamba on the PATH, to download the kubelet';
  if (!(await readFile('/proc/filesystems', 'utf8')).includes('overlay'))
    return 'overlayfs: run "modprobe overlay"';
  if (!existsSync('/proc/sys/net/bridge')) return 'bridge filtering: run "modprobe br_netfilter"';
  if (!existsSync('/dev/kmsg')) return '/dev/kmsg, which the kubelet reads';
  const layout = await readCgroupLayout();
  const controllers = listMissingControllers(layout);
  if (controllers.length > 0) return `the cgroup controllers ${controllers.join(', ')}`;
  try {
    for (const parent of layout.parents) await access(parent, constants.W_OK);
    await run('unshare', [...NAMESPACE_FLAGS, '--fork', 'true']);
    return undefined;
  } catch (error) {
    return `permission to create cgroups and namespaces (${errorMessage(error).trim()})`;
  }
}
