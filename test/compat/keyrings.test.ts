import { join } from 'node:path';
import { defaultPayloadConverter } from '@temporalio/common';
import { describe, expect, it } from 'vitest';
import { parseSealKeys, SEAL_PURPOSES, verifySeal } from '../../api/core/seal.js';
import { isSignedBy } from '../../api/core/signature.js';
import { deriveHubIdentity } from '../../api/migration/hub-key.js';
import type { KubeClient } from '../../kube/client.js';
import { readMigrationTokenKeys } from '../../activities/migration/shared/token-keys.js';
import { readEntriesFile } from '../../runtime/entries-file.js';
import { verifyServerToken } from '../../runtime/terraform/server-tokens.js';
import { readJson, releasesWith } from './releases.js';
import { openKeyFolder, openPayloadCodec, type KeyringContents } from './samples/keyrings.js';

const fromBase64 = (text: string): Buffer => Buffer.from(text, 'base64');

describe.each(releasesWith('keyrings'))('the keyrings of release $name', (release) => {
  const folder = join(release.folder, 'keyrings');
  const { seals, payloads, tokens, vouchers, hub } = readJson<KeyringContents>(folder, 'contents.json');

  it('verify a seal of every purpose', async () => {
    const keys = parseSealKeys(await readEntriesFile(join(folder, 'seal-ring.json')));
    for (const { purpose, value, seal } of seals) {
      expect(SEAL_PURPOSES).toContain(purpose);
      expect(verifySeal(keys, purpose, value, seal), purpose).toEqual({ kind: 'sealed' });
    }
  });

  it('decrypt Temporal payloads', async () => {
    const codec = await openPayloadCodec(join(folder, 'encryption-keys'));
    const decoded = await codec.decode(
      payloads.map(({ metadata, data }) => ({
        metadata: Object.fromEntries(Object.entries(metadata).map(([key, text]) => [key, fromBase64(text)])),
        data: fromBase64(data),
      })),
    );
    expect(decoded.map((payload) => defaultPayloadConverter.fromPayload(payload))).toEqual(
      payloads.map(({ value }) => value),
    );
  });

  it('authenticate state server tokens', async () => {
    const keyring = await openKeyFolder(join(folder, 'server-keys'));
    for (const { token, bearer } of tokens) expect(await verifyServerToken(keyring, token)).toEqual(bearer);
  });

  it('verify the signatures of migration vouchers', async () => {
    const secret = readJson(folder, 'voucher-secret.json');
    const kube = { get: () => Promise.resolve(secret) } as unknown as KubeClient;
    const { publicKeys } = await readMigrationTokenKeys(kube, { namespace: 'drover-system' });
    expect(publicKeys).toEqual(vouchers.publicKeys);
    for (const signed of vouchers.signed) expect(isSignedBy(publicKeys, vouchers.purpose, signed)).toBe(true);
  });

  it('give a hub the same public key, and decrypt what was sent to it', async () => {
    const { seed } = readJson<{ seed: string }>(folder, 'hub-seed.json');
    const identity = await deriveHubIdentity(fromBase64(seed));
    expect(identity.publicKey).toBe(hub.publicKey);
    expect(await identity.decrypt(hub.encrypted, hub.context)).toBe(hub.text);
  });
});
