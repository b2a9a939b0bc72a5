/** The journal of a site that was lost in the middle of a run. */
import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { startJournalBucket } from '../../../local/journal-bucket.js';
import { destroyEnvironment } from '../../../local/lose-site.js';
import {
  continuing,
  createFolder,
  destroySites,
  NAMESPACE,
  post,
  startSite,
  type Site,
} from '../../continuity/support/sites.js';
import { poll } from '../../support/poll.js';
import { startRecorder } from '../../support/recorder.js';
import { writeJson } from '../record/output.js';

/** The recorded runs contain their receiver's address, so it never changes. Other tests use higher ports. */
export const RECEIVER_PORT = 9731;
export const CHANGED_OBJECT = { apiVersion: 'v1', kind: 'ConfigMap', namespace: NAMESPACE, name: 'database' };

const databaseAt = (site: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: CHANGED_OBJECT.name, namespace: NAMESPACE },
  data: { site },
});

/** `continued-1` fails at its second action, and `continued-2` finishes it. */
async function finishContinuedRun(site: Site, url: string): Promise<void> {
  const check = {
    name: 'check',
    type: 'HTTP',
    retryPolicy: { limit: 0 },
    http: { url: `${url}/check?fail=1` },
  };
  await site.plan('continued', [[post(url, 'first'), check, post(url, 'last')]]);
  await site.ended(await site.start('continued', {}, 'continued-1'));
  await site.ended(await site.start('continued', continuing('continued-1'), 'continued-2'));
}

/** `half-done-1` has prior state, a nested run and a secret output, and waits for the answer to `promote`. */
async function startHalfDoneRun(site: Site, url: string): Promise<void> {
  const manifest = JSON.stringify(databaseAt('west'));
  const route = post(url, 'route');
  await site.kube.create(databaseAt('east'));
  await site.plan('inner', [[post(url, 'inner')]]);
  await site.plan('half-done', [
    [
      { name: 'write', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } },
      { name: 'nested', type: 'Plan', plan: { name: 'inner' } },
    ],
    [
      {
        ...post(url, 'login', `body=${encodeURIComponent('{"token":"recorded-token"}')}`),
        secretOutputs: { token: 'response.json.token' },
      },
      post(url, 'promote', 'held'),
      { ...route, http: { ...route.http, body: '{{ .outputs.login.secrets.token }}' } },
    ],
  ]);
  await site.start('half-done', {}, 'half-done-1');
}

/** Writes the bucket, its keys, and the changed object as a backup tool would copy it. */
export async function recordJournal(folder: string): Promise<void> {
  const receiver = await startRecorder(RECEIVER_PORT);
  try {
    const bucket = await startJournalBucket(await createFolder());
    const site = await startSite({ ...bucket.env, DROVER_JOURNAL_MODE: 'Required' });
    await finishContinuedRun(site, receiver.url);
    await startHalfDoneRun(site, receiver.url);
    await poll(() => receiver.of('/promote').length > 0);
    await poll(
      () => readdir(bucket.folder, { recursive: true }),
      (names) =>
        new Set(names.filter((name) => name.includes('.ended')).map((name) => name.split('.')[0])).size === 3,
    );
    await writeJson(join(folder, 'changed-object.json'), await site.kube.get(CHANGED_OBJECT));
    await destroyEnvironment(site.dataDir);
    await cp(bucket.folder, join(folder, 'bucket'), { recursive: true });
    await cp(bucket.env.DROVER_JOURNAL_KEYS, join(folder, 'keys'), { recursive: true });
  } finally {
    await Promise.all([destroySites(), receiver.close()]);
  }
}
