/** The pod of a script, as a real API server admits it. No container runs. */
import { afterAll, beforeAll, describe, it, onTestFinished } from 'vitest';
import { LABELS } from '../../api/core/group.js';
import type { KubeObject } from '../../kube/object.js';
import { openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('script-pods');
});
afterAll(() => stack.close());

async function createNamespace(metadata: object = {}): Promise<string> {
  const key = { apiVersion: 'v1', kind: 'Namespace', name: unique('scripts') };
  await stack.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: key.name, ...metadata } });
  onTestFinished(async () => void (await stack.kube.delete(key)));
  return key.name;
}

async function run(namespace: string, script: object, { spec = {}, action = {} } = {}) {
  const job = { namespace, readOnly: true, script: { image: 'busybox:1', source: 'true', ...script } };
  const plan = await stack.simplePlan(unique('plan'), [{ name: 'run', type: 'Job', job, ...action }]);
  const execution = await stack.ended(await stack.execute(plan.metadata.name, spec));
  const labelSelector = `${LABELS.execution}=${execution.metadata.uid}`;
  const list = async (apiVersion: string, kind: string) =>
    (await stack.kube.list<KubeObject>({ apiVersion, kind }, { namespace, labelSelector })).items[0];
  return { execution, job: await list('batch/v1', 'Job'), pod: await list('v1', 'Pod') };
}

describe('a script [S11.7]', () => {
  it('has the settings of its pod, and is excluded from backups with its Secret', async ({ expect }) => {
    const namespace = await createNamespace({
      labels: { 'pod-security.kubernetes.io/enforce': 'restricted' },
    });
    const metadata = { name: unique('db'), namespace: stack.namespace };
    await stack.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: 'hunter2' } });
    const spec = {
      imagePullSecrets: [{ name: 'registry' }],
      nodeSelector: { 'kubernetes.io/os': 'linux' },
      affinity: { podAntiAffinity: {} },
    };
    const { execution, job, pod } = await run(
      namespace,
      {
        ...spec,
        env: { PASSWORD: '{{ .secrets.key }}' },
        labels: { plan: '{{ .planName }}' },
        resources: { requests: { cpu: 0.5 }, limits: { memory: '64Mi' } },
        runAsUser: 999,
      },
      { action: { secrets: { key: { secretKeyRef: { name: metadata.name, key: 'key' } } } } },
    );
    expect(execution.status?.phase, execution.status?.message).toBe('Succeeded');
    const excluded = { 'velero.io/exclude-from-backup': 'true' };
    expect(pod).toMatchObject({
      metadata: { labels: { ...excluded, plan: execution.spec.planRef } },
      spec: {
        ...spec,
        securityContext: { runAsUser: 999 },
        containers: [{ resources: { requests: { cpu: '500m' } } }],
      },
    });
    const secret = await stack.kube.get({
      apiVersion: 'v1',
      kind: 'Secret',
      namespace,
      name: job.metadata.name,
    });
    expect([job.metadata.labels, secret?.metadata.labels]).toMatchObject([excluded, excluded]);
  });

  it("takes its user from OpenShift's range for the namespace", async ({ expect }) => {
    const annotations = { 'openshift.io/sa.scc.uid-range': '1000680000/10000' };
    const { pod } = await run(await createNamespace({ annotations }), {});
    expect((pod.spec as { securityContext: object }).securityContext).toEqual({
      runAsNonRoot: true,
      runAsUser: 1_000_680_000,
      seccompProfile: { type: 'RuntimeDefault' },
    });
  });

  it('is refused by a quota unless it has resources, which a preview foresees', async ({ expect }) => {
    const namespace = await createNamespace();
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'cpu', namespace } };
    await stack.create({ ...quota, spec: { hard: { 'requests.cpu': '1' } } });
    const preview = async (script: object) =>
      JSON.stringify((await run(namespace, script, { spec: { runMode: 'Preview' } })).execution.status);
    expect(await preview({})).toContain('does not state requests.cpu; set job.script.resources');
    expect(await preview({ resources: { limits: { cpu: '100m' } } })).not.toContain('ResourceQuota');
  });
});
