/** `drover codec` with the keys of a Secret, as for a cluster installation. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createDataConverter } from '../../runtime/encryption/data-converter.js';
import { drover } from '../support/drover.js';
import { servers } from '../support/servers.js';
import { openStack, type Stack } from '../support/stack.js';

const KEYS = { first: randomBytes(32).toString('base64') };

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('codec');
  const metadata = { name: 'keys', namespace: stack.namespace };
  await stack.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: KEYS });
});
afterAll(() => stack.close());

const command = (secret: string) =>
  `codec --port 0 --encryption-keys secret:${stack.namespace}/${secret}`.split(' ');
const base64 = (bytes) => Buffer.from(bytes).toString('base64');

/** Returns a payload as a worker with these keys stores it, in the form that the Web UI sends. */
async function encrypt(text: string) {
  const { payloadCodecs } = await createDataConverter({
    keys: () => Promise.resolve(KEYS),
    onFault: expect.unreachable,
  });
  const [codec] = payloadCodecs ?? [];
  const [payload] = await codec!.encode([
    { metadata: { encoding: Buffer.from('json/plain') }, data: Buffer.from(text) },
  ]);
  const { metadata, data } = payload!;
  expect(Buffer.from(data).includes(text)).toBe(false);
  return {
    metadata: Object.fromEntries(Object.entries(metadata ?? {}).map(([key, value]) => [key, base64(value)])),
    data: base64(data),
  };
}

it('decrypts payloads only for the local Web UI, until Ctrl-C', async () => {
  const child = spawn(process.execPath, ['bin/drover.js', ...command('keys'), '--data-dir', servers.dataDir]);
  const closed = once(child, 'close');
  onTestFinished(() => void child.kill('SIGKILL'));
  const url = String(await once(child.stdout, 'data')).trim();
  const body = JSON.stringify({ payloads: [await encrypt('"db-2 is the primary"')] });
  const decode = (origin: string) =>
    fetch(`${url}/decode`, { method: 'POST', headers: { origin, 'content-type': 'application/json' }, body });

  const decoded = await decode(new URL(servers.endpoints.temporalUi).origin);
  expect(await decoded.json()).toMatchObject({ payloads: [{ data: btoa('"db-2 is the primary"') }] });
  expect((await decode('https://other.example')).status).toBe(403);
  child.kill('SIGINT');
  expect(await closed).toEqual([0, null]);
});

it('names a Secret that does not exist', async () => {
  expect(await drover(...command('typo'))).toMatchObject({
    code: 3,
    err: expect.stringContaining(`Secret "typo" not found in namespace "${stack.namespace}"`),
  });
});
