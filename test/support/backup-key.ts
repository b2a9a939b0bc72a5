/** Stands in for `age-keygen` and `age --decrypt`. */
import { readFile } from 'node:fs/promises';
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';

export async function createBackupKey() {
  const identity = await generateIdentity();
  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  return {
    identity,
    recipient: await identityToRecipient(identity),
    decrypt: async (file: string) => decrypter.decrypt(await readFile(file)),
  };
}
