import { expect, it } from 'vitest';
import { deriveHubIdentity, encryptForHub, isHubKey } from './hub-key.js';

it('only the receiver can decrypt a text, and only for the same migration [M4.8]', async () => {
  const [receiver, other] = [
    await deriveHubIdentity(Buffer.alloc(32, 1)),
    await deriveHubIdentity(Buffer.alloc(32, 2)),
  ];
  const encrypted = await encryptForHub('token', { publicKey: receiver.publicKey, context: 'uid' });
  expect(isHubKey(receiver.publicKey)).toBe(true);
  expect(await receiver.decrypt(encrypted, 'uid')).toBe('token');
  await expect(receiver.decrypt(encrypted, 'another')).rejects.toThrow();
  await expect(other.decrypt(encrypted, 'uid')).rejects.toThrow();
});
