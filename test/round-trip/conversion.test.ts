/** The files that release 0.4.0 generated: they run as they are, and `init` converts them. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readGeneratedFiles } from '../../client/cli/testing/generated-files.js';
import { poll } from '../support/stack.js';
import { CLAIM_SPEC, deploy, readSpec, service, sites, succeed, useSites } from './protected.js';
import { cronJob, workload } from './support.js';

useSites();

const RUNNING = { web: 3, db: 1, report: true };
const STOPPED = { web: 0, db: 0, report: false };

/** It fails unless the database has been stopped at the old site, and not yet started at the new one. */
const COPY = ['from', 'to']
  .map(
    (side) => `    - name: ${side}-is-stopped # my step
      type: Wait
      when: runMode != "Emergency"
      timeout: 5s
      target: { kubeconfigSecretRef: { name: '{{ .params.${side} }}' } }
      wait: { for: { apiVersion: apps/v1, kind: StatefulSet, namespace: shop, name: db }, condition: 'object.spec.replicas == 0' }
`,
  )
  .join('');

it(
  "runs them, converts them while a failover is in effect, and fails back with the user's step [O12.18] [O13.2]",
  { timeout: 600_000 },
  async () => {
    const { stack, dir, init, away, home, apply, ready, run, readStates } = await deploy(
      (namespace, isLive) => [
        workload('Deployment', namespace, 'web', isLive ? 3 : 0),
        workload('StatefulSet', namespace, 'db', Number(isLive)),
        cronJob(namespace, 'report', !isLive),
        {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          metadata: { namespace, name: 'files' },
          spec: CLAIM_SPEC,
        },
        service(namespace, 'LoadBalancer'),
      ],
      'site-b',
      'shop',
    );
    const user = (await sites.cli('kubectl', 'auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}'))
      .out;
    await mkdir(dir);
    for (const [name, generated] of readGeneratedFiles()) {
      const text = generated
        .replace(
          /(namespace: |kind: Namespace\nmetadata:\n {2}name: |drover-plan:)shop-dr/g,
          `$1${stack.namespace}`,
        )
        .replaceAll('alice', user)
        .replace(/ {4}# Drover copies no data[^]*?(?=^---)/m, COPY);
      await writeFile(join(dir, name), text);
    }
    expect(await readFile(join(dir, '20-data-and-traffic.yaml'), 'utf8')).toContain('# my step');
    await apply();
    await poll(async () => (await stack.getPlan(away)).status?.phase === 'Ready');
    const moved = await run(away);
    expect(await readStates()).toEqual([STOPPED, RUNNING]);

    await succeed(...init);
    expect(await readdir(dir)).toEqual([
      '00-access.yaml',
      '10-workflows.yaml.old',
      '20-data-and-traffic.yaml',
      '20-data-and-traffic.yaml.old',
      '30-plans.yaml.old',
      '30-shop.yaml',
    ]);
    expect(await readSpec(dir, 'shop')).toMatchObject({
      data: [{ covers: ['PersistentVolumeClaim/files'], workflowRef: { name: 'shop-data' } }],
      traffic: [{ name: 'shop' }],
      approvers: { users: [user] },
    });
    expect(await succeed(...init)).toContain('need no change');
    await apply();
    expect(await ready(home)).toMatchObject({
      code: 0,
      out: expect.stringContaining('from site-b to site-a'),
    });
    const back = await run(home);
    expect(JSON.stringify(back.status.stageStatuses)).toMatch(
      /stop-workloads.*from-is-stopped.*start-workloads/,
    );
    expect(await readStates()).toEqual([RUNNING, STOPPED]);
    await stack.until(moved, ({ status }) => status.reversedBy?.name === back.metadata.name);
  },
);
