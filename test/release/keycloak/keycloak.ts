/** A real Keycloak on loopback, with one realm, one client and one user. */
import { execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Agent, fetch } from 'undici';
import { fetchJavaLibraries } from '../../../local/binaries/java.js';
import { CertificateAuthority } from '../../../local/control-plane/certificates.js';
import { reservePort } from '../../../scripts/test-port.js';
import { poll } from '../../support/poll.js';

export const USER = { name: 'ada', password: randomUUID() };
const CLIENT = { clientId: 'drover-console', secret: randomUUID() };
const ADMIN = { username: 'admin', password: randomUUID() };

const describeRealm = (consoleUrl: string, tokenSeconds: number) => ({
  realm: 'dr',
  enabled: true,
  accessTokenLifespan: tokenSeconds,
  revokeRefreshToken: true,
  eventsEnabled: true,
  enabledEventTypes: ['REFRESH_TOKEN', 'REFRESH_TOKEN_ERROR', 'REVOKE_GRANT'],
  clients: [{ ...CLIENT, redirectUris: [`${consoleUrl}/auth/callback`] }],
  users: [
    {
      id: USER.name,
      username: USER.name,
      enabled: true,
      email: 'ada@example.com',
      firstName: 'On',
      lastName: 'Call',
      credentials: [{ type: 'password', value: USER.password }],
    },
  ],
});

async function unpack(home: string): Promise<void> {
  const folder = dirname(
    await fetchJavaLibraries('keycloak', join(import.meta.dirname, 'pom.xml'), () => undefined),
  );
  const [archive] = await readdir(folder);
  await promisify(execFile)('tar', ['-xzf', join(folder, archive), '-C', home, '--strip-components=1']);
}

export async function startKeycloak(consoleUrl: string, tokenSeconds: number) {
  const home = await mkdtemp(join(tmpdir(), 'keycloak-'));
  await unpack(home);
  await mkdir(join(home, 'data/import'), { recursive: true });
  await writeFile(
    join(home, 'data/import/dr-realm.json'),
    JSON.stringify(describeRealm(consoleUrl, tokenSeconds)),
  );
  await writeFile(join(home, 'secret'), CLIENT.secret);
  const pki = join(home, 'pki');
  const authority = await CertificateAuthority.open(pki, 'ca');
  await authority.issue({ name: 'server', commonName: 'keycloak', hosts: ['127.0.0.1'], usage: ['server'] });
  const port = await reservePort();
  const origin = `https://127.0.0.1:${port}`;
  const flags = {
    'http-host': '127.0.0.1',
    'http-port': await reservePort(),
    'https-port': port,
    'https-certificate-file': join(pki, 'server.crt'),
    'https-certificate-key-file': join(pki, 'server.key'),
    'bootstrap-admin-username': ADMIN.username,
    'bootstrap-admin-password': ADMIN.password,
  };
  const child = spawn(
    join(home, 'bin/kc.sh'),
    ['start-dev', '--import-realm', ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)],
    { detached: true, stdio: ['ignore', 'pipe', 'pipe'] },
  );
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const exited = once(child, 'exit');
  await poll(
    () => output,
    (text) => text.includes('Listening on'),
    { timeoutMs: 400_000, isFinal: () => child.exitCode !== null },
  );

  const dispatcher = new Agent({ connect: { ca: authority.certificate } });
  async function administer(method: string, path: string) {
    const body = new URLSearchParams({ ...ADMIN, grant_type: 'password', client_id: 'admin-cli' });
    const grant = await fetch(`${origin}/realms/master/protocol/openid-connect/token`, {
      method: 'POST',
      body,
      dispatcher,
    });
    const headers = {
      authorization: `Bearer ${((await grant.json()) as { access_token: string }).access_token}`,
    };
    const response = await fetch(`${origin}/admin/realms/dr/${path}`, { method, headers, dispatcher });
    if (!response.ok) throw new Error(`Keycloak answered ${response.status} to ${path}`);
    return response;
  }
  const url = `${origin}/realms/dr`;
  return {
    /** For the console. */
    flags: {
      'oidc-issuer': url,
      'oidc-client-id': CLIENT.clientId,
      'oidc-client-secret': join(home, 'secret'),
      'oidc-ca': join(pki, 'ca.crt'),
    },
    /** For the API server. */
    authentication: {
      apiVersion: 'apiserver.config.k8s.io/v1beta1',
      kind: 'AuthenticationConfiguration',
      jwt: [
        {
          issuer: { url, audiences: [CLIENT.clientId], certificateAuthority: authority.certificate },
          claimMappings: { username: { claim: 'preferred_username', prefix: 'oidc:' } },
        },
      ],
    },
    countEvents: async (type: string) =>
      ((await (await administer('GET', `events?type=${type}`)).json()) as []).length,
    endSessions: () => administer('POST', `users/${USER.name}/logout`),
    async close() {
      // The script runs Java as its child.
      if (child.exitCode === null) process.kill(-child.pid!, 'SIGKILL');
      await Promise.all([exited, dispatcher.close()]);
      await rm(home, { recursive: true, force: true });
    },
  };
}
