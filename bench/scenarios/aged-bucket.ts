/** What the deleted keys of a versioned bucket cost a restarted worker and a takeover, and what an idle day adds. */
import { DeleteObjectsCommand, ListObjectVersionsCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemNamespace } from '../../local/control-plane/system-namespace.js';
import { destroyEnvironment } from '../../local/lose-site.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { MINIO_BUCKET, startMinioBucket, type MinioBucket } from '../../scripts/minio.js';
import { readJournalState } from '../../shared/records/journal-state.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { installCommands } from '../lib/command.js';
import type { Figure } from '../lib/figures.js';
import { createRun, prepareRuns } from '../lib/load.js';
import { withProgressStep } from '../lib/progress.js';
import { median } from '../lib/statistics.js';
import { waitFor } from './journal.js';

const RESTARTS = 3;
const BATCH = 1000;
const DAY_SECONDS = 86_400;

export const agedBucketScenario: Scenario = {
  name: 'aged-bucket',
  summary: 'a restarted worker and a takeover on MinIO, before and after keys were deleted, and an idle day',
  sizes: {
    deleted: { value: 50_000, meaning: 'deleted keys of each kind' },
    idle: { value: 300, meaning: 'seconds in which the idle sites are observed' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const dataDir = await mkdtemp(join(tmpdir(), 'drover-bench-minio-'));
    try {
      const bucket = await startMinioBucket(dataDir);
      return await bench.withSecondSystem((second) => measure(bench, second, bucket));
    } finally {
      await destroyEnvironment(dataDir);
    }
  },
};

async function measure(first: Bench, second: Bench, bucket: MinioBucket): Promise<Figure[]> {
  const env = { ...bucket.env, DROVER_JOURNAL_MODE: 'Required' };
  await first.system.embedded?.useJournal(env);
  await timeFirstAction(first);
  await second.system.embedded?.useJournal({ ...env, DROVER_STANDBY: 'true' });
  // From here on, each takeover finds its objects in the cluster.
  await timeTakeover(second);
  const takeover = await timeTakeover(first);
  const idle = await observeIdleSites(first, bucket);

  const action = await timeRestarts(first);
  await ageFolder(first, bucket, 'heartbeat/bridge.');
  const agedAction = await timeRestarts(first);
  const afterHeartbeats = await timeTakeover(second);
  await ageFolder(second, bucket, 'attempts/run.');
  const afterRuns = await timeTakeover(first);
  const times = (name: string, value: number): Figure => ({ name, value, unit: 'times', better: 'lower' });
  return [
    { name: 'first action, new bucket', value: action, unit: 'ms', better: 'lower' },
    times('first action, deleted heartbeats', agedAction / action),
    { name: 'takeover, new bucket', value: takeover / 1000, unit: 's', better: 'lower' },
    times('takeover, deleted heartbeats', afterHeartbeats / takeover),
    times('takeover, deleted records of runs', afterRuns / takeover),
    ...idle,
  ];
}

async function timeFirstAction(bench: Bench): Promise<number> {
  const [run] = await prepareRuns(bench, { shape: { stages: 1, actions: 1 }, count: 1 });
  if (run === undefined) throw new Error('no run was prepared');
  bench.recorder.clear();
  const begun = performance.now();
  await createRun(bench, run);
  await waitFor(bench, 'the first action', () => bench.recorder.calls.length > 0);
  return (bench.recorder.calls[0]?.at ?? NaN) - begun;
}

async function timeRestarts(bench: Bench): Promise<number> {
  const times: number[] = [];
  for (let count = 0; count < RESTARTS; count += 1) {
    await bench.system.embedded?.restartWorker({});
    times.push(await timeFirstAction(bench));
  }
  return median(times);
}

async function timeTakeover(bench: Bench): Promise<number> {
  const { kube, kubeconfig } = bench.system;
  const since = Date.now();
  await waitFor(bench, 'the standby to follow the journal', async () => {
    const { report } = await readJournalState(kube, systemNamespace);
    return report?.claim === undefined && Date.parse(report?.newestRecord ?? '') > since;
  });
  const commands = await installCommands();
  const { ms } = await commands.run(['takeover', '--yes', '--data-dir', dirname(kubeconfig)]);
  await commands.close();
  return ms;
}

/** Writes and deletes keys in the folder of the site's claim, as its bridge would over time. */
async function ageFolder(bench: Bench, { s3 }: MinioBucket, prefix: string): Promise<void> {
  const { claim = '' } = (await readJournalState(bench.system.kube, systemNamespace)).site;
  const total = bench.size('deleted');
  await withProgressStep(bench.progress, `deleting ${total} keys`, async () => {
    for (let done = 0; done < total; done += BATCH) {
      const Objects = Array.from({ length: Math.min(BATCH, total - done) }, (_, index) => ({
        Key: `${claim}/${prefix}${String(total + done + index).padStart(20, '0')}`,
      }));
      await forEachWithLimit(Objects, 16, async ({ Key }) => {
        await s3.send(new PutObjectCommand({ Bucket: MINIO_BUCKET, Key, Body: 'x' }));
      });
      await s3.send(new DeleteObjectsCommand({ Bucket: MINIO_BUCKET, Delete: { Objects, Quiet: true } }));
    }
  });
}

async function observeIdleSites(bench: Bench, bucket: MinioBucket): Promise<Figure[]> {
  const seconds = bench.size('idle');
  const read = async (): Promise<[number, number]> => [
    await countRequests(bucket),
    await countVersions(bucket),
  ];
  const [before, after] = await withProgressStep(bench.progress, 'observing the idle sites', async () => {
    await sleep(15_000);
    return [await read(), await sleep(seconds * 1000).then(read)];
  });
  const perDay = (index: 0 | 1): number => ((after[index] - before[index]) * DAY_SECONDS) / seconds;
  return [
    { name: 'requests per idle day', value: perDay(0), unit: 'requests', better: 'lower' },
    { name: 'new versions per idle day', value: perDay(1), unit: '', better: 'lower' },
  ];
}

async function countRequests({ env }: MinioBucket): Promise<number> {
  const url = new URL('/minio/v2/metrics/cluster', env.DROVER_JOURNAL_URL);
  const text = await (await fetch(url, { signal: AbortSignal.timeout(30_000) })).text();
  return [...text.matchAll(/^minio_s3_requests_total\{.*\} (\S+)$/gm)].reduce(
    (sum, [, count]) => sum + Number(count),
    0,
  );
}

async function countVersions({ s3 }: MinioBucket): Promise<number> {
  const found = await s3.send(new ListObjectVersionsCommand({ Bucket: MINIO_BUCKET }));
  if (found.IsTruncated === true) throw new Error('the bucket has more versions than one list shows');
  return (found.Versions?.length ?? 0) + (found.DeleteMarkers?.length ?? 0);
}
