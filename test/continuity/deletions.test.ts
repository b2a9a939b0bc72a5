/** What a takeover restores of objects that the old site has deleted. */
import { readdir } from 'node:fs/promises';
import { afterAll, expect, it } from 'vitest';
import { API_VERSION, GROUP } from '../../api/core/group.js';
import { startJournalBucket } from '../../local/journal-bucket.js';
import { destroyEnvironment } from '../../local/lose-site.js';
import { actionsOf } from '../support/action-statuses.js';
import { poll } from '../support/poll.js';
import { startRecorder } from '../support/recorder.js';
import { createFolder, destroySites, NAMESPACE, post, startSite, takeOver } from './support/sites.js';

afterAll(destroySites);

it('restores deleted plans and their runs in effect after the CRDs were deleted, and no trigger [S10.14]', async () => {
  const [bucket, recorder] = await Promise.all([startJournalBucket(await createFolder()), startRecorder()]);
  const env = { ...bucket.env, DROVER_JOURNAL_MODE: 'Required' };
  const a = await startSite(env);
  const b = await startSite({ ...env, DROVER_STANDBY: 'true' });
  const count = async (category: string) =>
    (await readdir(bucket.folder, { recursive: true })).filter((name) => name.includes(`/${category}/`))
      .length;
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: NAMESPACE, name: 'db' } };
  const manifest = JSON.stringify({ ...map, data: { host: 'db-2' } });
  await a.kube.create({ ...map, data: { host: 'db-1' } });
  await a.plan('moved', [
    [
      post(recorder.url, 'move'),
      { name: 'point', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } },
    ],
  ]);
  for (const plan of ['kept', 'undone']) await a.plan(plan, [[post(recorder.url, plan)]]);
  await a.create('DRTrigger', 'nightly', {
    planRef: 'undone',
    runMode: 'Emergency',
    alarm: { matchLabels: { alertname: 'SiteDown' } },
    approval: { approvers: { users: ['ana'] } },
  });
  for (const plan of ['moved', 'kept', 'undone']) await a.ended(await a.start(plan, {}, `${plan}-1`));
  for (const run of ['kept-1', 'undone-1'])
    expect((await a.cli('kubectl', 'delete', 'drpx', run)).code).toBe(0);
  expect((await a.cli('revert', 'undone-1', '--yes', '--watch')).code).toBe(0);
  // The copy of the trigger shows that the journal has all earlier changes.
  await poll(async () => (await count('drtriggers')) > 0);
  await a.create('DRTrigger', 'last', {
    planRef: 'undone',
    runMode: 'Emergency',
    alarm: { matchLabels: { alertname: 'SiteDown' } },
    approval: { approvers: { users: ['ana'] } },
  });
  await poll(async () => (await count('drtriggers')) > 1 && (await a.state()).report.lagSeconds === 0);

  const crds = ['drtriggers', 'drplanexecutions', 'drplans', 'drworkflows'].map(
    (plural) => `${plural}.${GROUP}`,
  );
  expect((await a.cli('kubectl', 'delete', 'crd', ...crds)).code).toBe(0);
  expect(
    (await a.cli('kubectl', 'apply', '--server-side', '--force-conflicts', '-f', 'deploy/crds')).code,
  ).toBe(0);
  await poll(
    async () =>
      (await count('drplans')) +
        (await count('drplanexecutions')) +
        (await count('drtriggers')) +
        (await count('drworkflows')) ===
      0,
  );
  await destroyEnvironment(a.dataDir);

  const { out, err } = await takeOver(b);
  expect(out).toContain('DRPlan default/moved had been deleted at the old site');
  expect(out).toContain('DRPlanExecution default/moved-1 had been deleted at the old site');
  expect(out + err).not.toMatch(/undone-1|never copied|not restored/);
  expect((await b.kube.list({ apiVersion: API_VERSION, kind: 'DRTrigger' })).items).toEqual([]);
  const phases = () =>
    Promise.all(['moved', 'kept', 'undone'].map(async (plan) => (await b.getPlan(plan)).status.phase));
  await expect.poll(phases).toEqual(['Executed', 'Executed', 'Ready']);
  const secrets = await b.kube.list({ apiVersion: 'v1', kind: 'Secret' }, { namespace: NAMESPACE });
  expect(secrets.items.map(({ metadata }) => metadata.ownerReferences[0].uid)).toEqual([
    (await b.get('moved-1')).metadata.uid,
  ]);
  expect((await b.cli('revert', 'kept-1', '--yes', '--watch')).code).toBe(0);
  // The ConfigMap is in the lost cluster, so the revert passes it only on request.
  await b.cli('revert', 'moved-1', '--yes', '--watch', '--name', 'stops');
  expect([actionsOf(await b.ended('stops'))[1].reason, recorder.of('/undo-move')]).toEqual([
    'InOtherCluster',
    [],
  ]);
  await b.cli('revert', 'moved-1', '--yes', '--watch', '--skip', 'point', '--reason', 'the site is lost');
  expect(['move', 'kept', 'undo-move', 'undo-kept'].map((path) => recorder.of(`/${path}`).length)).toEqual([
    1, 1, 1, 1,
  ]);
  await recorder.close();
}, 240_000);
