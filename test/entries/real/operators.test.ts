/** The shipped entries with the real CloudNativePG, VolSync and external-dns. docs/dev/real-node.md shows how to run it. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { APPLICATION_TYPE } from '../../../api/plan/application/names.js';
import type { DRApplication } from '../../../api/plan/application/schema.js';
import { ensureCondaPackage } from '../../../scripts/conda-package.js';
import { listGitLines } from '../../round-trip/flux/application.js';
import { FLUX_DIR, kustomization, startFlux } from '../../round-trip/flux/index.js';
import { deploy, sites, succeed, useSites } from '../../round-trip/protected.js';
import { poll, unique } from '../../support/stack.js';
import type { Site } from '../reconcile.js';
import { CLAIMS, clusterAt, renderShop, REPOSITORY } from './manifests.js';
import { nodes, OPERATORS_DIR, startRealSites } from './sites.js';
import { assignAddresses, HOST, keepOrdering, startDns } from './traffic.js';

const SLOW_MS = 600_000;
const note = (text: string) => process.stderr.write(`[${new Date().toISOString()}] ${text}\n`);

/** With the real Flux, if there is one. @returns a function that adds the lines that `ready` has printed to Git */
async function deliver(both: readonly Site[], app: string): Promise<(printed: string) => Promise<void>> {
  if (FLUX_DIR === undefined) {
    for (const { name, kube } of both)
      for (const object of renderShop(app, name, HOST)) await kube.create(object);
    return () => Promise.resolve();
  }
  const flux = await startFlux(sites, []);
  onTestFinished(() => flux.close());
  const commit = (more: (site: string) => object) =>
    flux.commit(
      Object.fromEntries(
        both.flatMap(({ name }) => [
          [`app/${name}`, renderShop(app, name, HOST)],
          [`flux/${name}`, [kustomization(app, `app/${name}`, { interval: '15s', ...more(name) })]],
        ]),
      ),
    );
  await commit(() => ({}));
  for (const { name, kube } of both) await kube.create(kustomization('root', `flux/${name}`));
  for (const { kube } of both)
    await poll(
      () => kube.get({ apiVersion: 'v1', kind: 'Service', namespace: app, name: 'web' }),
      undefined,
      SLOW_MS,
    );
  return async (printed) => void (await commit(listGitLines(printed)));
}

async function startShop() {
  const deployed = await deploy(() => []);
  const { app, dir, stack } = deployed;
  const both: Site[] = [
    { name: 'site-a', kube: sites.a },
    { name: 'site-b', kube: sites.b },
  ];
  const rclone = join(await ensureCondaPackage('rclone'), 'bin/rclone');
  await nodes['site-b'].users.admin.shell(
    `setsid ${rclone} serve restic --addr ${REPOSITORY} repository > /var/log/rclone.log 2>&1 & echo $! > /run/rclone.pid`,
  );
  assignAddresses(both, app);
  const addToGit = await deliver(both, app);
  const dns = await startDns();
  const owner = await dns.startController(both[0]);
  await poll(dns.findSite);
  await dns.startController(both[1]);
  const orders = await keepOrdering(app, dns.findSite);
  const kubectl = (site: string, line: string) => nodes[site].users.admin.run(`kubectl -n ${app} ${line}`);
  const query = (site: string, sql: string) =>
    kubectl(site, `exec service/${clusterAt(site)}-rw -c postgres -- psql -XAt app -c '${sql}'`);
  const awaitOrder = (site: string, since = Date.now()) =>
    poll(() => orders.some((one) => one.site === site && one.id > since), undefined, SLOW_MS);
  await awaitOrder('site-a');
  await poll(
    () => query('site-b', 'table orders'),
    ({ out }) => out !== '',
    SLOW_MS,
  );

  note(await succeed(...deployed.init));
  const file = join(dir, `30-${app}.yaml`);
  const application = parse(await readFile(file, 'utf8')) as DRApplication;
  // No default may reach a real name server.
  application.spec.traffic.at(-1).params.push({ name: 'nameServer', value: dns.nameServer });
  await writeFile(file, stringify(application));
  await succeed(
    'kubectl',
    'create',
    'secret',
    'generic',
    'powerdns',
    `--from-literal=apiKey=${dns.apiKey}`,
    '-n',
    stack.namespace,
  );
  await deployed.apply();
  const { out } = await deployed.ready();
  note(out);
  await addToGit(out);

  return {
    stack,
    orders,
    kubectl,
    awaitOrder,
    readApplication: () =>
      stack.kube.get<DRApplication>({ ...APPLICATION_TYPE, namespace: stack.namespace, name: app }),
    async awaitReady(site: string) {
      const check = async () => {
        const result = await deployed.ready(`${app}-to-${site}`);
        note(result.out + result.err);
        return result;
      };
      await poll(check, ({ code }) => code === 0, SLOW_MS);
    },
    async start(plan: string, ...flags: string[]) {
      const metadata = { name: unique('run'), namespace: stack.namespace };
      note(
        await succeed(
          'run',
          `${app}-${plan}`,
          '--name',
          metadata.name,
          '--yes',
          '-n',
          stack.namespace,
          ...flags,
        ),
      );
      return { metadata };
    },
    async finish(run: { metadata: object }) {
      const { status } = await stack.ended(run, SLOW_MS);
      note(`${status.phase} ${JSON.stringify(status.objectives)}`);
      expect(status.phase, status.message).toBe('Succeeded');
    },
    /** The acknowledged orders that a site lacks, by the name of each entry. */
    async findLost(site: string): Promise<Record<string, typeof orders>> {
      const known = [...orders];
      const lists = await Promise.all([
        query(site, 'table orders'),
        ...CLAIMS.map((claim) => kubectl(site, `exec deployment/web -- ls /${claim}`)),
      ]);
      return Object.fromEntries(
        [clusterAt('site-a'), ...CLAIMS].map((name, index) => [
          name,
          known.filter(({ id }) => !lists[index].out.includes(String(id))),
        ]),
      );
    },
    /** @returns a function that lets it return, as a primary that still wants its name */
    async loseSiteA() {
      both[0].isLost = true;
      owner.kill('SIGSTOP');
      await sites.stop('site-a');
      return async () => {
        await sites.restart();
        owner.kill('SIGCONT');
        both[0].isLost = false;
      };
    },
  };
}

describe.skipIf(OPERATORS_DIR === undefined)('the real operators [O13.12]', () => {
  useSites(startRealSites);

  it(
    'lose no order in a Planned move, and none in an Emergency that is older than the age',
    { timeout: 3_600_000 },
    async () => {
      const shop = await startShop();
      const move = async (site: string, ...flags: string[]) => {
        await shop.finish(await shop.start(`to-${site}`, ...flags));
        await shop.awaitOrder(site);
        return shop.findLost(site);
      };
      for (const site of ['site-b', 'site-a']) {
        await shop.awaitReady(site);
        expect(await move(site)).toEqual({ 'db-a': [], uploads: [], media: [] });
      }

      await shop.awaitReady('site-b');
      const entries = (await shop.readApplication()).status.data.entries;
      const bringBack = await shop.loseSiteA();
      const lost = await move('site-b', '--run-mode', 'Emergency');
      expect(entries.map(({ name }) => name).sort()).toEqual(Object.keys(lost).sort());
      for (const { name, lastSync } of entries) {
        note(
          `${name} had the data up to ${lastSync}, and lost ${JSON.stringify(lost[name].map(({ id }) => new Date(id)))}`,
        );
        expect(
          lost[name].filter(({ storedAt }) => !(storedAt > Date.parse(lastSync))),
          name,
        ).toEqual([]);
      }

      await bringBack();
      const rejoin = await shop.start('rejoin-site-a');
      await shop.stack.until(rejoin, ({ status }) => status?.waitingFor === 'Approval', SLOW_MS);
      const write = `exec db-a-1 -c postgres -- psql app -c 'insert into orders values (0)'`;
      expect((await shop.kubectl('site-a', write)).err).toContain('psql: error: connection to server');
      await succeed('approve', rejoin.metadata.name, '--yes', '-n', shop.stack.namespace);
      await shop.finish(rejoin);
      await shop.awaitReady('site-a');
      expect(await move('site-a')).toEqual(lost);

      await shop.awaitReady('site-b');
      await nodes['site-b'].users.admin.shell('kill $(cat /run/rclone.pid)');
      expect((await move('site-b', '--run-mode', 'Emergency'))['db-a']).toEqual(lost['db-a']);
    },
  );
});
