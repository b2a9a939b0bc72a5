/** Runs a real Gitea on loopback, with HTTPS and two users. It is configured to contact nothing but loopback. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Agent, request } from 'undici';
import { reservePort } from '../../../scripts/test-port.js';
import { createCertificateAuthority, issueCertificate, validFor } from '../../../runtime/keys/x509.js';
import { ensureCondaPackage } from '../../../scripts/conda-package.js';
import { poll } from '../../support/poll.js';

const VERSION = '1.25.4';
export const GITEA_PASSWORD = 'canary-of-the-gitea-password';
const USERS = ['team', 'visitor'] as const;

export interface Gitea {
  origin: string;
  caFile: string;
  /** Calls the API below `/api/v1`. @throws Error unless it succeeds */
  api: <T>(method: string, path: string, body?: object, user?: (typeof USERS)[number]) => Promise<T>;
  close: () => Promise<void>;
}

async function writeConfiguration(folder: string, port: number): Promise<string> {
  const validity = validFor(new Date(), 86_400_000);
  const ca = await createCertificateAuthority('gitea test CA', validity);
  const { cert, key } = await issueCertificate(ca, {
    commonName: 'gitea',
    hosts: ['localhost'],
    usage: ['server'],
    validity,
  });
  const settings = `
RUN_USER = ${userInfo().username}
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
PROTOCOL = https
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = https://localhost:${port}/
CERT_FILE = ${join(folder, 'cert.pem')}
KEY_FILE = ${join(folder, 'key.pem')}
LFS_START_SERVER = true
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
[security]
INSTALL_LOCK = true
PASSWORD_HASH_ALGO = pbkdf2_v1
[webhook]
ALLOWED_HOST_LIST = loopback
[cron.update_checker]
ENABLED = false
[actions]
ENABLED = false
[log]
LEVEL = Warn
`;
  await mkdir(folder, { recursive: true });
  const files = { 'ca.pem': ca.cert, 'cert.pem': cert, 'key.pem': key, 'app.ini': settings };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  return ca.cert;
}

export async function startGitea(folder: string): Promise<Gitea> {
  const program = join(await ensureCondaPackage('gitea', VERSION), 'bin', 'gitea');
  const port = await reservePort();
  const dispatcher = new Agent({ connect: { ca: await writeConfiguration(folder, port) } });
  const common = ['--work-path', folder, '--config', join(folder, 'app.ini')];
  const options = { cwd: folder, env: { PATH: process.env.PATH, HOME: folder, USER: userInfo().username } };
  const run = (...args: string[]) => promisify(execFile)(program, [...common, ...args], options);
  await run('migrate');
  for (const user of USERS)
    await run(
      ...['admin', 'user', 'create', '--username', user, '--email', `${user}@example.test`],
      ...['--password', GITEA_PASSWORD, '--must-change-password=false'],
    );
  const child = spawn(program, [...common, 'web'], { ...options, stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  const origin = `https://localhost:${port}`;
  const gitea: Gitea = {
    origin,
    caFile: join(folder, 'ca.pem'),
    async api<T>(method: string, path: string, body?: object, user = 'team') {
      const authorization = `Basic ${Buffer.from(`${user}:${GITEA_PASSWORD}`).toString('base64')}`;
      const headers = { authorization, 'content-type': 'application/json' };
      const response = await request(`${origin}/api/v1${path}`, {
        dispatcher,
        method,
        headers,
        body: JSON.stringify(body),
      });
      const text = await response.body.text();
      if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${text}`);
      return JSON.parse(text || 'null') as T;
    },
    async close() {
      await dispatcher.destroy();
      child.kill('SIGKILL');
      await exited;
    },
  };
  await poll(() => {
    if (child.exitCode !== null) throw new Error(`gitea exited with code ${child.exitCode}`);
    return gitea.api('GET', '/version').catch(() => undefined);
  });
  return gitea;
}
