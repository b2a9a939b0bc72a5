/** Sites that keep their data when they are switched off, each behind a gate of its own to the bucket. */
import { setTimeout as sleep } from 'node:timers/promises';
import { dataPaths } from '../../../local/data/paths.js';
import { isRecordedProcessAlive, readState } from '../../../local/data/state.js';
import type { MinioBucket } from '../../../scripts/minio.js';
import { poll } from '../../support/poll.js';
import { startBucketGate } from './bucket-gate.js';
import { startSite } from './sites.js';

/** Longer than a pulse counts as current. */
const OFF_MS = 10_000;

export type DurableSite = Awaited<ReturnType<typeof startDurableSite>>;

export async function startDurableSite(bucket: MinioBucket, env: Record<string, string> = {}) {
  const gate = await startBucketGate(bucket);
  const site = await startSite({ ...gate.env, ...env }, undefined, false);
  let offSince = 0;
  async function kill(names?: string[]) {
    const { processes } = (await readState(dataPaths(site.dataDir).state))!;
    const records = Object.entries(processes).flatMap(([name, record]) =>
      names?.includes(name) === false ? [] : [record],
    );
    for (const { pid } of records) process.kill(pid, 'SIGKILL');
    for (const record of records) await poll(async () => !(await isRecordedProcessAlive(record)));
    offSince = Date.now();
  }
  return {
    ...site,
    gate,
    /** Without names, the whole site. */
    kill,
    /** Starts what is not running. */
    async boot(settings: Record<string, string> = {}) {
      await sleep(Math.max(0, offSince + OFF_MS - Date.now()));
      const begun = Date.now();
      await startSite(settings, site.dataDir, false);
      await poll(site.state, ({ report }) => Date.parse(report.time) > begun);
    },
    loseBucket: () => void (gate.decide = () => [503, 'SlowDown']),
  };
}
