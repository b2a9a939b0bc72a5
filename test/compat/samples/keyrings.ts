/**
 * One keyring of every kind, each with sample data that was signed or encrypted with its keys. The keys protect nothing
 * else.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { defaultPayloadConverter, type PayloadCodec } from '@temporalio/common';
import { newSealKey, parseSealKeys, seal, SEAL_PURPOSES, type SealPurpose } from '../../../api/core/seal.js';
import { createSigner, SEED_BYTES, type Signed } from '../../../api/core/signature.js';
import { deriveHubIdentity, encryptForHub } from '../../../api/migration/hub-key.js';
import { createDataConverter } from '../../../runtime/encryption/data-converter.js';
import { createDirectoryKeySource } from '../../../runtime/encryption/key-folder.js';
import { openKeyring, type Keyring } from '../../../runtime/encryption/keyring.js';
import {
  mintServerToken,
  TOKEN_PURPOSES,
  type TokenBearer,
} from '../../../runtime/terraform/server-tokens.js';
import { writeJson } from '../record/output.js';

/** What `keyrings/contents.json` holds. */
export interface KeyringContents {
  seals: { purpose: SealPurpose; value: unknown; seal: string }[];
  payloads: { value: unknown; metadata: Record<string, string>; data: string }[];
  tokens: { bearer: TokenBearer; token: string }[];
  vouchers: { purpose: string; publicKeys: string[]; signed: Signed<unknown>[] };
  hub: { publicKey: string; context: string; text: string; encrypted: string };
}

const VALUE = { namespace: 'shop', name: 'switchover', steps: [1, 2.5, null], note: 'größer 大' };
/** Large enough to be compressed before it is encrypted. */
const LARGE_VALUE = 'a compressible line\n'.repeat(2000);
/** Each keyring was rotated once, so it has an old and a new key. */
const KEY_IDS = ['old', 'new'];

function rethrow(error: unknown): never {
  throw error;
}

export const openKeyFolder = (folder: string): Promise<Keyring> =>
  openKeyring({ source: createDirectoryKeySource(folder), onFault: rethrow });

export async function openPayloadCodec(folder: string): Promise<PayloadCodec> {
  const [codec] = (await createDataConverter({ keys: folder, onFault: rethrow })).payloadCodecs ?? [];
  if (codec === undefined) throw new Error('the data converter has no payload codec');
  return codec;
}

/** Adds a key to a folder of keys, and makes it the active one. */
export async function rotateKey(folder: string, id: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, id), `${randomBytes(32).toString('base64')}\n`);
  await writeFile(join(folder, 'active'), `${id}\n`);
}

export async function recordKeyrings(folder: string): Promise<void> {
  const contents: KeyringContents = {
    seals: await recordSeals(join(folder, 'seal-ring.json')),
    payloads: await recordPayloads(join(folder, 'encryption-keys')),
    tokens: await recordTokens(join(folder, 'server-keys')),
    vouchers: await recordVouchers(join(folder, 'voucher-secret.json')),
    hub: await recordHubKey(join(folder, 'hub-seed.json')),
  };
  await writeJson(join(folder, 'contents.json'), contents);
}

async function recordSeals(file: string): Promise<KeyringContents['seals']> {
  const keys = [new Date(Date.now() - 86_400_000), new Date()].map(newSealKey);
  const entries = Object.fromEntries(keys.map(({ id, value }) => [id, value]));
  await writeJson(file, entries);
  return parseSealKeys(entries).flatMap((key) =>
    SEAL_PURPOSES.map((purpose) => ({ purpose, value: VALUE, seal: seal(key, purpose, VALUE) })),
  );
}

async function recordPayloads(folder: string): Promise<KeyringContents['payloads']> {
  const payloads: KeyringContents['payloads'] = [];
  for (const [index, id] of KEY_IDS.entries()) {
    await rotateKey(folder, id);
    const codec = await openPayloadCodec(folder);
    const value = index === 0 ? VALUE : LARGE_VALUE;
    for (const { metadata, data } of await codec.encode([defaultPayloadConverter.toPayload(value)])) {
      const entries = Object.entries(metadata ?? {}).map(([key, bytes]) => [key, toBase64(bytes)] as const);
      payloads.push({ value, metadata: Object.fromEntries(entries), data: toBase64(data) });
    }
  }
  return payloads;
}

const toBase64 = (bytes: Uint8Array | null | undefined): string =>
  Buffer.from(bytes ?? []).toString('base64');

async function recordTokens(folder: string): Promise<KeyringContents['tokens']> {
  const tokens: KeyringContents['tokens'] = [];
  for (const id of KEY_IDS) {
    await rotateKey(folder, id);
    const keyring = await openKeyFolder(folder);
    for (const purpose of TOKEN_PURPOSES) {
      const bearer = { purpose, id: ['bridge', 'worker'].includes(purpose) ? '' : 'sample/1' };
      tokens.push({ bearer, token: await mintServerToken(keyring, bearer) });
    }
  }
  return tokens;
}

async function recordVouchers(file: string): Promise<KeyringContents['vouchers']> {
  const [current, previous] = [randomBytes(SEED_BYTES), randomBytes(SEED_BYTES)];
  await writeJson(file, { data: { current: toBase64(current), previous: toBase64(previous) } });
  const signers = [current, previous].map(createSigner);
  return {
    purpose: 'sample',
    publicKeys: signers.map(({ publicKey }) => publicKey),
    signed: signers.map((signer) => signer.sign('sample', VALUE)),
  };
}

async function recordHubKey(file: string): Promise<KeyringContents['hub']> {
  const seed = randomBytes(SEED_BYTES);
  await writeJson(file, { seed: toBase64(seed) });
  const { publicKey } = await deriveHubIdentity(seed);
  const [text, context] = ['a bootstrap kubeconfig', 'sample'];
  return { publicKey, context, text, encrypted: await encryptForHub(text, { publicKey, context }) };
}
