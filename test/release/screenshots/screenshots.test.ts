/**
 * Takes the manual's screenshots from a running system. `DROVER_RECORD=1` writes them to docs/images. Otherwise they
 * are only checked, so that they stay reproducible.
 */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parseEpochAnnotation } from '../../../api/core/epoch-annotation.js';
import { connectTemporal } from '../../../bench/lib/system.js';
import { oceanbaseOperator } from '../../../local/operator.js';
import { OBCluster } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant } from '../../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../../components/task-flow/oceanbase/operator.js';
import { createCluster, poolsOf, tenantSpec } from '../../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';
import { startOperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';
import { openChromium } from '../../support/chromium.js';
import type { Chromium } from '../../support/chromium.js';
import { servers } from '../../support/servers.js';
import { openStack } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { captureTerminal } from './terminal.js';

const run = promisify(execFile);
/** Keeps a page that includes all screenshots small. */
const MAX_BYTES = 300_000;
/** A blank screenshot is smaller than this. */
const MIN_BYTES = 20_000;
const PLAN = 'move-web';

let root: string;
let images: string;
let chromium: Chromium;
let stack: Stack;
beforeAll(async () => {
  chromium = await openChromium();
  root = await mkdtemp(join(tmpdir(), 'drover-pictures-'));
  images = process.env.DROVER_RECORD === '1' ? resolve('docs/images') : join(root, 'images');
  await mkdir(images, { recursive: true });
  stack = await openStack('shop');
  await createShopPlan();
});
afterAll(async () => {
  await stack?.close();
  if (root !== undefined) await rm(root, { recursive: true, force: true });
});

/** Creates a three-stage plan that runs long enough to be watched. */
async function createShopPlan(): Promise<void> {
  const apply = (name: string, data: Record<string, string>) => ({
    name,
    type: 'KubernetesResource' as const,
    resource: {
      operation: 'Apply' as const,
      manifest: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data }),
    },
  });
  const pause = (name: string, duration: string) => ({ name, type: 'Wait' as const, wait: { duration } });
  await stack.workflow('drain', {
    actions: [apply('announce', { maintenance: 'on' }), pause('sessions-end', '2s')],
  });
  await stack.workflow('database', {
    actions: [pause('promote', '6s'), apply('primary', { site: 'site-b' })],
  });
  await stack.workflow('cache', { actions: [apply('flush', { done: 'yes' }), pause('warm-up', '5s')] });
  await stack.workflow('open', { actions: [apply('traffic', { site: 'site-b' })] });
  const uses = (...names: string[]) => names.map((name) => ({ workflowRef: { name } }));
  await stack.plan(PLAN, {
    stages: [
      { name: 'drain', workflows: uses('drain') },
      { name: 'move', parallel: true, workflows: uses('database', 'cache') },
      { name: 'open', workflows: uses('open') },
    ],
  });
}

const env = () => ({
  PATH: `${join(root, 'bin')}:${process.env.PATH}`,
  FORCE_COLOR: '1',
  NO_COLOR: undefined,
  KUBECONFIG: undefined,
});
/** Writes a `drover` wrapper, so that the screenshots show commands without extra flags. */
async function writeCliWrapper(dataDir: string, namespace: string): Promise<void> {
  await mkdir(join(root, 'bin'), { recursive: true });
  const text = `#!/bin/sh\ncd '${root}'\nexec '${process.execPath}' '${resolve('bin/drover.js')}' "$@" --data-dir '${dataDir}' -n '${namespace}'\n`;
  await writeFile(join(root, 'bin', 'drover'), text, { mode: 0o755 });
}

async function takeScreenshot(
  name: string,
  page: string,
  size: { width: number; height: number },
): Promise<void> {
  const file = join(images, name);
  await chromium.picture(page, file, size, { wait: 25_000 });
  const { size: bytes } = await stat(file);
  expect(bytes).toBeGreaterThan(MIN_BYTES);
  expect(bytes).toBeLessThan(MAX_BYTES);
}

async function takeTerminalScreenshot(
  name: string,
  command: string,
  when?: (text: string) => boolean,
): Promise<string> {
  const { html, text, size } = await captureTerminal(command, {
    env: env(),
    ...(when !== undefined && { when }),
  });
  const page = join(root, `${name}.html`);
  await writeFile(page, html);
  await takeScreenshot(name, pathToFileURL(page).href, size);
  return text;
}

describe('screenshots', () => {
  it('show a run in a terminal: live, in a list and as a tree', async () => {
    await writeCliWrapper(servers.dataDir, stack.namespace);
    await run(join(root, 'bin', 'drover'), ['run', PLAN, '--name', 'move-web-1', '--yes']);
    const watched = await takeTerminalScreenshot(
      'watch.png',
      'drover watch move-web-1',
      (text) => /● promote/.test(text) && /● warm-up/.test(text),
    );
    expect(watched).toContain('promote');
    const list = await takeTerminalScreenshot('get.png', 'drover get');
    expect(list).toMatch(/move-web-1.*Succeeded/);
    const tree = await takeTerminalScreenshot('describe.png', 'drover describe move-web-1');
    expect(tree).toMatch(/warm-up/);
  });

  it("show that run in Temporal's Web UI, at the URL that describe prints", async () => {
    const { stdout } = await run(join(root, 'bin', 'drover'), ['describe', 'move-web-1']);
    const [address = ''] = /http:\S+\/workflows\/\S+/.exec(stdout) ?? [];
    await takeScreenshot('web-ui-run.png', address, { width: 1280, height: 900 });
  });

  it("show an operator's flows: a bootstrap, its tasks in the Web UI, and a stuck flow", async () => {
    const environment = await startOperatorTestEnvironment(oceanbase, {
      dataDir: join(root, '.drover'),
      operator: await oceanbaseOperator(),
    });
    onTestFinished(() => environment.close());
    const space = await OperatorTestNamespace.open(environment, { name: 'shop' });
    await writeCliWrapper('.drover', space.namespace);
    const watching = takeTerminalScreenshot(
      'flow-get.png',
      'drover kubectl get obcluster -w --request-timeout 45s',
    );
    await sleep(3000);
    await createCluster(space, 'east', { replicas: [1, 1, 1] });
    await run(join(root, 'bin', 'drover'), [
      'kubectl',
      'wait',
      'obcluster/east',
      '--for=condition=Ready',
      '--timeout=120s',
    ]);
    const { workflowId = '', firstRunId } =
      parseEpochAnnotation((await space.ready(OBCluster, 'east')).metadata) ?? {};
    const page = `${environment.endpoints.temporalUi}/namespaces/default/workflows/${encodeURIComponent(workflowId)}/${firstRunId}/timeline?sort=ascending`;
    await space.create(OBTenant, 'shop', { spec: tenantSpec('shop', 'east') });
    await space.ready(OBTenant, 'shop');
    await space.patch(OBTenant, 'shop', { spec: { pools: poolsOf(99) } });
    await space.until(
      OBTenant,
      'shop',
      ({ status }) => (status?.operationContext?.failureRule?.retryCount ?? 0) >= 4,
    );
    expect(await takeTerminalScreenshot('flow-describe.png', 'drover flow describe obtenant/shop')).toContain(
      'flow retry',
    );
    expect(await watching).toMatch(/ new .*wait[^]* bootstrapped [^]* running/);
    // The page of an open run never stops polling, so send refresh signals until the entity continues as new.
    const { client, connection } = await connectTemporal(environment.endpoints);
    onTestFinished(() => connection.close());
    const first = client.workflow.getHandle(workflowId, firstRunId);
    while ((await first.describe()).status.name === 'RUNNING')
      await client.workflow
        .getHandle(workflowId)
        .signal('look')
        .then(() => sleep(200));
    await takeScreenshot('web-ui-flow.png', page, { width: 1280, height: 1200 });
  });

  it('show the front page of the manual', async () => {
    const site = join(root, 'site');
    await run(process.execPath, ['dist/scripts/site.js', '--to', site]);
    await takeScreenshot('site.png', pathToFileURL(join(site, 'index.html')).href, {
      width: 1080,
      height: 680,
    });
  });
});
