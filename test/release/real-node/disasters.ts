/** The installation stops working, and then its cluster is lost. Each test continues the previous one. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readManualBlocks } from '../../support/manual-blocks.js';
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
import { createBackupKey } from '../../support/backup-key.js';

const DOCTOR = 'drover doctor --use-current-cluster';
const VALUES = {
  temporal: { dev: { enabled: true } },
  planNamespaces: [
    { name: SHOP, serviceAccounts: ['shop-dr'], operators: [{ kind: 'Group', name: 'shop-on-duty' }] },
  ],
};

const readCommands = await readManualBlocks('docs/operate/backup.md', 'sh');

/** The address exists once the chart is installed. */
const findTemporalAddress = (): Promise<string> =>
  site.admin.shell(
    `kubectl get service drover-temporal-dev -n ${SYSTEM} --ignore-not-found -o jsonpath={.spec.clusterIP}:7233`,
  );

/** Creates a plan whose revert leaves a ConfigMap, which shows in any cluster that it ran. */
async function createRevertiblePlan(name: string): Promise<void> {
  const write = (value: string) => ({
    operation: 'Apply',
    manifest: JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data: { site: value },
    }),
  });
  await createPlan(name, {
    type: 'KubernetesResource',
    resource: write('b'),
    rollback: { type: 'KubernetesResource', resource: write('a') },
  });
}

export function testDisasters(): void {
  it('doctor passes a working installation, in which no request was denied', async () => {
    await createRevertiblePlan('route');
    await startRun('route');
    expect(await waitForRun('route')).toMatchObject({ phase: 'Succeeded' });
    const { code, out, err } = await site.admin.run(DOCTOR);
    expect(code, out + err).toBe(0);
    expect(await listDeniedRequests()).toEqual([]);
  });

  it('doctor fails when Temporal and the workers are down', async () => {
    await site.admin.shell(`
      kubectl -n ${SYSTEM} scale deployment/drover-temporal-dev --replicas 0
      kubectl -n ${SYSTEM} wait pods -l app.kubernetes.io/name=drover-temporal-dev --for=delete --timeout 120s
      kubectl -n ${SYSTEM} delete pods -l app.kubernetes.io/component=worker --now`);
    const { code, out, err } = await site.admin.run(DOCTOR);
    expect(code, out + err).toBe(3);
    expect(out).toContain('no worker is ready');
    expect(out).toContain('Temporal is unreachable');
  });

  it("the manual's commands replace a lost cluster, in which an earlier run can be reverted", async () => {
    const key = await createBackupKey();
    await writeFile(join(site.node.folder, 'recipient.txt'), key.recipient);
    await site.admin.shell(readCommands('Take a backup').find((one) => one.includes('drover backup'))!);
    const backup = await key.decrypt(join(site.node.folder, 'drover.tar.age'));
    await site.node.stop();
    await startSite();
    await writeFile(join(site.node.folder, 'drover.tar'), backup);
    await writeFile(join(site.node.folder, 'drover-values.yaml'), JSON.stringify(VALUES));
    for (const line of readCommands('The management cluster is lost'))
      await site.admin.shell(line, { env: { TEMPORAL_ADDRESS: await findTemporalAddress() } });
    await site.operator.shell(`drover revert route --yes --watch ${IN_SHOP}`);
    expect(await site.admin.shell(`kubectl get configmap route -n ${SHOP} -o jsonpath={.data.site}`)).toBe(
      'a',
    );
    expect(await listDeniedRequests()).toEqual([]);
  });

  it('Helm can upgrade the CRDs of the new cluster', async () => {
    await site.admin.shell(`
      cp -r deploy/chart next
      sed -i 's/description: Human-readable details/description: Changed/' next/files/crds/*.yaml
      helm upgrade drover next -n ${SYSTEM} -f drover-values.yaml`);
    expect(await site.admin.shell('kubectl get crds -o yaml')).toContain('description: Changed');
  });
}
