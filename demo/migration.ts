import type { ObjectAddress } from '../api/core/console-path.js';
import { HUB_KINDS, isClusterAvailable, type ManagedCluster } from '../api/migration/hub-kinds.js';
import { GLOBAL_HUB_NAMESPACE, MIGRATION_NAME } from '../api/migration/names.js';
import { openSimulatedHubs } from '../local/hubs/control.js';
import type { Check } from './checks.js';

const CLUSTERS = [1, 2, 3, 4, 5, 6].map((number) => `cluster${number}`);
const STRAGGLER = 'cluster6';

/** Migrates six clusters, one of which never reaches the target hub, and verifies the state of every hub. */
export async function demoMigration(demo: {
  paths: { root: string };
  heading: (text: string) => void;
  report: (checks: Check[]) => void;
  expectExit: (code: number, ...args: string[]) => Promise<void>;
}): Promise<ObjectAddress> {
  const { paths, heading, report, expectExit } = demo;
  const drover = (line: string, code = 0): Promise<void> => expectExit(code, ...line.split(' '));

  heading(`2. Add six simulated clusters to hub-a. ${STRAGGLER} cannot reach any other hub`);
  await drover(`hubs add hub-a ${CLUSTERS.join(' ')}`);
  await drover(`hubs set ${STRAGGLER} reconnect=never`);

  heading(`3. Migrate them to hub-b. ${STRAGGLER} gets 10 s, then a final attempt of 60 s`);
  await drover(
    `migration run ${CLUSTERS.join(' ')} --from hub-a --to hub-b --name move-six --stage-timeout 10s --watch --yes`,
    1,
  );
  await drover('migration clusters move-six');
  await drover('migration explain move-six');

  heading('4. Verify the state of every hub');
  report(await verifyHubs(paths.root));

  heading('5. Request the rollback again');
  await drover('migration rollback move-six --watch --yes');
  return { ...MIGRATION_NAME, namespace: GLOBAL_HUB_NAMESPACE, name: 'move-six' };
}

async function verifyHubs(dataDir: string): Promise<Check[]> {
  const hubs = await openSimulatedHubs(dataDir);
  const { clusters, violations } = await hubs.oracle();
  const same = (what: string, found: string[], wanted: string[]): Check =>
    found.join() === wanted.join()
      ? { what, ok: true }
      : { what, ok: false, problem: `found: ${found.join(', ') || 'none'}` };
  const checks: Check[] = [];
  for (const [hub, wanted] of Object.entries({
    'hub-a': [STRAGGLER],
    'hub-b': CLUSTERS.filter((name) => name !== STRAGGLER),
  })) {
    const { items } = await hubs.hub(hub).list<ManagedCluster>(HUB_KINDS.cluster);
    checks.push(
      same(
        `${hub} has ${wanted.join(', ')}, Available`,
        items.map((one) => one.metadata.name + (isClusterAvailable(one) ? '' : ' (not Available)')),
        wanted,
      ),
      same(
        `exactly these klusterlets are connected to ${hub}`,
        CLUSTERS.filter((name) => clusters[name] === hub),
        wanted,
      ),
    );
  }
  const lists = await Promise.all([
    hubs.global.list(HUB_KINDS.managedAccount),
    hubs.hub('hub-a').list(HUB_KINDS.klusterletConfig),
    hubs.hub('hub-a').list(HUB_KINDS.secret),
    hubs.hub('hub-b').list(HUB_KINDS.binding),
  ]);
  const left = lists
    .flatMap(({ items }) => items.map(({ metadata }) => metadata.name))
    .filter((name) => /move-six|hub-b/.test(name));
  return [
    ...checks,
    same('no credentials, configuration or permissions are left behind', left, []),
    same('every klusterlet had a usable hub at all times', Object.keys(violations), []),
  ];
}
