import { randomBytes } from 'node:crypto';
import { defaultPayloadConverter, type Payload } from '@temporalio/common';
import { describe, expect, it } from 'vitest';
import { openKeyring, parseEncryptionKeys } from './keyring.js';
import { createEncryptionCodec, ENCRYPTED } from './payload-codec.js';

const key = (): string => randomBytes(32).toString('base64');
const payload = (value: unknown) => defaultPayloadConverter.toPayload(value);
const values = (payloads: Payload[]): unknown[] =>
  payloads.map((item) => defaultPayloadConverter.fromPayload(item));

async function openTestKeyring(entries: Record<string, string>, more: { now?: () => number } = {}) {
  const faults: unknown[] = [];
  const keyring = await openKeyring({
    source: () => Promise.resolve({ ...entries }),
    onFault: (error) => faults.push(error),
    ...more,
  });
  return { ring: keyring, faults };
}

describe('createEncryptionCodec', () => {
  it('round-trips payloads without exposing the plaintext', async () => {
    const { ring: keyring } = await openTestKeyring({ 'key-1': key() });
    const codec = createEncryptionCodec(keyring);
    const values = [{ secret: 'canary-7f3a' }, null, 'ü😀', 12.5, []];
    const sealed = await codec.encode(values.map(payload));
    expect(Buffer.concat(sealed.map(({ data }) => Buffer.from(data ?? []))).toString('latin1')).not.toContain(
      'canary',
    );
    expect(sealed.map(({ metadata }) => Buffer.from(metadata!['encoding']!).toString())).toEqual(
      Array(values.length).fill(ENCRYPTED),
    );
    const opened = await codec.decode(sealed);
    expect(opened.map((item) => defaultPayloadConverter.fromPayload(item))).toEqual(values);
  });

  it('produces a different ciphertext each time for the same payload', async () => {
    const { ring: keyring } = await openTestKeyring({ a: key() });
    const codec = createEncryptionCodec(keyring);
    const [first, second] = await codec.encode([payload('same'), payload('same')]);
    expect(Buffer.from(first!.data!).equals(Buffer.from(second!.data!))).toBe(false);
  });

  it('passes unencrypted payloads through', async () => {
    const { ring: keyring } = await openTestKeyring({ a: key() });
    const clear = [payload('typed by hand')];
    expect(await createEncryptionCodec(keyring).decode(clear)).toEqual(clear);
  });

  it('rejects a payload that is modified, truncated, or labeled with another key ID', async () => {
    const { ring: keyring } = await openTestKeyring({ active: 'a', a: key(), b: key() });
    const codec = createEncryptionCodec(keyring);
    const [sealed] = await codec.encode([payload('x')]);
    const flipped = Buffer.from(sealed!.data!);
    flipped[20] = flipped[20]! ^ 1;
    const renamed = { ...sealed!.metadata, 'encryption-key-id': Buffer.from('b') };
    for (const bad of [
      { ...sealed!, data: flipped },
      { ...sealed!, data: sealed!.data!.slice(0, 10) },
      { ...sealed!, metadata: renamed },
    ]) {
      await expect(codec.decode([bad])).rejects.toThrow(/cannot decrypt a payload with the key/);
    }
  });

  it('decrypts old payloads after a rotation, and names the missing key after it is removed', async () => {
    const entries: Record<string, string> = { old: key() };
    let now = 0;
    const { ring: keyring } = await openTestKeyring(entries, { now: () => now });
    const { ring: late } = await openTestKeyring(entries, { now: () => 0 });
    const codec = createEncryptionCodec(keyring);
    const before = await codec.encode([payload('before')]);
    Object.assign(entries, { active: 'new', new: key() });
    now = 31_000;
    const after = await codec.encode([payload('after')]);
    expect(Buffer.from(after[0]!.metadata!['encryption-key-id']!).toString()).toBe('new');
    // A process with a stale keyring reloads it when it encounters the new key.
    expect(values(await createEncryptionCodec(late).decode(after))).toEqual(['after']);
    expect(values(await codec.decode([...before, ...after]))).toEqual(['before', 'after']);
    delete entries['old'];
    now = 62_000;
    await codec.encode([payload('later')]);
    await expect(codec.decode(before)).rejects.toThrow(/the key "old", which is not in the keyring/);
  });

  it('keeps the last valid keys when the keyring becomes invalid', async () => {
    const entries: Record<string, string> = { a: key() };
    let now = 0;
    const { ring: keyring, faults } = await openTestKeyring(entries, { now: () => now });
    entries['a'] = 'broken';
    now = 31_000;
    expect((await keyring.active()).id).toBe('a');
    expect(String(faults[0])).toMatch(/key "a" is not 32 bytes in base64/);
  });
});

describe('parseEncryptionKeys', () => {
  it.each([
    [{}, 'the keyring contains no keys'],
    [{ a: key(), b: key() }, 'the entry "active" must name one of a, b'],
    [{ active: 'c', a: key() }, '"active" refers to unknown key "c"; available keys: a'],
    [{ a: 'short' }, 'key "a" is not 32 bytes in base64; generate one with: openssl rand -base64 32'],
    [{ '../x': key() }, 'key id "../x"'],
  ])('rejects %o', (entries, message) => {
    expect(() => parseEncryptionKeys(entries as Record<string, string>)).toThrow(message);
  });
});
