import { readdir } from 'node:fs/promises';
import { afterAll, expect, it } from 'vitest';
import { APPLICATION_TYPE } from '../../api/plan/application/names.js';
import type { DRApplication } from '../../api/plan/application/schema.js';
import { startJournalBucket } from '../../local/journal-bucket.js';
import { destroyEnvironment } from '../../local/lose-site.js';
import { poll } from '../support/poll.js';
import { createFolder, destroySites, startSite, takeOver } from './support/sites.js';

afterAll(destroySites);

it('a takeover restores an application with its plans, its active site and its inventory [O13.9]', async () => {
  const bucket = await startJournalBucket(await createFolder());
  const a = await startSite(bucket.env);
  const b = await startSite({ ...bucket.env, DROVER_STANDBY: 'true' });
  const key = { ...APPLICATION_TYPE, namespace: 'default', name: 'shop' };
  const spec = { namespaces: ['shop'], sites: ['east', 'west'], traffic: [] };
  await a.create('DRApplication', 'shop', spec);
  await poll(async () => (await a.kube.get<DRApplication>(key)).status?.surveyedAt);
  const web = {
    namespace: 'shop',
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    name: 'web',
    replicas: 12,
    ready: true,
    images: [],
  };
  const lists = { workloads: [web], cronJobs: [], autoscalers: [], claims: [], entryPoints: [] };
  const known = {
    activeSite: 'east',
    inventory: { site: 'east', takenAt: '2026-01-01T00:00:00Z', ...lists },
  };
  await a.kube.patch(key, { status: known }, { kind: 'merge', subresource: 'status' });
  // The copy of a later object shows that the journal has that change.
  await a.create('DRApplication', 'last', spec);
  await poll(async () => {
    const names = await readdir(bucket.folder, { recursive: true });
    const ids = new Set(names.flatMap((name) => /\/drapplications\/(\w+)/.exec(name)?.[1] ?? []));
    return ids.size === 2 && (await a.state()).report.lagSeconds === 0;
  });
  await destroyEnvironment(a.dataDir);

  await takeOver(b);
  const { metadata, status }: { metadata: { uid?: string }; status?: object } = await poll(
    () => b.kube.get<DRApplication>(key),
    (now) => now.status?.surveyedAt,
  );
  expect(status).toMatchObject(known);
  expect((await b.getPlan('shop-to-west')).metadata.ownerReferences).toMatchObject([{ uid: metadata.uid }]);
});
