/** Installs missing programs, such as PostgreSQL, Patroni and PowerDNS, from Debian's packages. */
import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { findDatabasePrograms, listMissingPackages } from '../../demo/postgres/programs.js';
import { findOnPath } from '../../local/binaries/lookup.js';
import { withLock } from '../../runtime/file-lock.js';
import { BUILD_TIMEOUT_MS, run } from './image/tools.js';

/** Debian's packages start no service if this script exits with 101. */
const SERVICE_POLICY = '/usr/sbin/policy-rc.d';

export const canInstallPackages = async (): Promise<boolean> =>
  process.getuid?.() === 0 && (await findOnPath('apt-get', process.env)) !== undefined;

/** @throws Error that explains what to install, if this user cannot install it */
export async function ensureDatabasePrograms(): Promise<void> {
  const missing = await listMissingPackages();
  if (missing.length > 0 && (await canInstallPackages())) await installWithoutServices(missing);
  await findDatabasePrograms();
}

/** Installs a Debian package if its command is missing. */
export async function ensureDebianTool(name: string, debianPackage = name): Promise<void> {
  if ((await findOnPath(name, process.env)) !== undefined) return;
  if (!(await canInstallPackages()))
    throw new Error(
      `${name} is not on the PATH: install it on Debian or Ubuntu with "sudo apt-get install ${debianPackage}"`,
    );
  await installWithoutServices([debianPackage]);
}

/** Installs Debian packages without starting their services. */
export async function installWithoutServices(packages: string[]): Promise<void> {
  process.stderr.write(`installing ${packages.join(', ')} …\n`);
  // `apt-get update` fails if another test file runs it at the same time.
  await withLock('/run/lock/drover-packages.lock', { timeoutMs: BUILD_TIMEOUT_MS }, () => install(packages));
}

async function install(packages: string[]): Promise<void> {
  // A machine that has a policy keeps it.
  const hasPolicy = existsSync(SERVICE_POLICY);
  if (!hasPolicy) await writeFile(SERVICE_POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755, flag: 'wx' });
  try {
    await run('apt-get', ['update']);
    // Another program may be installing a package.
    const options = ['--yes', '--no-install-recommends', '--option', 'DPkg::Lock::Timeout=120'];
    await run('apt-get', ['install', ...options, ...packages], { DEBIAN_FRONTEND: 'noninteractive' });
  } finally {
    if (!hasPolicy) await rm(SERVICE_POLICY);
  }
}
