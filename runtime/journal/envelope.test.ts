import { expect, it } from 'vitest';
import { openKeyring } from '../encryption/keyring.js';
import { decodeRecord, encodeRecord, isDamagedRecord } from './envelope.js';

const keyring = (id: string, byte: number) =>
  openKeyring({
    source: () => Promise.resolve({ [id]: Buffer.alloc(32, byte).toString('base64') }),
    onFault: () => undefined,
  });
const keys = await keyring('first', 1);
const stored = encodeRecord('a/b', { password: 'canary' }, await keys.active());

it('opens a record under its own name only [S10.1]', async () => {
  expect(await decodeRecord('a/b', stored, keys)).toEqual({ password: 'canary' });
  await expect(decodeRecord('a/c', stored, keys)).rejects.toThrow(
    'record a/c was truncated, altered or renamed',
  );
});

it('rejects a record that is cut or changed at any byte', async () => {
  for (const [index, byte] of stored.entries())
    for (const data of [stored.subarray(0, index), Buffer.from(stored).fill(byte ^ 1, index, index + 1)])
      await expect(decodeRecord('a/b', data, keys)).rejects.toMatchObject({ name: 'UnreadableRecordError' });
});

it.each([
  ['first', 2],
  ['other', 1],
])('names the key if the keyring has only %s with bytes %i', async (id, byte) => {
  await expect(decodeRecord('a/b', stored, await keyring(id, byte))).rejects.toThrow(
    'a key "first" that is not among the journal keys',
  );
});

it('asks for an upgrade for a newer format, whatever follows its number', async () => {
  await expect(decodeRecord('a/b', Buffer.from('drover-journal 2\0'), keys)).rejects.toThrow(
    /has format 2.*upgrade Drover/,
  );
});

it('does not take a newer format for damage, which readers skip and bridges replace', async () => {
  const errorOf = (text: string) =>
    decodeRecord('a/b', Buffer.from(text), keys).catch((error: unknown) => error);
  expect(isDamagedRecord(await errorOf('drover-journal 2'))).toBe(false);
  expect(isDamagedRecord(await errorOf('drover-jour'))).toBe(true);
});
