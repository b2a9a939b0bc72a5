/** The passwords that protect backups (F7.26). */
import { createHash } from 'node:crypto';
import { failed } from 'drover/operator';
import type { ReadContext } from 'drover/operator';
import { readPassword } from '../database/login.js';

export async function readBackupPassword(c: ReadContext, secret: string | undefined): Promise<string> {
  const password = await readPassword(c, secret);
  if (secret && (password === '' || password.includes(',')))
    throw failed(
      'InvalidSecret',
      `the password in Secret "${secret}" is empty or has a comma; choose another one`,
    );
  return password;
}

/** Commas separate the passwords. The whole text counts too, because a backup by hand may have a comma in its own. */
export async function readRestorePasswords(c: ReadContext, secret: string | undefined): Promise<string[]> {
  const text = await readPassword(c, secret);
  return [...new Set([text, ...text.split(',')])].filter((password) => password !== '');
}

const sha1 = (data: string | Buffer): Buffer => createHash('sha1').update(data).digest();

/** The database records a backup's password as MySQL's native hash. */
const hashBackupPassword = (password: string): string =>
  password === '' ? '' : `*${sha1(sha1(password)).toString('hex')}`;

/** A hash of another form proves nothing, and must not cause one full backup after another. The server may pad it. */
export function isOtherPassword(reported: string, password: string): boolean {
  const hash = reported.replaceAll('\0', '').trim().toLowerCase();
  return /^(\*[\da-f]{40})?$/.test(hash) && hash !== hashBackupPassword(password);
}
