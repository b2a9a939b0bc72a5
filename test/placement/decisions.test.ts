/** PlacementRule, and the guard against hand edits of the decisions. */
import { beforeAll, expect, it } from 'vitest';
import { PLACEMENT_RULE, clustersInRule, type PlacementRule } from '../../api/placement/placement-rule.js';
import type { ObjectKey } from '../../kube/object.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import type { PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';

const ALLOW_EDIT = 'dr.bkbcs.tencent.com/allow-edit';
let env: PlacementTestEnv;
beforeAll(async () => void (env = await sharedPlacementEnv()));

const patch = (key: ObjectKey, body: object) => env.hub.patch(key, body, { kind: 'merge' });
const setDecisions = (key: ObjectKey, decisions: object[]) =>
  env.hub.patch(key, { status: { decisions } }, { kind: 'merge', subresource: 'status' });
const readRule = async (key: ObjectKey) => (await env.hub.get<PlacementRule>(key)) as PlacementRule;

it('moves an application by its PlacementRule, and releases the rule [P20.1] [P20.2] [P20.3] [P20.4] [P20.5] [P26.1]', async () => {
  const app = await new TestApplication(env, 'rule').deploy({
    spec: { placementRef: { kind: 'PlacementRule', name: 'app' } },
  });
  const { namespace } = app;
  const key = { ...PLACEMENT_RULE, namespace, name: 'app' };
  expect((await readRule(key)).status?.decisions).toEqual([
    { clusterName: 'east', clusterNamespace: 'east' },
  ]);
  await expect(setDecisions(key, [])).rejects.toThrow(
    /PlacementRule .*\/app is managed by DRPlacementControl app/,
  );

  // Neither of these may keep the application from moving.
  const clone = { namespace, name: `drpc-plrule-app-${namespace}` };
  await env.hub.create({ ...PLACEMENT_RULE, metadata: clone, spec: {} });
  await env.hub.create({ ...SIM_KINDS.placement, metadata: { namespace, name: 'app' }, spec: {} });

  const seen = new Set<string>();
  const stop = new AbortController();
  const watching = (async () => {
    for await (const { object } of env.hub.watch<PlacementRule>(PLACEMENT_RULE, {
      namespace,
      signal: stop.signal,
    }))
      if (object.metadata.name === 'app') seen.add(clustersInRule(object).join());
  })().catch(() => undefined);
  await app.failOver('west');
  await app.waitUntilIdleOn('west');
  expect([...seen]).toEqual(['east', 'west,east', 'west']);
  await app.relocate('east');
  await app.waitUntilIdleOn('east');
  expect(seen).toContain('');
  stop.abort();
  await watching;

  await env.hub.delete(key);
  await app.waitUntilDeleted();
  expect(
    await poll(
      () => env.hub.get(key),
      (found) => found === undefined,
    ),
  ).toBeUndefined();
  expect(await env.hub.get({ ...PLACEMENT_RULE, ...clone })).toBeUndefined();
  await app.remove();
}, 300_000);

it('rejects hand edits of a decision, unless they are allowed or Drover is down [P26.1] [P26.2] [P26.3]', async () => {
  const app = await new TestApplication(env, 'guard').deploy();
  const key = { ...SIM_KINDS.decision, namespace: app.namespace, name: 'app-decision-1' };
  const both = ['east', 'west'].map((clusterName) => ({ clusterName, reason: '' }));
  const refusal = new RegExp(
    `volumes are then deleted.*drover placement relocate app CLUSTER -n ${app.namespace}.*${ALLOW_EDIT}=true`,
  );
  await expect(setDecisions(key, [{ clusterName: 'west', reason: '' }])).rejects.toThrow(refusal);
  await expect(env.hub.delete(key)).rejects.toThrow(refusal);
  await expect(
    patch(key, { metadata: { labels: { 'cluster.open-cluster-management.io/placement': null } } }),
  ).rejects.toThrow(refusal);
  await patch(key, { metadata: { labels: { team: 'shop' } } });
  expect(await app.decisions()).toEqual(['east']);

  await patch(key, { metadata: { annotations: { [ALLOW_EDIT]: 'true' } } });
  await setDecisions(key, both);
  await app.waitForEvent('DRPCDriftRepaired');
  await poll(
    () => app.decisions(),
    (clusters) => clusters.join() === 'east',
  );
  await expect(setDecisions(key, both)).rejects.toThrow(refusal);

  await env.kill('bridge');
  await setDecisions(key, both);
  expect(await app.decisions()).toEqual(['east', 'west']);
  await env.restartKilled();
  await app.remove();
}, 300_000);
