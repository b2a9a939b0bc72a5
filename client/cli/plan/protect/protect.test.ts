/** What `init --from-namespace` derives from objects that the tests' clusters have no controllers for. */
import { describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { deriveApplication } from './application.js';
import { findGitOps, type LiveWorkload } from './gitops.js';
import { generateFiles } from './manifests.js';
import { nameSites } from './open-sites.js';
import { describeApplication, listWarnings } from './summary.js';
import { isPlainStop } from '../../../../api/plan/effects/stops.js';
import { resolveListOrder } from '../../../../api/plan/order/list-order.js';
import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import type { Site } from './site.js';

type Written = { metadata: { name: string; annotations?: object }; spec: Record<string, unknown> };

const deployment = (name, replicas, metadata = {}, image = 'web:1') => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name, ...metadata },
  spec: { replicas, template: { spec: { containers: [{ name: 'main', image }] } } },
});
const scaler = (kind, spec, metadata = {}) => ({
  kind,
  metadata: { namespace: 'shop', name: 'web', ...metadata },
  spec: { scaleTargetRef: { name: 'web' }, ...spec },
});

async function site(
  name: string,
  workloads: LiveWorkload[],
  { applications = [], ...more } = {},
): Promise<Site> {
  const gitOps = await findGitOps(
    { get: () => Promise.resolve(undefined), list: () => Promise.resolve(applications) },
    workloads,
  );
  const lists = {
    pods: [],
    replicaSets: [],
    autoscalers: [],
    scaledObjects: [],
    claims: [],
    entryPoints: [],
  };
  return { name, context: name, workloads, gitOps, ...lists, ...more };
}

/** Returns the actions of the plan that moves from east to west, by name. */
async function generate(east: Promise<Site>, west: Promise<Site>, exclude: string[] = []) {
  const sites = await Promise.all([east, west]);
  const app = deriveApplication('shop', sites, exclude);
  const settings = {
    namespace: 'dr',
    systemNamespace: 'drover-system',
    approvers: { users: ['me'] },
    readsSecrets: false,
  };
  const objects = generateFiles(app, sites, settings).flatMap(({ content }) =>
    parseAllDocuments(content).map((one) => one.toJSON() as DRPlan & DRWorkflow),
  );
  // Drover catches up by itself only on such writes (S9.20).
  const tolerated = objects
    .flatMap(({ spec }) => spec?.actions ?? [])
    .filter(({ type, emergency }) => type !== 'Wait' && emergency?.tolerateFailure === true);
  expect(tolerated.filter((action) => !isPlainStop({ action, params: {} }))).toEqual([]);
  // A generated graph mentions each of its actions, so list order takes no concurrency from it.
  for (const { spec } of objects.filter(({ spec }) => spec?.actions !== undefined))
    expect(resolveListOrder(spec.actions)).toBeUndefined();
  const specOf = (name) => objects.find(({ metadata }) => metadata.name === name).spec;
  const plan = specOf('shop-to-west');
  const actions = plan.stages.flatMap(({ workflows }) => specOf(workflows[0].workflowRef.name).actions);
  const byName = Object.fromEntries(actions.map((action) => [action.name, action]));
  return {
    plan,
    actions: byName,
    written: (name: string) => (parse(byName[name].resource.manifest) as { items: Written[] }).items,
    summary: Object.fromEntries(describeApplication(app)),
    warnings: listWarnings(app, sites),
  };
}

describe('autoscalers [O12.15]', () => {
  it("start within the range of the destination's", async () => {
    const autoscalers = [scaler('HorizontalPodAutoscaler', { minReplicas: 2, maxReplicas: 4 })];
    const { written } = await generate(
      site('east', [deployment('web', 9)]),
      site('west', [deployment('web', 0)], { autoscalers }),
    );
    expect(written('start-deployments')[0].spec).toEqual({ replicas: 4 });
  });

  it('of KEDA are paused, and start a workload that may scale to zero themselves', async () => {
    const more = { scaledObjects: [scaler('ScaledObject', {})] };
    const both = (replicas) => [deployment('web', replicas), deployment('api', replicas)];
    const { written, plan } = await generate(site('east', both(1), more), site('west', both(0), more));
    expect(written('pause-keda')[0].metadata.annotations).toEqual({ 'autoscaling.keda.sh/paused': 'true' });
    expect(written('stop-deployments')).toHaveLength(2);
    expect(written('start-deployments').map(({ metadata }) => metadata.name)).toEqual(['api']);
    expect(plan.readiness.protects.exclude).toEqual(['Deployment/web']);
  });
});

describe('Argo CD [O12.15]', () => {
  const tracked = (replicas, inGit) =>
    deployment('web', replicas, {
      annotations: {
        'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/web',
        'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec: inGit }),
      },
    });
  const application = (spec = {}, syncOptions = []) => ({
    metadata: { namespace: 'argocd', name: 'shop' },
    spec: {
      destination: { server: 'https://kubernetes.default.svc' },
      syncPolicy: { automated: { selfHeal: true }, syncOptions },
      ...spec,
    },
  });
  const ignoring = { ignoreDifferences: [{ kind: 'Deployment', jsonPointers: ['/spec/replicas'] }] };

  it.each([
    ['has zero replicas', { replicas: 0 }, application(), false],
    ['has the recorded count, which may change', { replicas: 2 }, application(), false],
    ['has no replica count', {}, application(), true],
    [
      'also has another namespace',
      {},
      { ...application(), status: { resources: [{ kind: 'Deployment', namespace: 'blog' }] } },
      false,
    ],
    ['has a count that is ignored only in the diff', { replicas: 0 }, application(ignoring), false],
    [
      'has a count that a sync ignores too',
      { replicas: 0 },
      application(ignoring, ['RespectIgnoreDifferences=true']),
      true,
    ],
  ])('is suspended on both sites, if Git %s', async (_, inGit, one, isResumed) => {
    const more = { applications: [one] };
    const { actions, written, warnings } = await generate(
      site('east', [tracked(2, {})], more),
      site('west', [tracked(0, inGit)], more),
    );
    const isShared = 'status' in one;
    for (const name of ['old', 'new'].map((side) => `suspend-${side}-gitops${isShared ? '-shared' : ''}`)) {
      expect(written(name)[0].spec.syncPolicy).toEqual({ automated: { enabled: false } });
      expect(actions[name].rollback?.resource).toEqual(isShared ? actions[name].resource : undefined);
    }
    expect('resume-gitops' in actions).toBe(isResumed);
    expect('still-suspended-application-argocd-shop' in actions).toBe(!isResumed);
    expect(actions[`suspend-new-gitops${isShared ? '-shared' : ''}`].resource.readBack).toBe(false);
    expect(warnings.some((text) => text.includes('suspended on west'))).toBe(!isResumed);
  });

  it('is named if it runs in another cluster', async () => {
    const { warnings } = await generate(site('east', [tracked(2, {})]), site('west', [deployment('web', 0)]));
    expect(warnings).toEqual([
      expect.stringContaining(
        'on east, Argo CD applies Deployment/web, but its Application is not in this cluster',
      ),
    ]);
  });
});

it('leaves owned and excluded workloads alone, although they run on both sites [O12.15]', async () => {
  const ownerReferences = [
    { apiVersion: 'kafka.strimzi.io/v1', kind: 'Kafka', name: 'bus', controller: true },
  ];
  const all = (replicas) => [
    deployment('web', replicas),
    deployment('bus', 1, { ownerReferences }),
    deployment('replica', 1),
  ];
  const { written, summary } = await generate(site('east', all(2)), site('west', all(0)), [
    'Deployment/replica',
  ]);
  expect(written('stop-deployments').map(({ metadata }) => metadata.name)).toEqual(['web']);
  expect(summary['leaves to operators']).toBe('Deployment/bus (Kafka/bus)');
});

it('asks for the data with its recipe, and tolerates exactly the steps at the old site [O12.15]', async () => {
  const db = (replicas) => [deployment('no', replicas, {}, 'registry.example/bitnami/mariadb:11')];
  const { actions, written } = await generate(site('east', db(1)), site('west', db(0)));
  expect(actions['data-is-moved'].approval.message).toMatch(
    /Deployment\/no\.\n.*may still be running.*\n.*--recipe mariadb/,
  );
  expect(Object.keys(actions).filter((name) => actions[name].emergency?.tolerateFailure)).toEqual([
    'stop-deployments',
    'pods-of-deployments',
  ]);
  expect(actions['stop-deployments'].resource.manifest).toMatch(/name: ['"]no['"]/);
  expect(written('start-deployments')).toHaveLength(1);
});

it.each([
  ['arn:aws:eks:eu-west-1:1:cluster/Prod.East', 'gke_project_zone_west', ['prod-east', 'west']],
  ['east/admin', 'west/admin', ['primary', 'standby']],
])('names the sites of %s and %s [O12.15]', (primary, standby, names) => {
  expect(nameSites(primary, standby)).toEqual(names);
});
