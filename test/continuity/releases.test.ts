/** Takes over from the journals that releases wrote. `test/compat/samples/journal.ts` describes their runs. */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { KubeObject } from '../../kube/object.js';
import { startJournalBucket } from '../../local/journal-bucket.js';
import { readJson, releasesWith } from '../compat/releases.js';
import { CHANGED_OBJECT, RECEIVER_PORT } from '../compat/samples/journal.js';
import { startRecorder } from '../support/recorder.js';
import {
  conditionOf,
  continuing,
  createFolder,
  destroySites,
  reverting,
  startSite,
  takeOver,
} from './support/sites.js';

async function startStandby(sample: string) {
  const bucket = await startJournalBucket(await createFolder());
  await cp(join(sample, 'bucket'), bucket.folder, { recursive: true });
  const site = await startSite({
    ...bucket.env,
    DROVER_JOURNAL_KEYS: join(sample, 'keys'),
    DROVER_STANDBY: 'true',
  });
  const copy = readJson<KubeObject>(sample, 'changed-object.json');
  await site.kube.create({
    ...copy,
    metadata: { ...copy.metadata, uid: undefined, resourceVersion: undefined },
  });
  return site;
}

it.each(releasesWith('journal'))(
  'finishes and reverts the runs in the journal of release $name [S10.6]',
  async ({ folder }) => {
    const receiver = await startRecorder(RECEIVER_PORT);
    onTestFinished(async () => void (await Promise.all([destroySites(), receiver.close()])));
    const takeRequests = () => receiver.requests.splice(0).map(({ path, body }) => `${path} ${body}`.trim());
    const site = await startStandby(join(folder, 'journal'));

    expect((await takeOver(site)).out).toMatch(
      /half-done-1 .*3 of 5 actions succeeded\n +in doubt: .*promote/,
    );
    const finished = await site.run('half-done', {
      ...continuing('half-done-1'),
      skipActions: ['write', 'promote'],
    });
    expect(finished.status.phase, finished.status.message).toBe('Succeeded');
    expect(takeRequests()).toEqual(['/route recorded-token']);

    expect((await site.run('half-done', reverting(finished.metadata.name))).status.phase).toBe('Succeeded');
    expect(takeRequests()).toEqual(['/undo-route', '/undo-promote', '/undo-login', '/undo-inner']);
    expect(await site.kube.get(CHANGED_OBJECT)).toMatchObject({ data: { site: 'east' } });

    expect(conditionOf(await site.run('continued', reverting('continued-2')), 'FullyReverted')).toBe('True');
    expect(takeRequests()).toEqual(['/undo-last', '/undo-first']);
  },
);
