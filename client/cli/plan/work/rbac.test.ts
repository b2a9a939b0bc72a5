import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { API_VERSION } from '../../../../api/core/group.js';
import type { KubeObject } from '../../../../kube/object.js';
import { readPlanFiles } from '../rbac/plan-files.js';
import { prepareRecipeText } from '../rbac/recipe-text.js';
import { startCommand } from '../../testing/run-command.js';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'drover-rbac-'));
});
afterEach(() => rm(dir, { recursive: true, force: true }));

const drover = (line: string) => startCommand(join(dir, 'no-kubeconfig'), line).ended;

type Role = KubeObject & { rules?: { resources: string[]; resourceNames?: string[]; verbs: string[] }[] };

function buildPlan(name: string, actions: object[], plan: object = {}): string {
  const specs = {
    DRWorkflow: {
      parameters: [{ name: 'where', default: 'db' }],
      actions: actions.map((action, index) => ({ name: `a${index}`, ...action })),
    },
    DRPlan: {
      serviceAccountName: 'dr',
      stages: [{ name: 's', workflows: [{ workflowRef: { name } }] }],
      ...plan,
    },
  };
  return Object.entries(specs)
    .map(([kind, spec]) => stringify({ apiVersion: API_VERSION, kind, metadata: { name }, spec }))
    .join('---\n');
}

async function generate(actions: object[], { plan = {}, flags = '' } = {}) {
  await writeFile(join(dir, 'plan.yaml'), buildPlan('p', actions, plan));
  const result = await drover(`rbac ${dir} -n shop ${flags}`.trim());
  function rules(role = 'p'): string[] {
    if (result.code !== 0) throw new Error(result.err);
    return parseAllDocuments(result.out)
      .map((document) => document.toJSON() as Role)
      .filter(({ metadata }) => metadata.name === `drover-plan:shop:${role}`)
      .flatMap((one) =>
        (one.rules ?? []).map(({ resources, resourceNames = ['*'], verbs }) =>
          [one.metadata.namespace ?? '*', resources, resourceNames, verbs].join(' '),
        ),
      );
  }
  return { ...result, rules };
}

const write = (
  operation: string,
  metadata: object = { name: 'c' },
  kind = 'ConfigMap',
  apiVersion = 'v1',
) => ({
  type: 'KubernetesResource',
  resource: { operation, manifest: stringify({ apiVersion, kind, metadata }) },
});
const action = (yaml: string): object => parse(`{${yaml}}`) as object;
const WHERE = '{{ .params.where }}';
const EXEC = { type: 'Exec', exec: { pod: { namespace: WHERE, name: 'db-0' }, command: ['true'] } };
const execRules = (namespace: string): string[] => [
  `${namespace} pods db-0 get`,
  `${namespace} pods/exec db-0 create,get`,
];

describe('drover rbac [O12.12]', () => {
  it.each<[string, object, string[]]>([
    ['Create', write('Create'), ['shop configmaps c delete,get,patch', 'shop configmaps * create']],
    ['Apply', write('Apply'), ['shop configmaps c create,delete,get,patch']],
    ['Delete', write('Delete'), ['shop configmaps c delete,get,patch', 'shop configmaps * create']],
    [
      'a custom rollback',
      { ...write('Patch'), rollback: write('Delete', { name: 'd' }) },
      ['shop configmaps c,d get', 'shop configmaps c patch', 'shop configmaps d delete'],
    ],
    [
      'a cluster-scoped kind',
      write('Apply', { name: 'c' }, 'StorageClass', 'storage.k8s.io/v1'),
      ['* storageclasses c create,delete,get,patch'],
    ],
    ['Exec', EXEC, execRules('db')],
    [
      'a Service call',
      action('type: HTTP, http: {service: {name: api}, path: /, auth: {basic: {secretRef: {name: s}}}}'),
      [
        'shop pods * get',
        'shop pods/portforward * create,get',
        'shop secrets s get',
        'shop services api get',
        'shop endpointslices * list',
      ],
    ],
    [
      'a script with a secret',
      action(
        'type: Job, secrets: {t: {secretKeyRef: {name: s, key: k}}}, job: {script: {image: i, source: x, env: {T: "{{ .secrets.t }}"}}}',
      ),
      [
        'default events * list',
        'default pods * list,watch',
        'default pods/log * get',
        'default secrets * create',
        'default jobs * create,delete,get,list,patch,watch',
        'shop secrets s get',
      ],
    ],
    [
      'Failover',
      action('type: Failover, placement: {name: app, cluster: b}'),
      ['shop drplacementcontrols app get,patch'],
    ],
  ])('grants exactly what %s needs', async (_, step, expected) => {
    const { rules, err } = await generate([step]);
    expect(rules()).toEqual(expected);
    expect([...rules('p:worker'), ...rules('p:bridge')]).toEqual(['shop serviceaccounts dr impersonate']);
    expect(err).toMatch(step === EXEC ? /^.*depend on parameter "where".*$/ : /^$/);
  });

  it('uses -p, ignores conditions, and reports a misspelled parameter', async () => {
    const { rules, err } = await generate([{ ...EXEC, when: 'params.where == "x"' }], {
      flags: '-p where=b -p were=c',
    });
    expect(rules()).toEqual(execRules('b'));
    expect(err).toContain('no file declares the parameter "were"');
  });

  it('covers the parameters of a drill and of a nested plan', async () => {
    const params = [{ name: 'where', value: 'test' }];
    const drilled = await generate([write('Apply', { name: 'c', namespace: WHERE })], {
      plan: { drill: { fence: { namespaces: ['test'] }, params } },
    });
    expect(drilled.rules().map((rule) => rule.split(' ')[0])).toEqual(['db', 'test']);
    await writeFile(join(dir, 'inner.yaml'), buildPlan('inner', [EXEC]));
    const { rules } = await generate([{ type: 'Plan', plan: { name: 'inner', params } }]);
    expect(rules()).toEqual([]);
    expect(rules('inner')).toEqual([...execRules('db'), ...execRules('test')]);
  });

  it('keeps a target apart, and lets only the worker request tokens', async () => {
    const eks = { clusterName: 'b', region: 'eu-west-1', roleArn: 'arn:aws:iam::123456789012:role/dr' };
    const steps = [{ ...EXEC, target: { kubeconfigSecretRef: { name: 'b' }, auth: { eks } } }];
    const local = await generate(steps);
    expect(local.rules()).toEqual(['shop secrets b get']);
    expect(local.rules('p:worker')).toContain('shop serviceaccounts/token dr create');
    expect(local.out).not.toContain('pods');
    expect(local.err).toContain('--target-secret b');
    const remote = await generate(steps, { flags: '--target-secret b --target-user robot' });
    expect(remote.rules('p:target:b')).toEqual(execRules('db'));
    expect(remote.out).toMatch(/kind: User\s+name: robot/);
    expect(remote.out).not.toContain('ServiceAccount');
  });

  it('grants a lookup, and names what depends on its value [O12.13]', async () => {
    const manifestRef = { apiVersion: 'v1', kind: 'Service', name: 'site', jsonPath: '{.spec.type}' };
    const { rules, err } = await generate(
      [EXEC, write('Apply', { name: WHERE }), write('Apply', { name: WHERE }, 'Secret')],
      { plan: { globalParams: [{ name: 'where', valueFrom: { manifestRef } }] } },
    );
    expect(rules()).toEqual(['shop configmaps * create,delete,get,patch', 'shop services site get']);
    expect(rules('p:bridge')).toEqual(['shop serviceaccounts dr impersonate']);
    expect(err).toMatch(/a0.*namespace of a Pod.*\n.*a1.*all configmaps.*\n.*a2.*name of a Secret/);
  });

  it('reports an assumed resource name, unless the CRD is in the files [O12.13]', async () => {
    const steps = [write('Apply', { name: 'c' }, 'Mouse', 'example.com/v1')];
    expect((await generate(steps)).err).toContain('assumed to be the namespaced resource mouses.example.com');
    const spec = { group: 'example.com', scope: 'Cluster', names: { kind: 'Mouse', plural: 'mice' } };
    await writeFile(join(dir, 'crd.yaml'), stringify({ kind: 'CustomResourceDefinition', spec }));
    expect((await generate(steps)).rules()).toContain('* mice c create,delete,get,patch');
  });

  it.each([
    [{ plan: { stages: 1 } }, 1, 'spec.stages'],
    [{ plan: { serviceAccountName: undefined } }, 64, 'does not specify a ServiceAccount'],
    [{ flags: '--target-secret b' }, 64, 'need each other'],
    [{ flags: '--target-secret b --target-user u' }, 64, 'no action has that target'],
  ])('prints nothing for %j', async (options, code, message) => {
    const result = await generate([EXEC], options);
    expect(result).toMatchObject({ code, out: '' });
    expect(result.err).toContain(message);
  });
});

const RECIPES = (await readdir('examples/recipes'))
  .filter((file) => file.endsWith('.yaml'))
  .map((file) => basename(file, '.yaml'))
  .sort();

describe('drover init --recipe [O12.14]', () => {
  it('lists each recipe with a description, and rejects any other name', async () => {
    const { out } = await drover('init --recipe');
    expect(out.split('\n').map((line) => /^(\S+) +\S/.exec(line)?.[1])).toEqual(RECIPES);
    expect(await drover(`init ${dir} --recipe ../init/20-plan`)).toMatchObject({ code: 64 });
    expect(await readdir(dir)).toEqual([]);
  });

  it.each(RECIPES)('writes %s with complete, generated RBAC, and only once', async (name) => {
    const { code, err } = await drover(`init ${dir} --recipe ${name}`);
    expect(err).not.toMatch(/nothing is granted|incomplete/);
    expect(code).toBe(0);
    const plan = await readFile(join(dir, `${name}.yaml`), 'utf8');
    expect(plan).toMatch(/^kind: ServiceAccount/m);
    expect(plan).not.toContain('[impersonate]');
    expect(await readFile(join(dir, `${name}-rbac.yaml`), 'utf8')).toBe(
      `${(await drover(`rbac ${dir}`)).out}\n`,
    );
    expect((await drover(`init ${dir} --recipe ${name}`)).err).toContain('nothing was written');
  });

  it("keeps the RBAC of a script's own account", () => {
    const roles = ['dr', 'helm'].flatMap((name) => [
      { kind: 'Role', metadata: { name: `of-${name}` } },
      {
        kind: 'RoleBinding',
        metadata: { name },
        roleRef: { kind: 'Role', name: `of-${name}` },
        subjects: [{ kind: 'ServiceAccount', name }],
      },
    ]);
    const text = [buildPlan('p', [EXEC]), ...roles.map((role) => stringify(role))].join('---\n');
    const files = readPlanFiles({ texts: [{ file: 'p.yaml', text }], faults: [] }, 'shop');
    expect(prepareRecipeText(text, files).match(/of-\w+/g)).toEqual(['of-helm', 'of-helm']);
  });
});

it('derives the permissions of a finally stage that reads runPhase [O12.12]', async () => {
  const stage = (name: string, more = {}) => ({ name, workflows: [{ workflowRef: { name: 'p' } }], ...more });
  const manifest =
    'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: c }\ndata:\n  end: {{ .runPhase }} at last';
  const note = { type: 'KubernetesResource', resource: { operation: 'Apply', manifest } };
  const plan = {
    stages: [{ name: 's', workflows: [{ workflowRef: { name: 'q' } }] }, stage('end', { finally: true })],
  };
  await writeFile(join(dir, 'first.yaml'), buildPlan('q', [EXEC]));
  expect((await generate([note], { plan })).rules()).toContainEqual(
    expect.stringMatching(/^shop configmaps c .*patch/),
  );
});

describe('for a revert', () => {
  it('grants list on what a created Namespace or CRD can contain [S16.4]', async () => {
    const spec = { group: 'apps', names: { kind: 'Writer' }, versions: [{ name: 'v1', served: true }] };
    const crd = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition', spec };
    const manifest = stringify({ ...crd, metadata: { name: 'writers.apps' } });
    const { rules } = await generate([
      write('Apply', { name: 'standby' }, 'Namespace'),
      { type: 'KubernetesResource', resource: { manifest } },
    ]);
    expect(rules()).toEqual(
      expect.arrayContaining([
        '* persistentvolumeclaims * list',
        '* statefulsets * get,list',
        '* writers * list',
      ]),
    );
  });

  it.each([undefined, false])('grants what keeps claims with keepClaims %s [S16.2]', async (keepClaims) => {
    const db = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' } };
    const manifest = stringify({ ...db, spec: { replicas: 0 } });
    const resource = { operation: 'Patch', subresource: 'scale', manifest, keepClaims };
    const { rules } = await generate([{ type: 'KubernetesResource', resource }]);
    expect(rules()).toContain(`shop statefulsets db ${keepClaims === false ? 'get' : 'get,patch'}`);
    expect(rules().includes('shop persistentvolumeclaims * list,patch')).toBe(keepClaims !== false);
  });

  it('grants what finds the pods of a custom resource that an undo stops [S3.77]', async () => {
    const db = { apiVersion: 'postgresql.cnpg.io/v1', kind: 'Cluster', metadata: { name: 'db' } };
    const resource = { operation: 'Patch', manifest: stringify({ ...db, spec: { instances: 1 } }) };
    const { rules } = await generate([{ type: 'KubernetesResource', resource }]);
    expect(rules()).toContain('shop pods * list');
    expect(rules()).toContainEqual(expect.stringMatching(/^shop \S*replicasets\S* \* get$/));
  });

  it('grants list on the pods that a custom rollback stops [S3.77]', async () => {
    const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' } };
    const resource = { operation: 'Patch', manifest: stringify({ ...web, spec: { replicas: 0 } }) };
    const { rules } = await generate([{ ...write('Apply'), rollback: { resource } }]);
    expect(rules()).toContain('shop pods * list');
  });

  it.each([true, false])(
    'grants list on the pods of a scaled workload, whether or not the plan waits: %s [S3.77]',
    async (waits) => {
      const web = { apiVersion: 'apps/v1', kind: 'Deployment' };
      const manifest = stringify({ ...web, metadata: { name: 'web' }, spec: { replicas: 1 } });
      const { rules } = await generate([
        { type: 'KubernetesResource', resource: { operation: 'Apply', manifest } },
        ...(waits ? [{ type: 'Wait', wait: { for: { ...web, name: 'web' }, ready: true } }] : []),
      ]);
      expect(rules()).toContain('shop pods * list');
    },
  );
});
