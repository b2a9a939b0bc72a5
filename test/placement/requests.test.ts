/** A request is used once, and only while it is wanted (P9.5 to P9.7). */
import { afterEach, beforeAll, expect, it } from 'vitest';
import { sampleProtection } from '../../local/placement/sample.js';
import { droverIn } from '../support/drover-in.js';
import { TestApplication } from './support/application.js';
import type { PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await sharedPlacementEnv();
});
afterEach(() => env.reset());

const LONG_TIMEOUT = { timeout: 600_000 };
const cli = ({ namespace }: TestApplication, ...args: string[]) =>
  droverIn(env.dataDir, 'placement', ...args, '--yes', '-n', namespace);

function sync(app: TestApplication, spec: object) {
  const [, control] = sampleProtection({ namespace: app.namespace, name: 'app' }, spec);
  return env.hub.patch(app.key, control, { kind: 'apply', fieldManager: 'flux', force: true });
}

it(
  'holds a failover that a Git sync repeats, until the CLI requests it [P9.6] [P9.7]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'orders').deploy();
    const failover = { action: 'Failover', failoverCluster: 'west' };
    await app.allowLossOfLinesNotOn('west');
    await sync(app, failover);
    await app.waitUntilIdleOn('west');
    await cli(app, 'relocate', 'app', 'east');
    await app.waitUntilIdleOn('east');

    await sync(app, failover);
    expect(await app.waitForCondition('Stuck', 'SourceRecovered')).toContain(
      'drover placement failover app west',
    );
    await app.waitForWriteOn('east');
    expect(await app.decisions()).toEqual(['east']);

    await app.allowLossOfLinesNotOn('west');
    expect(await cli(app, 'failover', 'app', 'west', '--watch')).toMatchObject({ code: 0 });
    await app.waitUntilIdleOn('west');
    await app.remove();
  },
);

it(
  'does not undo a relocation for an old preferredCluster, but does for a patch [P9.6]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'evacuated').deploy();
    await sync(app, {});
    await app.relocate('west');
    await app.waitUntilIdleOn('west');
    await sync(app, {});
    await app.waitForCondition('Stuck', 'SourceRecovered');
    expect(await app.decisions()).toEqual(['west']);
    await app.relocate('west');
    await app.waitUntilIdleOn('west');
    await app.relocate('east');
    await app.waitUntilIdleOn('east');
    await app.remove();
  },
);

it(
  "starts no move while Ramen's hub operator has a pod, although it holds no Lease [P1.4]",
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'shared').deploy();
    const place = { namespace: app.namespace, name: 'ramen-hub-operator' };
    const key = { ...SIM_KINDS.deployment, ...place };
    const labels = { app: 'ramen' };
    const template = {
      metadata: { labels },
      spec: { containers: [{ name: 'manager', image: 'example.invalid/ramen' }] },
    };
    await env.hub.create({
      ...SIM_KINDS.deployment,
      metadata: place,
      spec: { selector: { matchLabels: labels }, template },
    });
    await env.hub.patch(key, { status: { replicas: 1 } }, { kind: 'merge', subresource: 'status' });
    try {
      await app.waitForEvent('OriginalControllerRunning', `Deployment ${app.namespace}/ramen-hub-operator`);
      await app.relocate('west');
      for (let writes = 0; writes < 10; writes += 1) await app.waitForWriteOn('east');
      expect([await app.decisions(), (await app.get())?.status?.phase]).toEqual([['east'], 'Deployed']);
    } finally {
      await env.hub.delete(key);
    }
    await app.waitUntilIdleOn('west');
    await app.remove();
  },
);
