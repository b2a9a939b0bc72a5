import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Connect } from './connection.js';
import { createDriver } from './driver.js';
import { DONE, ServerError } from './errors.js';
import { sql } from './sql.js';

/** The address of a server is its behavior: `ok`, `hangs`, `down`, or the error number of its login. */
function openCluster(
  addresses: string[],
  { mayBeNew = false, writeError = undefined as Error | undefined } = {},
) {
  const dialed: string[] = [];
  const written: string[] = [];
  const connect: Connect = (address, _credentials, signal) => {
    dialed.push(address);
    if (address === 'hangs')
      return new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('closed'))));
    if (address === 'down') return Promise.reject(new Error('ECONNREFUSED'));
    if (address !== 'ok') return Promise.reject(new ServerError(Number.parseInt(address), 'refused'));
    return Promise.resolve({
      query({ text }) {
        if (!text.startsWith('ALTER')) return Promise.resolve([{ address }]);
        written.push(text);
        return writeError ? Promise.reject(writeError) : Promise.resolve([]);
      },
    });
  };
  const servers = addresses.map((address) => ({ address, isMember: !address.endsWith('new') }));
  const login = { cluster: 'db', servers, credentials: [{ user: 'u', password: '' }], mayBeNew, fixes: {} };
  const call = { label: 'it', login, key: 'k', signal: new AbortController().signal };
  const driver = createDriver(connect, 1000);
  return {
    call,
    dialed,
    written,
    read: () => driver.read(call, [sql`SELECT 1`]),
    write: (beforeEffect = () => Promise.resolve()) =>
      driver.write({ ...call, beforeEffect }, { sql: sql`ALTER`, errors: { 4017: DONE } }),
  };
}

test('[F7.12] finds the one server that responds, and uses it first from then on', async () => {
  const { read, dialed } = openCluster(['hangs', 'hangs', 'down', 'ok']);
  expect(await read()).toEqual([[{ address: 'ok' }]]);
  await read();
  expect(dialed).toEqual(['hangs', 'hangs', 'down', 'ok', 'ok']);
});

test.each([
  [['1049', '1146'], true, 'NotBootstrapped'],
  [['1049', 'down'], true, 'PeerUnreachable'],
  [['1049'], false, 'PeerUnreachable'],
  [[], false, 'PeerUnreachable'],
  [['down', '1045 new'], false, 'PeerUnreachable'],
  [['down', '1045'], false, 'AccessDenied'],
  [['4038'], false, 'PeerUnreachable'],
])(
  '[F7.12] the servers %j of a cluster that may be new (%s) mean %s',
  async (addresses, mayBeNew, reason) => {
    await expect(openCluster(addresses, { mayBeNew }).read()).rejects.toMatchObject({ reason });
  },
);

test.each([
  ['stalled', new Error('ECONNRESET')],
  ['transient', new ServerError(4012, 'timeout')],
  ['failed', new ServerError(1234, 'unknown')],
  [undefined, new ServerError(4017, 'exists')],
])('[F7.11] a statement that ends as %s goes to no second server', async (kind, writeError) => {
  const { write, written } = openCluster(['down', 'ok', 'ok'], { writeError });
  expect(await write().catch((error: { kind: string }) => error.kind)).toBe(kind);
  expect(written).toEqual(['ALTER /* key=k */']);
});

test('[F3.2] an abandoned attempt sends no statement', async () => {
  const { write, written } = openCluster(['ok']);
  await expect(write(() => Promise.reject(new Error('abandoned')))).rejects.toThrow('abandoned');
  expect(written).toEqual([]);
});

test('does not abort a role change at once if its timeout exceeds the limit of a Node.js timer', async () => {
  const connect: Connect = (_address, _credentials, signal) =>
    Promise.resolve({ query: () => sleep(20, [], { signal }) });
  const { call } = openCluster(['ok']);
  const write = createDriver(connect, 2 ** 32).write(
    { ...call, beforeEffect: () => Promise.resolve() },
    { sql: sql`ALTER`, timeout: 'role' },
  );
  await expect(write).resolves.toBeUndefined();
});
