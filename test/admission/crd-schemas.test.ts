/** What the CRD schemas accept, reject and default, and when a DRWorkflow is Invalid. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import type { Action, DRWorkflow } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { submitObject } from './submit-object.js';
import { openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let unreviewed: Stack;
beforeAll(async () => {
  [stack, unreviewed] = await Promise.all([
    openStack('schemas'),
    openStack('schemas-unreviewed', { admission: 'disabled' }),
  ]);
});
afterAll(() => Promise.all([stack.close(), unreviewed.close()]));

const http = (more: object = {}, block: object = {}): Action => ({
  name: 'a',
  type: 'HTTP',
  http: { url: 'https://gslb.example/', ...block },
  ...more,
});
const write = (operation: string): Action => ({
  name: 'a',
  type: 'KubernetesResource',
  resource: { operation, manifest: '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}' },
  rollback: { type: 'Wait', wait: { duration: '1s' } },
});

describe('the DRWorkflow CRD', () => {
  it.each<[string, object]>([
    ['a zero timeout and many retries', { actions: [http({ timeout: '0s', retryPolicy: { limit: 1000 } })] }],
    [
      'any success codes',
      { actions: [http({}, { successCodes: Array.from({ length: 300 }, (_, i) => i + 400) })] },
    ],
    ['a lowercase method', { actions: [http({}, { method: 'get' })] }],
    [
      'an operation that comes from a parameter',
      { parameters: [{ name: 'op', default: 'Apply' }], actions: [write('{{ .params.op }}')] },
    ],
  ])('accepts %s [S1.8]', async (_, spec) => {
    expect(await submitObject(stack.namespace, 'DRWorkflow', unique('wide'), spec)).toMatchObject({
      status: 201,
    });
  });

  it.each<[string, object, RegExp]>([
    [
      'types',
      { actions: [{ name: 'a', type: 'Http', http: { url: 'https://x/' } }] },
      /actions\[0\]\.type: Unsupported value: "Http": supported values: "HTTP"/,
    ],
    [
      'methods',
      { actions: [http({}, { method: 'FETCH' })] },
      /http\.method: Unsupported value: "FETCH": supported values: "GET"/,
    ],
    [
      'operations',
      { actions: [write('create')] },
      /resource\.operation: Unsupported value: "create": supported values: "Create"/,
    ],
    [
      'executors',
      { actions: [http()], executor: { type: 'Tekton' } },
      /executor\.type: Unsupported value: "Tekton"/,
    ],
  ])('rejects unknown %s without the webhook, and lists the supported values', async (_, spec, message) => {
    const asked = await submitObject(unreviewed.namespace, 'DRWorkflow', unique('narrow'), spec);
    expect(asked.status).toBe(422);
    expect(asked.message).toMatch(message);
  });

  it('applies defaults except inside lists, where tools would report them as drift [S1.8]', async () => {
    const { spec } = await unreviewed.workflow(unique('plain'), { actions: [http()], executor: {} });
    expect(spec).toEqual({ actions: [http()], executor: { type: 'Native' }, failurePolicy: 'FailFast' });
  });

  it('keeps accepting objects stored by earlier releases [S1.8]', async () => {
    // Install an earlier release's CRD under a separate API group.
    const group = `${unique('g')}.example.com`;
    const now = parse(readFileSync('deploy/crds/dr.bkbcs.tencent.com_drworkflows.yaml', 'utf8')) as {
      metadata: { name: string };
      spec: { group: string };
    };
    now.metadata.name = `drworkflows.${group}`;
    now.spec.group = group;
    const before = JSON.parse(JSON.stringify(now), (key, value: unknown) =>
      key === 'enum' || key === 'anyOf' || key === 'default' ? undefined : value,
    ) as KubeObject;
    await unreviewed.create(before);
    const key = {
      apiVersion: `${group}/v1alpha1`,
      kind: 'DRWorkflow',
      namespace: unreviewed.namespace,
      name: 'w',
    };
    const stored = { ...key, metadata: { name: 'w', namespace: unreviewed.namespace } };
    const actions = [
      { ...write('create'), name: 'b' },
      http({}, { method: 'get' }),
      { ...http(), name: 'c', type: 'Http' },
    ];
    const { apiVersion, kind, metadata } = stored;
    await poll(
      () =>
        unreviewed.kube.resolve(apiVersion, kind, { refresh: true }).then(
          () => true,
          () => false,
        ),
      Boolean,
    );
    await unreviewed.create({ apiVersion, kind, metadata, spec: { actions } });
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      name: now.metadata.name,
    };
    await unreviewed.kube.patch(definition, { spec: now.spec }, { kind: 'merge' });
    // The new CRD is in effect once a new object of that kind is rejected.
    await poll(
      () =>
        unreviewed.kube
          .create({
            apiVersion,
            kind,
            metadata: { ...metadata, name: unique('new') },
            spec: { actions },
          })
          .then(
            () => false,
            () => true,
          ),
      Boolean,
    );
    await unreviewed.kube.patch(key, { metadata: { labels: { team: 'dba' } } }, { kind: 'merge' });
    await unreviewed.kube.patch(
      key,
      { status: { phase: 'Invalid' } },
      { kind: 'merge', subresource: 'status' },
    );
    await unreviewed.kube.patch(key, { spec: { failurePolicy: 'Continue' } }, { kind: 'merge' });
    expect(await unreviewed.kube.get(key)).toMatchObject({
      metadata: { labels: { team: 'dba' } },
      spec: { actions, failurePolicy: 'Continue' },
      status: { phase: 'Invalid' },
    });
    await unreviewed.kube.delete(definition);
  });
});

describe('a workflow that uses an undeclared parameter', () => {
  const waitForPhase = (name: string, phase: string): Promise<DRWorkflow | undefined> =>
    poll(
      () =>
        stack.kube.get<DRWorkflow>({
          apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
          kind: 'DRWorkflow',
          namespace: stack.namespace,
          name,
        }),
      (workflow) => workflow?.status?.phase === phase,
    );

  it('is Invalid unless a plan supplies the parameter [S2.4]', async () => {
    const name = unique('open');
    const action = http({}, { url: 'https://gslb.example/{{ .params.site }}' });
    await stack.workflow(name, { actions: [action] });
    const invalid = await waitForPhase(name, 'Invalid');
    expect(invalid?.status?.conditions?.[0]).toMatchObject({
      reason: 'UndeclaredParameter',
      message: expect.stringContaining('and no plan supplies') as string,
    });
    const stages = [{ name: 's', workflows: [{ workflowRef: { name } }] }];
    await stack.plan(name, { stages, globalParams: [{ name: 'site', value: 'b' }] });
    const ready = await waitForPhase(name, 'Ready');
    expect(ready?.status?.conditions?.[0]).toMatchObject({ reason: 'ValidWithWarnings' });
    await stack.kube.delete({
      apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
      kind: 'DRPlan',
      namespace: stack.namespace,
      name,
    });
    await waitForPhase(name, 'Invalid');
  });
});
