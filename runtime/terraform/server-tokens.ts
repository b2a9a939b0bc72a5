/**
 * The tokens of `drover-server`. Each token states its purpose and carries a MAC made with a key from the server's
 * keyring. Tokens are not stored anywhere; a token is valid as long as its key is in the keyring.
 */
import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto';
import type { EncryptionKey, Keyring } from '../encryption/keyring.js';

/** The purposes of tokens. A `pool`, `operation` or `task` token also names its subject. */
export const TOKEN_PURPOSES = ['bridge', 'worker', 'pool', 'operation', 'task'] as const;
export type TokenPurpose = (typeof TOKEN_PURPOSES)[number];

/** The subject of a token. */
export interface TokenBearer {
  purpose: TokenPurpose;
  /** The pool, operation or task result. Empty for the bridge and the worker. */
  id: string;
}

const VERSION = 'drover1';

/** Issues a token signed with the keyring's active key. */
export async function mintServerToken(
  keyring: Pick<Keyring, 'active'>,
  { purpose, id }: TokenBearer,
): Promise<string> {
  const key = await keyring.active();
  return [VERSION, purpose, encode(id), encode(key.id), mac(key, { purpose, id }).toString('base64url')].join(
    '.',
  );
}

/**
 * Verifies a token and returns its subject. Returns undefined if the token is invalid or its key is not in the keyring.
 */
export async function verifyServerToken(
  keyring: Pick<Keyring, 'find'>,
  token: string,
): Promise<TokenBearer | undefined> {
  const [version, word, idPart = '', keyPart = '', macPart = '', ...more] = token.split('.');
  const purpose = TOKEN_PURPOSES.find((each) => each === word);
  if (version !== VERSION || purpose === undefined || more.length > 0) return undefined;
  const bearer = { purpose, id: decode(idPart) };
  const key = await keyring.find(decode(keyPart));
  if (key === undefined) return undefined;
  const [actual, expected] = [Buffer.from(macPart, 'base64url'), mac(key, bearer)];
  return actual.length === expected.length && timingSafeEqual(actual, expected) ? bearer : undefined;
}

/** Whether a token has this server's format. A Kubernetes token is a three-part JWT. */
export const isServerToken = (token: string): boolean => token.startsWith(`${VERSION}.`);

const encode = (text: string): string => Buffer.from(text).toString('base64url');
const decode = (text: string): string => Buffer.from(text, 'base64url').toString();

function mac({ secret }: EncryptionKey, { purpose, id }: TokenBearer): Buffer {
  const key = Buffer.from(hkdfSync('sha256', secret, '', 'drover-server: tokens', 32));
  return createHmac('sha256', key).update(`${purpose}\0${id}`).digest();
}
