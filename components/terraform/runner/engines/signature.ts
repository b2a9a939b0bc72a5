/** Verifies detached OpenPGP signatures with `gpgv`, which needs no agent, home directory or network. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const TIMEOUT_MS = 30_000;
const ARMORED_KEY = /-----BEGIN PGP PUBLIC KEY BLOCK-----\r?\n([^]*?)-----END PGP PUBLIC KEY BLOCK-----/g;
/** The last field of this status line is the fingerprint of the signer's primary key. */
const VALID_SIGNATURE = /^\[GNUPG:\] VALIDSIG .* ([0-9A-F]+)$/gm;

/**
 * Returns the fingerprints of the keys that have made a valid signature of `data`.
 *
 * @param keys public keys, armored or binary
 * @throws Error if `gpgv` cannot be run
 */
export async function listSigners(
  { data, signature, keys }: Record<'data' | 'signature' | 'keys', Buffer>,
  env: NodeJS.ProcessEnv,
): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), 'drover-gpgv-'));
  try {
    const files = { data, signature, 'keys.gpg': removeArmor(keys) };
    for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
    const status = await runGpgv(folder, env);
    return status.includes('[GNUPG:] REVKEYSIG')
      ? []
      : [...status.matchAll(VALID_SIGNATURE)].map(([, fingerprint = '']) => fingerprint);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** The exit code is ignored, because it is also an error if a second signature is by an unknown key. */
function runGpgv(folder: string, { PATH }: NodeJS.ProcessEnv): Promise<string> {
  const args = ['--homedir', '.', '--keyring', './keys.gpg', '--status-fd', '1', 'signature', 'data'];
  return new Promise((resolve, reject) => {
    execFile('gpgv', args, { cwd: folder, env: { PATH }, timeout: TIMEOUT_MS }, (error, status) => {
      if (error === null || typeof error.code === 'number') resolve(status);
      else
        reject(
          new Error(`cannot run gpgv, which verifies downloads (${error.code ?? error.signal}); install it`),
        );
    });
  });
}

/** `gpgv` reads only binary keys. Header lines and the checksum line are not base64 data. */
function removeArmor(keys: Buffer): Buffer {
  const blocks = [...keys.toString('latin1').matchAll(ARMORED_KEY)].map(([, block = '']) =>
    Buffer.from(block.replaceAll(/^(=.*|.*:.*)$/gm, ''), 'base64'),
  );
  return blocks.length === 0 ? keys : Buffer.concat(blocks);
}
