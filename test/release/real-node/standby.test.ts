/** The chart at two sites in turn, with SeaweedFS as the bucket. Only the store's data outlives the first node. */
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ensureCondaPackage } from '../../../scripts/conda-package.js';
import { BUILD_TIMEOUT_MS } from '../../support/image/tools.js';
import { poll } from '../../support/poll.js';
import { NODE_ADDRESS } from '../../support/real-node/network.js';
import { findSkipReason } from '../../support/real-node/requirements.js';
import {
  createPlan,
  IN_SHOP,
  listDeniedRequests,
  SHOP,
  site,
  startRun,
  startSite,
  SYSTEM,
  waitForRun,
} from './site.js';

const [KEY, PASSWORD] = [randomBytes(32).toString('base64'), randomBytes(16).toString('hex')];
const VALUES = {
  image: { repository: 'drover' },
  temporal: { dev: { enabled: true } },
  worker: { replicas: 1 },
  planNamespaces: [
    { name: SHOP, serviceAccounts: ['shop-dr'], operators: [{ kind: 'Group', name: 'shop-on-duty' }] },
  ],
  journal: {
    url: `http://${NODE_ADDRESS}:8333/journal/shop`,
    mode: 'Required',
    keysSecret: 'keys',
    credentialsSecret: 's3',
  },
};
const untilItWorks = (line: string) =>
  poll(
    () => site.admin.run(line),
    ({ code }) => code === 0,
    { expected: line },
  );

async function install(data: string, values: object): Promise<void> {
  const weed = join(await ensureCondaPackage('seaweedfs', '4.18'), 'bin/weed');
  await startSite();
  await site.admin.shell(
    `setsid ${weed} server -dir ${data} -ip ${NODE_ADDRESS} -s3 -volume.max 20 -master.volumeSizeLimitMB 64 > /var/log/weed.log 2>&1 &`,
    {
      env: { AWS_ACCESS_KEY_ID: 'drover', AWS_SECRET_ACCESS_KEY: PASSWORD },
    },
  );
  await untilItWorks(
    `printf 's3.bucket.create -name journal\\ns3.bucket.list\\n' | timeout 15 ${weed} shell -master ${NODE_ADDRESS}:9333 | grep 'journal.*size'`,
  );
  await writeFile(join(site.node.folder, 'values.json'), JSON.stringify({ ...VALUES, ...values }));
  await site.admin.shell(`
    kubectl create namespace ${SYSTEM}
    kubectl create secret generic keys -n ${SYSTEM} --from-literal first=${KEY}
    kubectl create secret generic s3 -n ${SYSTEM} --from-literal AWS_ACCESS_KEY_ID=drover --from-literal AWS_SECRET_ACCESS_KEY=${PASSWORD}
    helm install drover deploy/chart -n ${SYSTEM} -f values.json --wait`);
  await createPlan('wait', {
    type: 'Wait',
    wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'go' }, condition: 'has(object.data)' },
  });
}

it(
  'a standby from the chart takes over, and an operator continues the run [S10.5]',
  { timeout: BUILD_TIMEOUT_MS },
  async (context) => {
    const skipReason = await findSkipReason();
    context.skip(skipReason !== undefined, skipReason);
    const data = await mkdtemp(join(tmpdir(), 'drover-seaweed-'));
    onTestFinished(async () => {
      await site.node?.stop();
      await rm(data, { recursive: true });
    });
    await install(data, {});
    const manifest = JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'route' },
      data: { site: 'a' },
    });
    await site.admin.shell('kubectl create -n shop -f -', { input: manifest });
    await createPlan('delete', { type: 'KubernetesResource', resource: { operation: 'Delete', manifest } });
    await startRun('delete');
    expect(await waitForRun('delete')).toMatchObject({ phase: 'Succeeded' });
    await startRun('wait');
    await waitForRun('wait', ({ stageStatuses }) => stageStatuses?.[0].phase === 'Running');
    expect(await listDeniedRequests()).toEqual([]);
    await site.node.stop();

    await install(data, { standby: true });
    await expect(startRun('wait')).rejects.toThrow('drover takeover');
    await untilItWorks('drover doctor --use-current-cluster | grep "standby; the newest record"');
    expect((await site.operator.run('drover takeover --yes --use-current-cluster')).code).toBe(3);
    expect(await site.admin.shell('drover takeover --yes --use-current-cluster')).toContain(
      'drover continue wait -n shop',
    );
    await site.admin.shell('kubectl create configmap go -n shop --from-literal now=yes');
    await site.operator.shell(`drover continue wait --yes --watch ${IN_SHOP}`);
    await site.operator.shell(`drover revert delete --yes --watch ${IN_SHOP}`);
    expect(await site.admin.shell('kubectl get configmap route -n shop -o jsonpath={.data.site}')).toBe('a');
    expect(await listDeniedRequests()).toEqual([]);
  },
);
