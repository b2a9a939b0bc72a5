/** Runs OpenSSH's sshd on loopback. It lets one generated key run git commands, and nothing else. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { reservePort } from '../../../scripts/test-port.js';
import { installWithoutServices } from '../../support/debian-packages.js';
import { poll } from '../../support/poll.js';

const SSHD = '/usr/sbin/sshd';

export interface SshServer {
  port: number;
  /** The URL of the repository in a directory of this machine. */
  url: (host: string, tree: string) => string;
  privateKey: string;
  /** The line of `known_hosts` for a name of this server. */
  knownHosts: (host: string) => string;
  /** What sshd has logged. */
  log: () => string;
  close: () => Promise<void>;
}

export async function generateSshKey(file: string): Promise<{ privateKey: string; publicKey: string }> {
  await promisify(execFile)('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', file]);
  return {
    privateKey: await readFile(file, 'utf8'),
    publicKey: (await readFile(`${file}.pub`, 'utf8')).trim(),
  };
}

async function ensureSshd(): Promise<void> {
  const isRoot = process.getuid?.() === 0;
  if (!existsSync(SSHD) && !isRoot) throw new Error(`this test needs ${SSHD}: install openssh-server`);
  if (!existsSync(SSHD)) await installWithoutServices(['openssh-server']);
  // As root, sshd needs the directory that its service would create.
  if (isRoot) await mkdir('/run/sshd', { recursive: true, mode: 0o755 });
}

export async function startSshServer(folder: string): Promise<SshServer> {
  await ensureSshd();
  await mkdir(folder, { recursive: true });
  const hostKey = await generateSshKey(join(folder, 'host'));
  const { privateKey } = await generateSshKey(join(folder, 'client'));
  const port = await reservePort();
  const { username } = userInfo();
  const config = join(folder, 'sshd_config');
  const settings = [
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${join(folder, 'host')}`,
    `AuthorizedKeysFile ${join(folder, 'client.pub')}`,
    `AllowUsers ${username}`,
    'ForceCommand git shell -c "$SSH_ORIGINAL_COMMAND"',
    ...['AuthenticationMethods publickey', 'DisableForwarding yes', 'PermitTTY no', 'PermitUserRC no'],
    ...['StrictModes no', 'PidFile none', 'AcceptEnv GIT_PROTOCOL', 'LogLevel VERBOSE'],
  ];
  await writeFile(config, `${settings.join('\n')}\n`);
  const child = spawn(SSHD, ['-D', '-e', '-f', config], { stdio: ['ignore', 'ignore', 'pipe'] });
  const exited = once(child, 'exit');
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
  await poll(() => log.includes('Server listening') || child.exitCode !== null);
  if (child.exitCode !== null) throw new Error(`sshd did not start: ${log}`);
  return {
    port,
    url: (host, tree) => `ssh://${username}@${host}:${port}${tree}`,
    privateKey,
    knownHosts: (host) => `[${host}]:${port} ${hostKey.publicKey}`,
    log: () => log,
    async close() {
      child.kill();
      await exited;
    },
  };
}
