/** Links that sign a browser in with the server's kubeconfig, once and within 5 minutes (O10.1). */
import { randomUUID } from 'node:crypto';
import { createCipher, type Cipher } from './auth/cipher.js';

const VALID_MS = 300_000;

interface Code {
  id: string;
  issued: number;
}

/**
 * The code is in the fragment, which a browser sends to no server and in no `Referer`.
 *
 * @param options.key the content of the console's `--session-key`
 * @param options.path the page to open
 */
export function createSignInLink(options: {
  url: string;
  key: string;
  path?: string | undefined;
  now?: number;
}): string {
  const { url, key, path = '/', now = Date.now() } = options;
  const code: Code = { id: randomUUID().slice(0, 13), issued: now };
  return `${new URL(path, url).href}#code=${createCipher(key).seal('link', code)}`;
}

export type Redemption = 'accepted' | 'invalid' | 'expired' | 'used';

/** Returns a function that accepts each code once. */
export function createCodeRedeemer(cipher: Cipher, now: () => number): (text: string) => Redemption {
  const started = now();
  const used = new Map<string, number>();
  return (text) => {
    const code = cipher.open<Code>('link', text);
    if (code === undefined) return 'invalid';
    // An earlier process may have accepted a code that is older than this one.
    if (now() - code.issued > VALID_MS || code.issued < started) return 'expired';
    if (used.has(code.id)) return 'used';
    for (const [id, issued] of used) if (now() - issued > VALID_MS) used.delete(id);
    used.set(code.id, code.issued);
    return 'accepted';
  };
}
