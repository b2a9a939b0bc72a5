/** Encrypts a backup with age, and refuses to write Secrets in plain text without consent. */
import { Readable } from 'node:stream';
import { Encrypter } from 'age-encryption';
import { usageError } from '../../core/cli-error.js';
import { quoteShellWord } from '../../core/context.js';

export type Encrypt = (plain: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;

export interface EncryptionOptions {
  withSecrets?: boolean;
  recipient?: readonly string[];
  accept?: readonly string[];
}

/**
 * @returns undefined if the archive is written in plain text
 * @throws CliError if that lacks consent, or if an option is invalid
 */
export function chooseEncryption(
  file: string,
  { withSecrets = false, recipient: recipients = [], accept = [] }: EncryptionOptions,
): Encrypt | undefined {
  const entry = `UnencryptedSecrets:${file}`;
  const isRisky = withSecrets && recipients.length === 0;
  const surplus = accept.find((one) => !isRisky || one !== entry);
  if (surplus !== undefined)
    throw usageError(
      `--accept ${surplus} matches nothing`,
      isRisky ? `this backup can accept ${entry}` : 'this backup needs no consent, so remove it',
    );
  if (isRisky && accept.length === 0)
    throw usageError(
      'the archive would have Secrets in plain text, and its readers could forge runs; no archive was written',
      'encrypt it with --recipient KEY, the public key that "age-keygen" prints',
      `if another tool encrypts it, add --accept ${quoteShellWord(entry)}`,
    );
  return recipients.length === 0 ? undefined : encryptFor(recipients);
}

function encryptFor(recipients: readonly string[]): Encrypt {
  const encrypter = new Encrypter();
  for (const [index, recipient] of recipients.entries()) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      // The value may be a private key, so neither it nor the library's message is shown.
      throw usageError(
        `--recipient number ${index + 1} is not an age public key`,
        'pass one key that begins with "age1", as "age-keygen -y KEY_FILE" prints it',
      );
    }
  }
  return async function* (plain) {
    yield* await encrypter.encrypt(Readable.toWeb(Readable.from(plain)) as ReadableStream<Uint8Array>);
  };
}
