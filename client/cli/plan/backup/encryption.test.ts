import { Readable, Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, it } from 'vitest';
import { createArchiveWriter } from './archive-writer.js';
import { chooseEncryption } from './encryption.js';

const identities = await Promise.all([generateIdentity(), generateIdentity()]);
const recipient = await Promise.all(identities.map((one) => identityToRecipient(one)));

it('encrypts for each recipient', async () => {
  const plain = Buffer.from('hunter2'.repeat(50_000));
  const encrypt = chooseEncryption('a', { withSecrets: true, recipient });
  const encrypted = await buffer(encrypt(Readable.from([plain.subarray(0, 9), plain.subarray(9)])));
  expect(encrypted.includes('hunter2')).toBe(false);
  for (const identity of identities) {
    const decrypter = new Decrypter();
    decrypter.addIdentity(identity);
    expect(plain.equals(await decrypter.decrypt(encrypted))).toBe(true);
  }
});

it('reports a full disk', async () => {
  const full = new Writable({ write: (_chunk, _encoding, done) => done(new Error('ENOSPC')) });
  const archive = createArchiveWriter(full, {
    time: new Date(),
    encrypt: chooseEncryption('a', { recipient }),
  });
  const write = async () => {
    for (let count = 0; count < 50; count += 1) await archive.add('drplans', ['x'.repeat(100_000)]);
    await archive.finish({});
  };
  await expect(write()).rejects.toThrow('ENOSPC');
});

it.each([{}, { withSecrets: true, accept: ['UnencryptedSecrets:a'] }])(
  'writes plain text with %j',
  (options) => {
    expect(chooseEncryption('a', options)).toBeUndefined();
  },
);

it.each([
  ['no consent', { withSecrets: true }, 'Secrets in plain text'],
  ['consent for another file', { withSecrets: true, accept: ['UnencryptedSecrets:b'] }, 'matches nothing'],
  ['needless consent', { accept: ['UnencryptedSecrets:a'] }, 'matches nothing'],
  ['an empty recipient', { withSecrets: true, recipient: [''] }, 'not an age public key'],
  ['a private key', { recipient: identities }, /^--recipient number 1 is not an age public key$/],
])('refuses %s', (_, options, message) => {
  expect(() => chooseEncryption('a', options)).toThrow(message);
});
