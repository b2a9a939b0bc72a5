import { describe, expect, it } from 'vitest';
import type { KubeClient } from '../../../kube/client.js';
import { createEgressPolicy } from '../../core/egress.js';
import type { EgressOptions } from '../../core/egress-rules.js';
import { createTargetConnector } from './target.js';

const kubeconfig = (server: string): string =>
  JSON.stringify({
    'current-context': 'b',
    clusters: [{ name: 'site-b', cluster: { server } }],
    contexts: [{ name: 'b', context: { cluster: 'site-b', user: 'dr' } }],
    users: [{ name: 'dr', user: { token: 'secret-token' } }],
  });

function managementClient(secret: { server?: string; resourceVersion?: string } = {}): KubeClient {
  return {
    get: (key: { name: string; namespace: string }) =>
      Promise.resolve(
        key.namespace === 'plans' && key.name === 'site-b'
          ? {
              metadata: { name: key.name, uid: 'u', resourceVersion: secret.resourceVersion ?? '1' },
              data: {
                kubeconfig: Buffer.from(kubeconfig(secret.server ?? 'https://b.example.org')).toString(
                  'base64',
                ),
              },
            }
          : undefined,
      ),
  } as unknown as KubeClient;
}

const scope = {
  params: { site: 'site-b' },
  planName: 'p',
  executionName: 'e',
  operation: 'Execute',
  outputs: {},
};

const open = (kube: KubeClient, egress: EgressOptions = {}, ref = { name: '{{ .params.site }}' }) =>
  createTargetConnector(createEgressPolicy(egress)).open({ kubeconfigSecretRef: ref }, scope, {
    kube,
    namespace: 'plans',
    signal: new AbortController().signal,
  });

describe('targets', () => {
  it('reuse a client until the Secret changes', async () => {
    const targets = createTargetConnector(createEgressPolicy());
    const get = (kube: KubeClient) =>
      targets.open({ kubeconfigSecretRef: { name: 'site-b' } }, scope, {
        kube,
        namespace: 'plans',
        signal: new AbortController().signal,
      });
    const first = await get(managementClient());
    expect(await get(managementClient())).toBe(first);
    expect(await get(managementClient({ resourceVersion: '2' }))).not.toBe(first);
    expect(first).toMatchObject({ identity: 'the user of the kubeconfig in Secret plans/site-b' });
  });

  it('report a missing Secret or key', async () => {
    expect(await open(managementClient(), {}, { name: 'site-c' })).toMatchObject({
      reason: 'SecretNotFound',
      message: 'Secret plans/site-c, referenced by target.kubeconfigSecretRef, does not exist; create it',
    });
    const ref = { name: 'site-b', key: 'other' };
    expect(await open(managementClient(), {}, ref)).toMatchObject({
      reason: 'SecretNotFound',
      message:
        'Secret plans/site-b has no key "other", referenced by target.kubeconfigSecretRef; it has kubeconfig',
    });
  });

  it('obey the egress policy, both for addresses and for resolved names', async () => {
    expect(await open(managementClient({ server: 'https://169.254.169.254' }))).toMatchObject({
      kind: 'failed',
      reason: 'EgressRefused',
      message: expect.stringMatching(
        /^cluster "site-b" from Secret plans\/site-b at https:\/\/169\.254\.169\.254 is not allowed: /,
      ),
    });
    const byName = await open(managementClient({ server: 'https://localhost:1' }));
    if ('kind' in byName) throw new Error(byName.message);
    await expect(byName.kube.resolve('v1', 'ConfigMap')).rejects.toMatchObject({
      reason: 'EgressRefused',
      message: expect.stringContaining(
        'cluster "site-b" from Secret plans/site-b at https://localhost:1 is not allowed',
      ),
    });
  });

  it("send requests within the action's trace", async () => {
    const requests: string[] = [];
    const targets = createTargetConnector(
      createEgressPolicy({ allowLoopback: true }),
      ({ method, server }, send) => {
        requests.push(`${method} ${server}`);
        return send({}, () => undefined);
      },
    );
    const opened = await targets.open({ kubeconfigSecretRef: { name: 'site-b' } }, scope, {
      kube: managementClient({ server: 'https://127.0.0.1:1' }),
      namespace: 'plans',
      signal: new AbortController().signal,
    });
    if ('kind' in opened) throw new Error(opened.message);
    await expect(opened.kube.resolve('v1', 'ConfigMap')).rejects.toMatchObject({ reason: 'Unreachable' });
    expect(new Set(requests)).toEqual(new Set(['GET https://127.0.0.1:1']));
  });

  it('report the cluster and address when the API server is unreachable', async () => {
    const opened = await open(managementClient({ server: 'https://127.0.0.1:1' }), { allowLoopback: true });
    if ('kind' in opened) throw new Error(opened.message);
    await expect(opened.kube.resolve('v1', 'ConfigMap')).rejects.toMatchObject({
      code: 0,
      reason: 'Unreachable',
      message: expect.stringMatching(
        /^Kubernetes API of cluster "site-b" from Secret plans\/site-b \(https:\/\/127\.0\.0\.1:1\) cannot be reached: .*ECONNREFUSED/,
      ),
    });
  });
});
