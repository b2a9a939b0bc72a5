import { randomBytes } from 'node:crypto';
import { expect, it } from 'vitest';
import { openKeyring } from '../encryption/keyring.js';
import { mintServerToken, verifyServerToken } from './server-tokens.js';

const keys = { a: randomBytes(32).toString('base64'), b: randomBytes(32).toString('base64') };
const openTestKeyring = (entries: Record<string, string>) =>
  openKeyring({ source: () => Promise.resolve(entries), onFault: () => undefined });

it('a token identifies its bearer under any key in the keyring and cannot be forged [T2.3]', async () => {
  const bearer = { purpose: 'pool', id: 'north/ü.1' } as const;
  const token = await mintServerToken(await openTestKeyring({ ...keys, active: 'a' }), bearer);
  const rotated = await openTestKeyring({ ...keys, active: 'b' });
  expect(await verifyServerToken(rotated, token)).toEqual(bearer);
  expect(await verifyServerToken(await openTestKeyring({ b: keys.b }), token)).toBeUndefined();
  const [version, , id, key, mac] = token.split('.');
  const other = Buffer.from('south').toString('base64url');
  for (const forged of [
    [version, 'bridge', '', key, mac],
    [version, 'pool', other, key, mac],
    [version, 'pool', id, Buffer.from('b').toString('base64url'), mac],
    [version, 'pool', id, key, ''],
    ['drover2', 'pool', id, key, mac],
    [version, 'pool', id, key, mac, ''],
  ])
    expect(await verifyServerToken(rotated, forged.join('.'))).toBeUndefined();
});
