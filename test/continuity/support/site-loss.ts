/**
 * Holds one copy of a plan at each record of its run or revert. The site is then destroyed once, and a laptop takes
 * over. A third cluster is the target, and survives.
 */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { up } from '../../../local/index.js';
import { startJournalBucket, type JournalBucket } from '../../../local/journal-bucket.js';
import { destroyEnvironment } from '../../../local/lose-site.js';
import { openLocalCluster } from '../../../local/open-cluster.js';
import type { KubeClient } from '../../../kube/client.js';
import { objectRecordId } from '../../../runtime/journal/names.js';
import type { RunRecord } from '../../../workflows/plan/contract/journal.js';
import { droverIn } from '../../support/drover-in.js';
import { poll } from '../../support/poll.js';
import { startBucketGate } from './bucket-gate.js';
import { createFolder, NAMESPACE, openSite, reverting, startSite, takeOver, type Site } from './sites.js';

/** The plan `id` is held before its record number `heldAt` is stored. */
export interface Boundary {
  id: string;
  heldAt: number;
  isRevert: boolean;
}
export type SiteLoss = Awaited<ReturnType<typeof loseSite>>;

export const ON_TARGET = { target: { kubeconfigSecretRef: { name: 'target' } } };

/** Each of the `records` of a run, and the given ones of a revert. */
export const listBoundaries = (prefix: string, records: number, ofRevert: number[]): Boundary[] => [
  ...Array.from({ length: records }, (_, index) => ({
    id: `${prefix}run${index + 1}`,
    heldAt: index + 1,
    isRevert: false,
  })),
  ...ofRevert.map((heldAt) => ({ id: `${prefix}undo${heldAt}`, heldAt, isRevert: true })),
];

export const lostRunOf = ({ id, isRevert }: Boundary) => `${id}-${isRevert ? 'back' : 'first'}`;

/** Returns the plans that have reached their boundary. The status of every other pair of them is never copied. */
function holdRuns(gate: Awaited<ReturnType<typeof startBucketGate>>, boundaries: Boundary[]): Set<string> {
  const held = new Set<string>();
  const seen = new Map(boundaries.map(({ id }) => [id, [] as string[]]));
  const stale = boundaries
    .filter(({ heldAt }) => heldAt % 4 < 2)
    .map((one) => objectRecordId({ namespace: NAMESPACE, name: lostRunOf(one) }));
  gate.decide = ({ method, name, record }) => {
    if (stale.some((id) => name.includes(`/drplanexecutions/${id}`)))
      return method === 'DELETE' || (record as DRPlanExecution).status?.temporal ? 'drop' : 'pass';
    const run = record as RunRecord;
    const own =
      name.includes('/attempts/') &&
      boundaries.find((one) => run?.execution.startsWith(`${NAMESPACE}/${lostRunOf(one)}`));
    if (!own) return 'pass';
    const step = JSON.stringify([run.execution, run.kind, 'at' in run && run.at]);
    if (!seen.get(own.id).includes(step)) seen.get(own.id).push(step);
    if (seen.get(own.id).indexOf(step) + 1 < own.heldAt) return 'pass';
    held.add(own.id);
    return 'silent';
  };
  return held;
}

const takeOverWith = (laptop: Site, { env }: JournalBucket) =>
  takeOver(
    laptop,
    `--journal-url=${env.DROVER_JOURNAL_URL}`,
    `--journal-keys=${env.DROVER_JOURNAL_KEYS}`,
    `--journal-credentials=${env.DROVER_JOURNAL_CREDENTIALS}`,
  );

export async function loseSite(
  boundaries: Boundary[],
  setup: {
    createPlans(site: Site, target: KubeClient, id: string): Promise<unknown>;
    /** Creates what an operator applies to both sites. */
    prepare?(site: Site): Promise<unknown>;
  },
) {
  const bucket = await startJournalBucket(await createFolder());
  const gate = await startBucketGate(bucket);
  const held = holdRuns(gate, boundaries);
  const { kubeconfig } = await up({
    dataDir: await createFolder(),
    ephemeral: true,
    progress: () => undefined,
  });
  const target = await openLocalCluster(kubeconfig);
  const stringData = { kubeconfig: await readFile(kubeconfig, 'utf8') };
  const prepare = async (site: Site) => {
    const metadata = { name: 'target', namespace: NAMESPACE };
    await site.kube.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData });
    await setup.prepare?.(site);
    return site;
  };

  const first = await prepare(await startSite({ ...gate.env, DROVER_JOURNAL_MODE: 'Required' }));
  await Promise.all(
    boundaries.map(async ({ id, isRevert }) => {
      await setup.createPlans(first, target, id);
      const name = await first.start(id, {}, `${id}-first`);
      if (isRevert && (await first.ended(name))) await first.start(id, reverting(name), `${id}-back`);
    }),
  );
  await poll(
    () => boundaries.filter(({ id }) => !held.has(id)),
    (left) => left.length === 0,
  );
  await destroyEnvironment(first.dataDir);
  gate.close();

  const dataDir = await createFolder();
  await droverIn(dataDir, 'up', '--ephemeral', '--no-console');
  const laptop = await prepare(await openSite(dataDir));
  return { bucket, target, laptop, takeover: await takeOverWith(laptop, bucket) };
}

/** The names of the bucket's records, and one text of all names and contents. */
export async function readBucket({ folder }: JournalBucket) {
  const names = (await readdir(folder, { recursive: true })).filter((name) => name.split('/').length === 3);
  // A bridge may just have replaced a record.
  const contents = await Promise.all(
    names.map((name) => readFile(join(folder, name), 'latin1').catch(() => '')),
  );
  return { names, text: [...names, ...contents].join('\n') };
}
