/**
 * End-to-end Terraform runs on whichever engine is installed: an approved apply, and an apply that survives a crash.
 */
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import { writtenBy } from '../../api/testing/view-checks.js';
import { buildView } from '../../api/view-models.js';
import { withCachedEngines } from '../../local/binaries/engines.js';
import { findEngines } from '../../runtime/terraform/engines.js';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';
import { openStack, poll, type Stack } from '../support/stack.js';
import { iacObjects, type IacObjects } from '../terraform/support/iac-objects.js';

let stack: Stack;
let iac: IacObjects;
beforeAll(async () => {
  stack = await openStack('terraform');
  iac = iacObjects(stack.kube, stack.namespace);
});
afterEach(repairStack);
afterAll(() => stack.close());

/** Creates a workspace with one resource, whose creation runs a shell command, and a run of the same name. */
async function startRun(name: string, command: string, spec = {}): Promise<void> {
  const { engines } = await findEngines(await withCachedEngines(process.env));
  expect(engines, 'no Terraform engine is installed; "npm test -- build programs" installs one').not.toEqual(
    [],
  );
  const main = `resource "terraform_data" "thing" {\n  provisioner "local-exec" { command = ${JSON.stringify(command)} }\n}\n`;
  await iac.create('Workspace', name, {
    engine: engines[0]?.name,
    serviceAccountName: 'default',
    driftCheckEnabled: false,
    configuration: { files: { 'main.tf': main } },
    ...spec,
  });
  await iac.create('TerraformRun', name, { workspaceRef: { name } });
}

const reaches = async (name: string, phase: string) =>
  (
    await poll(
      () => iac.get<TerraformRun>('TerraformRun', name),
      (run) => run?.status?.phase === phase,
    )
  )?.status;

const storedState = async (name: string) =>
  (
    await poll(
      () => iac.get<Workspace>('Workspace', name),
      (workspace) => workspace?.status?.state === 'completed' && workspace.status.lock === undefined,
    )
  )?.status?.stateVersion;

it('a run plans, applies only after approval, and stores the state [T4.1] [T4.6] [O10.7]', async () => {
  const created = join(await mkdtemp(join(tmpdir(), 'approved-')), 'created');
  await startRun('approved', `echo thing >> '${created}'`);
  const planned = await reaches('approved', 'apply_pending');
  expect(planned).toMatchObject({ changesAdd: 1, changesDestroy: 0 });
  expect(existsSync(created)).toBe(false);

  const readView = async () =>
    buildView((await iac.get<TerraformRun>('TerraformRun', 'approved')) as TerraformRun);
  await iac.annotate('TerraformRun', 'approved', { ...writtenBy(await readView(), 'approve') });
  await reaches('approved', 'applied');
  const { tone, steps, audit } = await readView();
  expect({ tone, audit }).toMatchObject({ tone: 'success', audit: [{ verb: 'approve' }] });
  const { start = '', end = '' } = steps.find(({ id }) => id === 'apply_pending') ?? {};
  expect(Date.parse(start)).toBeLessThanOrEqual(Date.parse(end));
  expect(await readFile(created, 'utf8')).toBe('thing\n');
  expect(await storedState('approved')).toMatchObject({ resourceCount: 1 });
});

it('an apply continues after bridge and worker are killed, and creates its resource once [T18.2]', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'crash-'));
  const [created, release] = [join(folder, 'created'), join(folder, 'release')];
  const waitForRelease = `for i in $(seq 1200); do [ -e '${release}' ] && break; sleep 0.1; done`;
  await startRun('crash', `echo thing >> '${created}'; ${waitForRelease}`, { autoApply: true });
  await poll(() => Promise.resolve(existsSync(created)), Boolean);
  await kill('bridge', 'worker');
  await writeFile(release, '');
  await restartDeadComponents();

  await reaches('crash', 'applied');
  expect(await readFile(created, 'utf8')).toBe('thing\n');
  expect(await storedState('crash')).toMatchObject({ resourceCount: 1 });
});
