/** Writes the plans of a history. */
import { hasFault, listChanges, listSteps, STEPS } from './histories.js';
import type { History, Plan, Step } from './histories.js';
import { isUndisturbed } from './oracle.js';
import { buildClaim, buildStatefulSet, CLAIM } from './site.js';
import type { Site } from './site.js';

const write = (operation: string, objects: object[], more: object = {}) => ({
  type: 'KubernetesResource',
  resource: { operation, manifest: objects.map((one) => JSON.stringify(one)).join('\n---\n'), ...more },
});

/** A manifest with only the given fields. Objects that a plan may create also need the history's label. */
function toPart(site: Site, kind: string, name: string, fields: object = {}) {
  const { apiVersion, kind: _, ...metadata } = site.key(kind, name);
  return { apiVersion, kind, metadata, ...fields };
}

const scale = (site: Site, name: string, replicas: number) =>
  write('Patch', [toPart(site, 'Deployment', name, { spec: { replicas } })], { subresource: 'scale' });
const route = (site: Site, to: string) =>
  write('Apply', [toPart(site, 'ConfigMap', 'route', { data: { site: to } })]);
const moveIn = (site: Site, name: string) =>
  write('Apply', [
    site.object('Namespace', 'standby'),
    site.object('ConfigMap', name, { data: { live: 'true' } }, site.standby),
  ]);

function waitUntilUp(site: Site, name: string, history: History) {
  const mayNeverBeUp =
    hasFault(history, 'podQuota') || listChanges(history).some((one) => /^(gitOpsOf(New|Old)|cap)/.test(one));
  return {
    type: 'Wait',
    timeout: mayNeverBeUp ? '12s' : '2m',
    wait: { for: site.key('Deployment', name), ready: true },
  };
}

function describeFailover(site: Site, history: History): Record<Step, object> {
  const containers = [{ name: 'app', env: [{ name: 'DB_HOST', value: 'db-b' }] }];
  const real = { drill: 'Skip' };
  return {
    stop: { ...scale(site, 'old', 0), ...real },
    ledger: {
      ...write('Patch', [toPart(site, 'StatefulSet', 'ledger', { spec: { replicas: 0 } })], {
        subresource: 'scale',
      }),
      ...real,
    },
    claim: { ...write('Delete', [toPart(site, CLAIM.kind, 'orders')]), ...real },
    owner: {
      ...write('Delete', [toPart(site, 'ConfigMap', 'owned'), toPart(site, 'ConfigMap', 'owner')]),
      ...real,
    },
    standby: { ...moveIn(site, 'shop'), ...real },
    disk: { ...write('Apply', [buildClaim(site, 'disk')]), ...real },
    store: { ...write('Apply', [buildStatefulSet(site, 'store', { whenDeleted: 'Delete' })]), ...real },
    writer: write('Apply', [site.object('Writer', 'writer', { spec: { primary: true } })]),
    point: write('Apply', [
      toPart(site, 'Deployment', 'new', { spec: { template: { spec: { containers } } } }),
    ]),
    rotate: write('Apply', [toPart(site, 'Secret', 'db', { data: { user: btoa('b') } })]),
    entry: write('Apply', [site.object('ConfigMap', 'entry', { data: { site: 'b' } })]),
    start: scale(site, 'new', 1),
    up: waitUntilUp(site, 'new', history),
    route: route(site, 'b'),
  };
}

/** The checks at which the test interferes, or makes an attempt fail. They only read, and so need no undo. */
function listChecks(site: Site, history: History, url: string) {
  const hasLogin = hasFault(history, 'expiredToken');
  const headers = hasLogin ? { 'X-Token': '{{ .outputs.login.secrets.token }}' } : undefined;
  const get = (name: string, more: object = {}) => ({
    name,
    type: 'HTTP',
    http: { method: 'GET', url: `${url}/${name}`, ...more },
    timeout: '2m',
    retryPolicy: { limit: 0 },
  });
  const checks = [
    hasLogin && { ...get('login'), secretOutputs: { token: 'response.body' } },
    get('gate', { headers }),
    hasFault(history, 'wrongSecret') && {
      name: 'rotated',
      type: 'Wait',
      when: 'params.checksSecret == true',
      timeout: '2s',
      wait: { for: site.key('Secret', 'db'), jsonPath: '{.data.password}', value: btoa('new') },
    },
  ];
  return checks.filter(Boolean).map((check) => ({ ...check, drill: 'Skip' }));
}

function listFailoverActions(site: Site, history: History, url: string) {
  const bodies = describeFailover(site, history);
  const actions = listSteps(history).map((name) => ({ name, ...bodies[name] }));
  const passed = listStepsBeforeGate(history).length;
  const hasGate = history.commands.some((one) => one.do === 'run' && (one.fault ?? one.during));
  return hasGate ? actions.toSpliced(passed, 0, ...listChecks(site, history, url)) : actions;
}

export function listStepsBeforeGate(history: History): Step[] {
  const end = history.gateBefore === undefined ? STEPS.length : STEPS.indexOf(history.gateBefore);
  return listSteps(history).filter((step) => STEPS.indexOf(step) < end);
}

function listActions(plan: Plan, site: Site, history: History, url: string) {
  const [hasOld, hasRoute] = [history.steps.includes('stop'), history.steps.includes('route')];
  const rollback = history.hasCustomRollback ? scale(site, 'new', 0) : undefined;
  return {
    failover: listFailoverActions(site, history, url),
    failback: [
      { name: 'stop', ...scale(site, 'new', 0) },
      hasOld && { name: 'start', ...scale(site, 'old', 1) },
      hasOld && { name: 'up', ...waitUntilUp(site, 'old', history) },
      hasRoute && { name: 'route', ...route(site, 'a') },
    ],
    pay: [{ name: 'standby', ...moveIn(site, 'pay') }],
    rehearsal: [
      { name: 'start', ...scale(site, 'new', 1), rollback },
      hasRoute && { name: 'route', ...route(site, 'test') },
    ],
  }[plan].filter(Boolean);
}

/** @returns the specs of a plan and of its only workflow, which has the same name */
export function buildPlan(plan: Plan, site: Site, history: History, url: string) {
  const isDrilled = history.commands.some((one) => one.do === 'drill' && one.plan === plan);
  const parameters =
    plan === 'failover' && hasFault(history, 'wrongSecret')
      ? [{ name: 'checksSecret', default: false }]
      : undefined;
  return {
    workflow: { parameters, actions: listActions(plan, site, history, url) },
    plan: {
      onFailure: plan === 'failover' ? history.onFailure : undefined,
      objectives: { rto: '1h' },
      report: {},
      readiness: isUndisturbed(history) ? {} : { gate: false },
      drill: isDrilled
        ? { fence: { namespaces: [site.namespace] }, default: 'Run', holdFor: '1h' }
        : undefined,
      stages: [{ name: 'all', workflows: [{ workflowRef: { name: `${site.id}-${plan}` } }] }],
    },
  };
}
