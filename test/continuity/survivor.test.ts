/** New runs of plans that were written for the site before a takeover. Each test continues the previous one. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readReplicas } from '../../activities/plan/actions/objects/losses/stateful-set.js';
import { ANNOTATIONS, API_VERSION } from '../../api/core/group.js';
import { listActionStatuses } from '../../api/plan/status-actions.js';
import { startMinioBucket } from '../../scripts/minio.js';
import { poll } from '../support/poll.js';
import { createFolder, destroySites, NAMESPACE, startSite, takeOver, type Site } from './support/sites.js';

let a: Site;
let b: Site;

const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const DEPLOYMENT = { apiVersion: 'apps/v1', kind: 'Deployment' };
const EMERGENCY = { runMode: 'Emergency' };
const map = (name: string, data?: object) => ({ ...MAP, metadata: { namespace: NAMESPACE, name }, data });
const web = (replicas: number) => ({
  ...DEPLOYMENT,
  metadata: { namespace: NAMESPACE, name: 'web' },
  spec: {
    replicas,
    selector: { matchLabels: { app: 'web' } },
    template: { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'web' }] } },
  },
});
const service = (app: string) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: NAMESPACE, name: 'web' },
  spec: { selector: { app }, ports: [{ port: 80 }] },
});
const DENY_ALL = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { namespace: NAMESPACE, name: 'deny' },
  spec: { podSelector: {}, policyTypes: ['Ingress'] },
};
const scale = (replicas: number) => ({ ...web(replicas), spec: { replicas } });
const write = (name: string, operation: string, object: object) => ({
  name,
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify(object) },
});
const removing = (name: string) => [[write('remove', 'Delete', map(name))]];
const nesting = (name: string) => ({ name: 'nested', type: 'Plan', plan: { name } });
const exists = async (name: string, site = b) =>
  (await site.kube.get({ ...MAP, namespace: NAMESPACE, name })) !== undefined;
const replicas = async () =>
  readReplicas((await b.kube.get({ ...DEPLOYMENT, namespace: NAMESPACE, name: 'web' }))!);
const awaitJournal = (site: Site, text: string) =>
  poll(
    () => site.cli('takeover', '--dry-run'),
    ({ err }) => err.includes(text),
  );

beforeAll(async () => {
  const { env } = await startMinioBucket(await createFolder());
  a = await startSite({ ...env, DROVER_JOURNAL_MODE: 'Required' });
  b = await startSite({ ...env, DROVER_JOURNAL_MODE: 'Required', DROVER_STANDBY: 'true' });
  for (const site of [a, b]) {
    for (const name of ['front', 'inner', 'follows', 'own']) await site.kube.create(map(name));
    await site.plan('stops', [
      [
        write('announce', 'Apply', map('announced')),
        write('remove', 'Delete', map('front')),
        write('shrink', 'Apply', web(0)),
      ],
    ]);
  }
  await b.kube.create(web(2));
  await a.plan('patches', [
    [
      { ...write('fence', 'Patch', map('absent', { a: 'b' })), emergency: { tolerateFailure: true } },
      write('grow', 'Apply', web(3)),
    ],
  ]);
  const stopped = {
    for: { ...DEPLOYMENT, namespace: NAMESPACE, name: 'web' },
    condition: 'object.spec.replicas == 0',
  };
  const noPods = {
    for: { apiVersion: 'v1', kind: 'Pod', namespace: NAMESPACE, selector: { matchLabels: { app: 'web' } } },
    condition: 'size(objects) == 0',
  };
  await b.kube.create({
    apiVersion: 'v1',
    kind: 'Pod',
    ...web(1).spec.template,
    metadata: { namespace: NAMESPACE, name: 'web', labels: { app: 'web' } },
  });
  await b.kube.create(service('web'));
  await a.plan('cuts-off', [
    [
      write('same', 'Apply', service('web')),
      { ...write('deny', 'Apply', DENY_ALL), emergency: { tolerateFailure: true } },
      write('maintenance', 'Apply', service('maintenance')),
    ],
  ]);
  await a.plan('moves', [
    [
      write('stop', 'Patch', scale(0)),
      { name: 'stopped', type: 'Wait', timeout: '20s', wait: stopped },
      { name: 'no-pods', type: 'Wait', timeout: '20s', wait: noPods },
      write('start', 'Patch', scale(4)),
      write('shrink', 'Patch', scale(1)),
    ],
  ]);
  await a.plan('promotes', [
    [write('promote', 'Patch', map('own', { a: 'b' })), write('dns', 'Apply', map('dns'))],
  ]);
  await a.plan('inner', removing('inner'), { readiness: { gate: false } });
  await a.plan('outer', [[write('announce', 'Apply', map('began')), nesting('inner')]]);
  await a.plan('follows', [[...removing('follows').flat(), nesting('inner')]], {
    writesFollowTakeover: true,
  });
  await awaitJournal(b, '8 plans, 8 workflows');
  await takeOver(b);
}, 600_000);
afterAll(destroySites);

it('refuses a Planned run before its first write, with every step [S10.15]', async () => {
  expect((await b.run('stops')).status).toMatchObject({
    phase: 'Failed',
    unaccepted: ['WritesToSurvivor:stops/remove', 'WritesToSurvivor:stops/shrink'],
  });
  expect((await b.run('outer')).status).toMatchObject({
    phase: 'Failed',
    unaccepted: ['WritesToSurvivor:inner/remove'],
  });
  expect([await exists('announced'), await exists('began'), await exists('front')]).toEqual([
    false,
    false,
    true,
  ]);
});

it('leaves the steps out of an Emergency run, and runs the others [S10.15]', async () => {
  const { status } = (await b.run('patches', EMERGENCY))!;
  expect(status).toMatchObject({ phase: 'Succeeded', unaccepted: ['WritesToSurvivor:patches/fence'] });
  expect(listActionStatuses(status?.stageStatuses)[0].message).toMatch(/was written for cluster \w{8}, /);
  expect(await replicas()).toBe(3);

  expect((await b.ended(await b.start('stops', EMERGENCY, 'stops-1'))).status).toMatchObject({
    phase: 'Succeeded',
    unaccepted: ['WritesToSurvivor:stops/remove', 'WritesToSurvivor:stops/shrink'],
  });
  expect([await exists('announced'), await exists('front'), await replicas()]).toEqual([true, true, 3]);
});

it('does only the owed step that a user accepts [S10.15]', async () => {
  const flags = ['--repeat', 'remove', '--repeat', 'shrink', '--accept', 'WritesToSurvivor:stops/shrink'];
  const continued = await b.cli(
    'continue',
    'stops-1',
    '--yes',
    '--reason',
    'r',
    '--name',
    'stops-2',
    ...flags,
  );
  expect(continued.code, continued.err).toBe(0);
  await b.ended('stops-2');
  expect([await exists('front'), await replicas()]).toEqual([true, 0]);
});

it('starts a workload, and does not wait for a stop that it has left out [S10.15]', async () => {
  await b.kube.patch({ ...DEPLOYMENT, namespace: NAMESPACE, name: 'web' }, scale(2), { kind: 'merge' });
  expect((await b.run('moves', EMERGENCY)).status).toMatchObject({
    phase: 'Succeeded',
    unaccepted: ['WritesToSurvivor:moves/stop', 'WritesToSurvivor:moves/shrink'],
  });
  expect(await replicas()).toBe(4);
});

it('stops an Emergency run at a Patch that may be a promotion, until a user accepts it [S10.15]', async () => {
  const unaccepted = ['WritesToSurvivor:promotes/promote'];
  const stopped = await b.ended(await b.start('promotes', EMERGENCY, 'promotes-1'));
  expect(stopped).toMatchObject({ status: { phase: 'Failed', unaccepted } });
  expect(await exists('dns')).toBe(false);
  const next = { ...EMERGENCY, continueExecutionRef: 'promotes-1', repeatActions: ['promote'], reason: 'r' };
  const done = await b.run('promotes', { ...next, accept: unaccepted });
  expect([done.status.phase, await exists('dns')]).toEqual(['Succeeded', true]);
});

it('cuts off no traffic, and applies what changes nothing [S10.15]', async () => {
  const { status } = (await b.run('cuts-off', EMERGENCY))!;
  expect(listActionStatuses(status.stageStatuses).map(({ phase, reason }) => reason ?? phase)).toEqual([
    'Succeeded',
    'ToleratedInEmergency',
    'DecisionNeeded',
  ]);
  expect(await b.kube.get({ ...service('web'), ...service('web').metadata })).toMatchObject(service('web'));
  expect(await b.kube.get({ ...DENY_ALL, ...DENY_ALL.metadata })).toBeUndefined();
});

it('keeps the guard when a plan is replaced, until its annotation is emptied [S10.15]', async () => {
  const key = { apiVersion: API_VERSION, kind: 'DRPlan', namespace: NAMESPACE, name: 'cuts-off' };
  const replace = async () => {
    const plan = await b.getPlan(key.name);
    await b.kube.replace({ ...plan, metadata: { ...plan.metadata, annotations: undefined } });
    return (await b.getPlan(key.name)).metadata.annotations?.[ANNOTATIONS.writtenFor];
  };
  expect(await replace()).toMatch(/^\w{8}$/);
  await b.kube.patch(key, { metadata: { annotations: { [ANNOTATIONS.writtenFor]: '' } } }, { kind: 'merge' });
  expect(await replace()).toBeUndefined();
});

it('runs with consent, with writesFollowTakeover, and a plan of this site [S10.15]', async () => {
  expect((await b.run('follows')).status.phase).toBe('Succeeded');
  expect([await exists('follows'), await exists('inner')]).toEqual([false, false]);

  await b.kube.create(map('inner'));
  const accepted = await b.run('outer', { rerun: 'Allowed', accept: ['WritesToSurvivor:inner/remove'] });
  expect([accepted.status.phase, await exists('inner')]).toEqual(['Succeeded', false]);

  await b.plan('own', removing('own'));
  expect([(await b.run('own')).status.phase, await exists('own')]).toEqual(['Succeeded', false]);
});

it('frees the plans of the first site after moving back, and guards those of the second [S10.15]', async () => {
  await awaitJournal(a, '9 plans, 9 workflows');
  await takeOver(a);
  expect((await a.getPlan('stops')).metadata.annotations?.[ANNOTATIONS.writtenFor]).toBe('');
  const again = { ...EMERGENCY, rerun: 'Allowed' };
  for (const plan of ['stops', 'own']) expect((await a.run(plan, again)).status.phase).toBe('Succeeded');
  expect([await exists('front', a), await exists('own', a)]).toEqual([false, true]);
});
