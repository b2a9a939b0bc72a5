/** Evacuates all applications from one cluster to the other and back, with the CLI, while faults are injected. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../api/core/errors.js';
import { SIM_VOLSYNC_CLASS } from '../../../local/placement/classes.js';
import { SIM_KINDS } from '../../../local/placement/kinds.js';
import {
  deleteSimS3Prefix,
  getSimS3Object,
  listSimS3Keys,
  putSimS3Object,
} from '../../../local/placement/s3.js';
import { TestApplication } from '../../placement/support/application.js';
import type { PlacementTestEnv, SimClusterName } from '../../placement/support/environment.js';
import { droverIn } from '../../support/drover-in.js';
import { moveAndCheck, type PlacementScenario } from './scenario.js';

/** @throws Error if an invariant is violated, synced data is lost or a move does not finish */
export async function runEvacuations(count: number, scenario: PlacementScenario): Promise<void> {
  const { env, volsync, random, signal, done } = scenario;
  const deploy = (storageClass: string) => new TestApplication(env, 'evacuee').deploy({ storageClass });
  const pickClass = () =>
    random.int(100) < volsync ? SIM_VOLSYNC_CLASS : random.pick(['regional', 'regional-mode']);
  const apps = await Promise.all([
    deploy('regional'),
    ...Array.from({ length: count - 1 }, pickClass).map(deploy),
  ]);
  const [victim] = apps;
  let [from, to]: [SimClusterName, SimClusterName] = ['east', 'west'];
  do {
    const refill = await emptyStores(env, victim);
    const evacuate = async (): Promise<SimClusterName> => {
      for (const app of apps) await app.allowLossOfLinesNotOn(to);
      await persist(env, async () => {
        const { out, err } = await droverIn(
          env.dataDir,
          ...`placement failover --from ${from} -A --yes --timeout 20s`.split(' '),
        );
        for (const app of apps)
          if ((await app.get())?.spec.failoverCluster !== to) throw new Error(out + err);
      });
      await victim.waitForCondition('Stuck', 'ClaimsMissing');
      await refill(to);
      return to;
    };
    await moveAndCheck(env, apps, to, evacuate);
    done(`evacuation of ${count} with emptied stores`);
    [from, to] = [to, from];
  } while (!signal.aborted);
}

/** Deletes an application's records from both stores. @returns the repair that the manual describes */
async function emptyStores(env: PlacementTestEnv, { namespace }: TestApplication) {
  const stores = [env.east.store, env.west.store];
  const saved = new Map<string, Buffer>();
  await persist(env, async () => {
    for (const key of await listSimS3Keys(env.east.store, `${namespace}/app/`))
      saved.set(key, (await getSimS3Object(env.east.store, key))!);
  });
  for (const store of stores) await persist(env, () => deleteSimS3Prefix(store, `${namespace}/`));
  return (target: SimClusterName) =>
    persist(env, async () => {
      for (const store of stores) for (const [key, object] of saved) await putSimS3Object(store, key, object);
      const vrg = { ...SIM_KINDS.vrg, namespace, name: 'app' };
      await env[target].kube.patch(
        vrg,
        { status: { conditions: null } },
        { kind: 'merge', subresource: 'status' },
      );
    });
}

/** Repeats what a fault has interrupted, as an operator would. */
async function persist({ timeoutMs }: PlacementTestEnv, work: () => Promise<unknown>): Promise<void> {
  for (const end = Date.now() + timeoutMs; ; await sleep(1000))
    try {
      return void (await work());
    } catch (error) {
      if (Date.now() > end) throw new Error(`gave up: ${errorMessage(error)}`, { cause: error });
    }
}
