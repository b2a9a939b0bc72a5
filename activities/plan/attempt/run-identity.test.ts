import { expect, it } from 'vitest';
import type { KubeClient } from '../../../kube/client.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { clientForRun } from './run-identity.js';

const managementClient = {
  as: ({ user }: { user: string }) => ({ user }) as unknown as KubeClient,
} as unknown as KubeClient;
const run = (serviceAccountName: string | undefined, namespace = 'shop'): RunIdentity =>
  ({
    plan: { name: 'p', namespace, uid: 'u' },
    ...(serviceAccountName !== undefined && { serviceAccountName }),
  }) as RunIdentity;

it("impersonates the service account in the plan's namespace", () => {
  expect(clientForRun(run('acts'), managementClient, true)).toMatchObject({
    ok: true,
    kube: { user: 'system:serviceaccount:shop:acts' },
  });
});

it.each(['', ' ', '\t', 'a b', 'a:b', 'a:b:c', 'a/b', 'a\nb', 'a\r\nImpersonate-Group: x', 'Ä', 'A'])(
  "never falls back to the controller's identity for the account name %j [SEC1]",
  (name) => {
    expect(clientForRun(run(name), managementClient, true)).toMatchObject({ ok: false });
    expect(clientForRun(run(name), managementClient, false)).toMatchObject({ ok: false });
  },
);

it.each(['', ' ', 'a:b', 'kube-system:x'])('rejects the namespace %j [SEC1]', (namespace) => {
  expect(clientForRun(run('acts', namespace), managementClient, true)).toMatchObject({ ok: false });
});
