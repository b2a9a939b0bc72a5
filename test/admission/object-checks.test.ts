/** The checks that admission and preflight run on manifests before anything is written. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createEgressPolicy } from '../../activities/core/egress.js';
import { preflight } from '../../activities/plan/preflight/preflight.js';
import { policyFor } from '../../api/plan/policy.js';
import { findShapeMismatches, buildShapes } from '../../api/core/schemas/shape.js';
import { takeSnapshot } from '../../api/plan/snapshot/snapshot.js';
import type { Action, DRPlan } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { createOpenApi } from '../../kube/openapi.js';
import { submitObject } from './submit-object.js';
import { connect } from '../support/attempts.js';
import { servers } from '../support/servers.js';
import { actionAt, openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let unreviewed: Stack;
beforeAll(async () => {
  [stack, unreviewed] = await Promise.all([
    openStack('checks'),
    openStack('checks-unreviewed', { admission: 'disabled' }),
  ]);
});
afterAll(() => Promise.all([stack.close(), unreviewed.close()]));

type Resource = NonNullable<Action['resource']>;
const act = (
  name: string,
  operation: string,
  manifest: object | object[],
  more: Partial<Resource> = {},
): Action => ({
  name,
  type: 'KubernetesResource',
  resource: {
    operation,
    manifest: [manifest]
      .flat()
      .map((document) => JSON.stringify(document))
      .join('\n---\n'),
    ...more,
  },
  ...(operation === 'Patch' && { rollback: { type: 'Wait' as const, wait: { duration: '1s' } } }),
});
const configMap = (name: string, fields: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  ...fields,
});
const deployment = (name: string, spec: object) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec,
});
const withContainers = (...containers: object[]) => ({ template: { spec: { containers } } });
const definitionOf = (group: string) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `widgets.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
});

describe('admission', () => {
  const send = (...actions: Action[]) =>
    submitObject(stack.namespace, 'DRWorkflow', unique('checked'), { actions });

  it('rejects unknown fields of known kinds and suggests the closest name [S3.50]', async () => {
    const response = await send(
      act('create', 'Create', configMap('a', { dta: {} })),
      act('patch', 'Patch', configMap('a', { datas: {} })),
      act('apply', 'Apply', deployment('d', { replica: 3, ...withContainers({ name: 'c', imag: 'x' }) })),
      act('unknown', 'Apply', { apiVersion: 'example.org/v1', kind: 'Thing', metadata: { name: 't' }, x: 1 }),
    );
    expect(response.status).toBe(422);
    expect(response.causes.map(({ field }) => field)).toEqual([
      'spec.actions[0].resource.manifest',
      'spec.actions[1].resource.manifest',
      'spec.actions[2].resource.manifest',
      'spec.actions[2].resource.manifest',
    ]);
    for (const text of [
      'dta is not a field of ConfigMap (v1); did you mean data?',
      'datas is not a field',
      'spec.replica is not a field of Deployment (apps/v1); did you mean replicas?',
      'spec.template.spec.containers[0].imag is not a field',
    ]) {
      expect(response.message).toContain(text);
    }
  });

  it('only warns about unknown fields with fieldValidation Warn, but still rejects a non-string annotation', async () => {
    const lenient = { fieldValidation: 'Warn' as const };
    const response = await send(act('create', 'Create', configMap('a', { dta: {} }), lenient));
    expect(response.status).toBe(201);
    expect(response.warnings).toEqual([expect.stringContaining('dta is not a field of ConfigMap')]);
    const norway = { ...configMap('a'), metadata: { name: 'a', annotations: { enabled: true } } };
    const refused = await send(act('create', 'Create', norway, lenient));
    expect(refused.status).toBe(422);
    expect(refused.message).toMatch(
      /metadata\.annotations\.enabled is true; must be a string.*yes, no, on, off/,
    );
  });

  it('does not revalidate a stored spec when only the metadata changes', async () => {
    const name = unique('stored');
    const kube = stack.kube;
    const typo = { actions: [act('create', 'Create', configMap('a', { dta: {} }))] };
    await unreviewed.workflow(name, typo);
    const key = {
      apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
      kind: 'DRWorkflow',
      namespace: unreviewed.namespace,
      name,
    };
    await kube.patch(
      { apiVersion: 'v1', kind: 'Namespace', name: unreviewed.namespace },
      { metadata: { labels: { 'dr.bkbcs.tencent.com/admission': null } } },
      { kind: 'merge' },
    );
    await kube.patch(key, { metadata: { labels: { team: 'dba' } } }, { kind: 'merge' });
    await expect(kube.patch(key, { spec: { failurePolicy: 'Continue' } }, { kind: 'merge' })).rejects.toThrow(
      /dta is not a field of ConfigMap/,
    );
    await kube.patch(
      { apiVersion: 'v1', kind: 'Namespace', name: unreviewed.namespace },
      { metadata: { labels: { 'dr.bkbcs.tencent.com/admission': 'disabled' } } },
      { kind: 'merge' },
    );
  });

  it('warns about values that contain a placeholder in workflows, plans and executions [S2.6]', async () => {
    const name = unique('literal');
    const value = 'of {{ .params.other }}';
    const warning = expect.stringContaining('contains {{ .params.other }}, which stays literal') as string;
    const manifest = configMap(name, { data: { a: '{{ .params.site }}' } });
    const actions = [act('a', 'Apply', manifest)];
    const parameters = [{ name: 'site', default: value }];
    const stages = [{ name: 's', workflows: [{ workflowRef: { name } }] }];
    const globalParams = [{ name: 'site', value }];
    const execution = { planRef: name, operationType: 'Execute', params: globalParams };
    const response = [
      await submitObject(stack.namespace, 'DRWorkflow', name, { parameters, actions }),
      await submitObject(stack.namespace, 'DRPlan', name, { stages, globalParams }),
      await submitObject(stack.namespace, 'DRPlanExecution', name, execution, { dryRun: true }),
    ];
    expect(response).toMatchObject(response.map(() => ({ status: 201, warnings: [warning] })));
  });

  it('warns about a merge patch that replaces a list of named items [S3.51]', async () => {
    const patch = deployment('d', withContainers({ name: 'web', image: 'web:2' }));
    const response = await send(act('patch', 'Patch', patch, { patchType: 'merge' }));
    expect(response.status).toBe(201);
    expect(response.warnings).toEqual([
      expect.stringContaining('spec.template.spec.containers replaces the whole list'),
    ]);
    expect((await send(act('patch', 'Patch', patch))).warnings).toEqual([]);
  });

  it('finds no errors in the objects that the API server stores', async () => {
    const kube = connect(servers.kubeconfig);
    const openApi = createOpenApi(kube, buildShapes);
    const kinds: [string, string[]][] = [
      ['v1', ['Namespace', 'Service', 'Node', 'ServiceAccount', 'ConfigMap', 'Secret', 'Pod']],
      ['apps/v1', ['Deployment', 'ReplicaSet', 'ControllerRevision']],
      ['rbac.authorization.k8s.io/v1', ['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding']],
      ['apiextensions.k8s.io/v1', ['CustomResourceDefinition']],
      ['apiregistration.k8s.io/v1', ['APIService']],
      ['admissionregistration.k8s.io/v1', ['ValidatingWebhookConfiguration', 'MutatingWebhookConfiguration']],
      ['flowcontrol.apiserver.k8s.io/v1', ['FlowSchema', 'PriorityLevelConfiguration']],
      ['scheduling.k8s.io/v1', ['PriorityClass']],
      ['coordination.k8s.io/v1', ['Lease']],
      ['dr.bkbcs.tencent.com/v1alpha1', ['DRPlan', 'DRWorkflow']],
    ];
    let seen = 0;
    for (const [apiVersion, names] of kinds) {
      const shapes = await openApi.of(apiVersion);
      for (const kind of names) {
        const shape = shapes?.get(kind);
        expect(shape, `${kind} of ${apiVersion}`).toBeDefined();
        const { items } = await kube.list({ apiVersion, kind }, { limit: 100 });
        for (const item of items) {
          seen += 1;
          const object = { apiVersion, kind, ...item };
          expect(
            findShapeMismatches(object, shape ?? {}, { isOpen: () => false }),
            item.metadata.name,
          ).toEqual([]);
        }
      }
    }
    expect(seen).toBeGreaterThan(100);
  });
});

describe('preflight', () => {
  async function runPreflight(
    plan: DRPlan,
    actions: readonly Action[],
    kube: KubeClient = unreviewed.kube,
  ): Promise<Record<string, string[]>> {
    const { snapshot } = takeSnapshot({
      plan,
      execution: {
        metadata: { name: 'preflight', namespace: unreviewed.namespace },
        spec: { planRef: plan.metadata.name, operationType: 'Execute' },
      },
      lookup: (namespace, name) => ({ metadata: { name, namespace }, spec: { actions: [...actions] } }),
    });
    const found = await preflight({
      snapshot,
      namespace: unreviewed.namespace,
      kube,
      identity: 'the test',
      // Creating CRDs counts as a privilege escalation, which this test is not about.
      policy: policyFor(unreviewed.namespace, [{ allow: ['APIExtensions'] }]),
      egress: createEgressPolicy({ allowLoopback: true }),
      signal: new AbortController().signal,
    });
    return Object.fromEntries(
      found.map(({ action, findings }) => [
        action,
        findings.map(({ level, reason, message }) => `${level} ${reason}: ${message}`),
      ]),
    );
  }
  const planOf = (name: string): DRPlan => ({
    metadata: { name, namespace: unreviewed.namespace, uid: 'p', generation: 1 },
    spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] },
  });
  const createObject = (
    name: string,
    kind: 'ConfigMap' | 'Deployment' | 'Secret',
    fields: object,
  ): Promise<KubeObject> =>
    unreviewed.create({
      apiVersion: kind === 'Deployment' ? 'apps/v1' : 'v1',
      kind,
      metadata: { name, namespace: unreviewed.namespace },
      ...fields,
    });

  it('reports the fields that an Apply would remove, as the run then does [S3.47]', async () => {
    const name = unique('site');
    await createObject(name, 'Deployment', {
      spec: {
        replicas: 3,
        selector: { matchLabels: { app: name } },
        template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'c', image: 'x' }] } },
      },
    });
    const plan = await unreviewed.simplePlan(unique('stop'), [
      act('stop', 'Apply', deployment(name, { replicas: 0 })),
    ]);
    expect((await unreviewed.ended(await unreviewed.execute(plan.metadata.name))).status?.phase).toBe(
      'Succeeded',
    );
    const marked = act('stop', 'Apply', {
      ...deployment(name, {}),
      metadata: { name, labels: { role: 'standby' } },
    });
    const message = 'fields that this action set earlier and no longer specifies: spec.replicas (now 1)';
    expect((await runPreflight(plan, [marked])).stop).toEqual([
      `warning TakesAway: Deployment ${unreviewed.namespace}/${name} would be changed, which removes ${message}`,
    ]);
    const { workflowRef } = plan.spec.stages[0]?.workflows[0] ?? { workflowRef: { name: '' } };
    const key = {
      apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
      kind: 'DRWorkflow',
      namespace: unreviewed.namespace,
      name: workflowRef.name,
    };
    await unreviewed.kube.patch(key, { spec: { actions: [marked] } }, { kind: 'merge' });
    const ended = await unreviewed.ended(await unreviewed.execute(plan.metadata.name, { rerun: 'Allowed' }));
    expect(actionAt(ended, 0, 0, 0)?.message).toContain(`removed ${message}`);
    const revert = await unreviewed.ended(await unreviewed.revert(ended, { allAttempts: false }));
    expect(revert.status?.phase).toBe('Succeeded');
    const now = await unreviewed.kube.get<{ spec: { replicas: number } }>({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      namespace: unreviewed.namespace,
      name,
    });
    expect(now?.spec.replicas).toBe(0);
  });

  it('finds fields that two actions of a plan set to different values', async () => {
    const name = unique('rivals');
    await createObject(name, 'ConfigMap', { data: { a: 'x' } });
    const one = act('one', 'Apply', configMap(name, { data: { a: '1', b: '1' } }));
    const unforced = act('two', 'Apply', configMap(name, { data: { a: '2', b: '1' } }), { force: false });
    const found = await runPreflight(planOf('rivals'), [one, unforced, { ...one, name: 'three' }]);
    expect(found.two).toContain(
      `problem Conflict: ConfigMap ${unreviewed.namespace}/${name} would not be applied: action "one" sets data.a earlier, and force is false`,
    );
    expect(found.three?.join()).toContain('takes ownership of fields that action "two" sets earlier: data.a');
  });

  it('rejects unknown fields and reports lost list items, which a strategic patch keeps', async () => {
    const name = unique('listed');
    const web = { name: 'web', image: 'web:1', env: [{ name: 'A', value: '1' }] };
    await createObject(name, 'Deployment', {
      spec: {
        replicas: 0,
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name } },
          spec: { containers: [web, { name: 'sidecar', image: 'side:1' }] },
        },
      },
    });
    const patch = deployment(name, withContainers({ name: 'web', image: 'web:2' }));
    const found = await runPreflight(planOf('listed'), [
      act('typo', 'Create', configMap('new', { dta: {} })),
      act('apply', 'Apply', deployment(name, { replica: 3 })),
      act('merge', 'Patch', patch, { patchType: 'merge' }),
      act('strategic', 'Patch', patch),
      act('lenient', 'Create', configMap('new', { dta: {} }), { fieldValidation: 'Warn' }),
    ]);
    expect(found).toEqual({
      typo: [expect.stringMatching(/^problem Invalid: .*unknown field "dta"/)],
      apply: [expect.stringMatching(/^problem Invalid: .*\.spec\.replica: field not declared/)],
      merge: [
        expect.stringMatching(
          /^warning ReplacesList: .*spec\.template\.spec\.containers: item "sidecar"; fields of "web": env; to keep omitted items, use patchType: strategic/,
        ),
      ],
      strategic: [expect.stringMatching(/^ok Accepted: /)],
      lenient: [expect.stringMatching(/^ok Accepted: /)],
    });
  });

  it('warns about an action that uses a value containing a placeholder [S2.6]', async () => {
    const plan = planOf('literal');
    plan.spec.globalParams = [{ name: 'site', value: '$(params.other)' }];
    const manifest = (data: object) => configMap('literal', { data });
    const found = await runPreflight(plan, [
      act('uses', 'Create', manifest({ a: '{{ .params.site }}' })),
      act('not', 'Create', manifest({ a: '1' })),
    ]);
    expect(found.uses?.[0]).toMatch(/^warning LiteralPlaceholder: .*"site" contains \$\(params\.other\)/);
    expect(found.not).toEqual([expect.stringMatching(/^ok /)]);
  });

  it('accounts for CRDs and namespaces that the same or an earlier action creates', async () => {
    const [group, other] = [`${unique('g')}.example.com`, `${unique('g')}.example.com`];
    const widget = (name: string) => ({ apiVersion: `${name}/v1`, kind: 'Widget', metadata: { name: 'w' } });
    const found = await runPreflight(planOf('defined'), [
      act('crd', 'Apply', definitionOf(group)),
      act('cr', 'Apply', widget(group)),
      act('both', 'Apply', [widget(other), definitionOf(other)]),
      act('missing', 'Apply', widget('nowhere.example.com')),
    ]);
    expect(found.cr).toEqual([
      'untried NotTried: Widget ' +
        `${unreviewed.namespace}/w is of a kind that action "crd" defines earlier`,
    ]);
    expect(found.both?.at(-1)).toBe(
      `untried NotTried: Widget ${unreviewed.namespace}/w: its kind is defined by the same manifest`,
    );
    expect(found.missing).toEqual([expect.stringMatching(/^problem KindNotFound: /)]);
  });

  it('reports a prior state that is too large to store, as the run would', async () => {
    const names = [unique('large'), unique('large')];
    const { randomBytes } = await import('node:crypto');
    for (const name of names) {
      await createObject(name, 'Secret', { data: { a: randomBytes(600 * 1024).toString('base64') } });
    }
    const documents = names.map((name) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name } }));
    const found = await runPreflight(planOf('large'), [act('delete', 'Delete', documents)]);
    expect(found.delete?.at(-1)).toMatch(/^problem PriorStateTooLarge: .*split the manifest/);
  });

  it('warns once that an older API server does not validate fields [S3.50]', async () => {
    const older: KubeClient = {
      ...unreviewed.kube,
      raw: <T>(request: Parameters<KubeClient['raw']>[0]) =>
        request.path === '/version'
          ? Promise.resolve({ major: '1', minor: '24+', gitVersion: 'v1.24.17' } as T)
          : unreviewed.kube.raw<T>(request),
    };
    const actions = [act('a', 'Create', configMap('one')), act('b', 'Create', configMap('two'))];
    const found = await runPreflight(planOf('older'), actions, older);
    expect(found.a?.[1]).toMatch(/^warning NotChecked: .*v1\.24\.17, which does not validate fields/);
    expect(found.b).toHaveLength(1);
  });
});
