/** Creating, waiting for and updating the seal keyring on a real cluster. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newSealKey, parseSealKeys } from '../../api/core/seal.js';
import { SEAL_SECRET, createSealSecretReader } from '../../shared/records/seal-secret.js';
import { openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('seal-ring');
});
afterAll(() => stack.close());

const source = (make: boolean, namespace = stack.namespace) =>
  createSealSecretReader({ kube: stack.kube, namespace, createIfMissing: make });

it('creates one keyring when several bridges race, and makes a worker wait for it', async () => {
  await expect(source(false)()).rejects.toThrow(/drover-seal.*does not exist; the bridge creates it/);
  const made = await Promise.all(Array.from({ length: 5 }, () => source(true)()));
  for (const entries of made) expect(entries).toEqual(made[0]);
  expect(await source(false)()).toEqual(made[0]);
  expect(parseSealKeys(made[0] ?? {})).toHaveLength(1);
});

it('picks up a key that is added as the manual describes', async () => {
  const { id, value } = newSealKey(new Date(Date.now() + 60_000));
  const key = { apiVersion: 'v1', kind: 'Secret', namespace: stack.namespace, name: SEAL_SECRET };
  await stack.kube.patch(key, { stringData: { [id]: value } }, { kind: 'strategic' });
  expect(parseSealKeys(await source(true)()).map((one) => one.id)[0]).toBe(id);
});

it("explains the fix if the keyring's namespace does not exist", async () => {
  await expect(source(true, 'nowhere')()).rejects.toThrow(
    /namespace nowhere does not exist; apply deploy\/rbac/,
  );
});
