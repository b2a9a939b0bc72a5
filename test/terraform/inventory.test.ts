/** The inventory of workspaces, as a webhook and `drover tf resources` receive it, with both real engines. */
import { createHmac } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ENGINE_NAMES } from '../../api/terraform/engine/engine.js';
import type { InventoryEvent } from '../../api/terraform/state/inventory.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import { recordHistory } from '../compat/record/output.js';
import { historyTexts } from '../support/histories.js';
import { poll, pollFor } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { condition, unique } from '../support/stack.js';
import { openReviewEnv, variablesOf, type ReviewEnv } from './review-env.js';

const KEY = 'the-signing-key';
const NODES = `
variable "nodes" { default = 1 }
resource "terraform_data" "node" { count = var.nodes }`;

let env: ReviewEnv;
let recorder: Recorder;
beforeAll(async () => {
  env = await openReviewEnv('tf-inventory');
  recorder = await startRecorder();
  await env.createSecret('cmdb', { key: KEY });
});
afterAll(async () => {
  await recorder.close();
  await env.stack.close();
});

/** Creates a target whose requests the recorder keeps under `/NAME`. */
async function createTarget(query = '', name = unique('cmdb')): Promise<string> {
  await env.create('NotificationTarget', name, {
    notificationType: 'webhook',
    endpointUrl: `${recorder.url}/${name}${query}`,
    secretRef: { name: 'cmdb', key: 'key' },
    serviceAccountName: 'infra',
    retryCount: 0,
    retryIntervalSeconds: 1,
  });
  return name;
}

const repairTarget = (name: string) =>
  env.change('NotificationTarget', name, { endpointUrl: `${recorder.url}/${name}` });

/** Waits for this many inventories that were answered with 200. */
async function waitForEvents(target: string, count: number): Promise<InventoryEvent[]> {
  const accepted = () => recorder.of(`/${target}`).filter(({ query }) => query === '');
  await pollFor(`${count} inventories`, () => accepted().length >= count);
  return accepted().map(({ body }) => JSON.parse(body) as InventoryEvent);
}

const waitForSync = (name: string, reason: string, pending: number): Promise<Workspace> =>
  env.untilWorkspace(
    name,
    (now) =>
      condition(now, 'InventorySynced')?.reason === reason && now.status?.inventory?.pending === pending,
  );

const addressesOf = (resources: { address: string }[]): string[] =>
  resources.map(({ address }) => address).sort();

const findWorkflowId = (workspace: string, status: string): Promise<string> =>
  pollFor(`a ${status} delivery workflow`, async () => {
    const query = `WorkflowType = 'tfInventory' AND ExecutionStatus = '${status}'`;
    for await (const { workflowId } of env.stack.temporal.workflow.list({ query }))
      if (workflowId.includes(workspace)) return workflowId;
    return undefined;
  });

describe('deliveries', () => {
  it.each(ENGINE_NAMES)(
    '%s: is signed, lists the changes and has no canary [T31.1] [T31.2] [T31.3] [T31.5]',
    async (engine) => {
      const target = await createTarget();
      const name = await env.workspace(
        `variable "size" {}
      variable "unmarked" {}
      variable "marked" { sensitive = true }
      resource "random_password" "database" { length = 20 }
      resource "terraform_data" "server" { input = { size = var.size, password = random_password.database.result } }
      resource "terraform_data" "disk" { for_each = toset([var.size]) }
      resource "terraform_data" "unmarked" { input = "user:\${var.unmarked}" }
      resource "terraform_data" "marked" { input = var.marked }`,
        {
          engine,
          variables: [...variablesOf({ unmarked: 'canary-1' }, true), ...variablesOf({ marked: 'canary-2' })],
          inventory: {
            target,
            attributes: ['input', 'input.size', 'output', 'result', 'bcrypt_hash', 'length'],
          },
        },
      );
      const run = await env.apply(name, { variables: variablesOf({ size: 'small' }) });
      await env.apply(name, { variables: variablesOf({ size: 'large' }) });
      const [first, second] = await waitForEvents(target, 2);

      expect(first).toMatchObject({
        sequence: 1,
        workspace: { name },
        run: { name: run.name, outcome: 'applied' },
      });
      expect(first?.changes.added).toHaveLength(5);
      expect(second?.changes).toMatchObject({
        added: [{ address: 'terraform_data.disk["large"]' }],
        changed: [{ address: 'terraform_data.server' }],
        removed: [{ address: 'terraform_data.disk["small"]', id: expect.any(String) }],
      });
      expect(second?.resources).toContainEqual({
        address: 'random_password.database',
        type: 'random_password',
        provider: expect.stringMatching(/^registry\.\w+\.\w+\/hashicorp\/random$/),
        id: 'none',
        attributes: { length: 20 },
        withheld: ['result', 'bcrypt_hash'],
      });
      const server = second?.resources.find(({ address }) => address === 'terraform_data.server');
      expect([server?.attributes, server?.withheld]).toEqual([
        { 'input.size': 'large' },
        ['input', 'output'],
      ]);
      for (const { body, headers, key } of recorder.of(`/${target}`)) {
        expect(headers['x-iac-signature']).toBe(
          `sha256=${createHmac('sha256', KEY).update(body).digest('hex')}`,
        );
        expect([headers['x-iac-event'], key]).toEqual(['inventory', (JSON.parse(body) as InventoryEvent).id]);
        expect(body).not.toContain('canary');
      }
      const listed = await env.out('resources', '-w', name, '-o', 'json');
      expect(JSON.parse(listed)).toMatchObject(second!.resources);
      expect(listed).not.toContain('canary');
    },
  );

  it('waits out an outage and a terminated workflow without blocking applies [T31.4] [T31.6]', async () => {
    const target = await createTarget('?status=503');
    const name = await env.workspace(NODES, { inventory: { target } });
    for (const nodes of [1, 2, 3]) await env.apply(name, { variables: variablesOf({ nodes }) });
    const waiting = await waitForSync(name, 'DeliveryFailed', 3);
    expect(condition(waiting, 'InventorySynced')?.message).toMatch(
      /^inventory 1 of run .* 2 more after it: .* HTTP 503/,
    );
    expect(await env.out('describe', `workspace/${name}`)).toMatch(
      /InventorySynced +False +DeliveryFailed .*HTTP 503/,
    );
    const failed = recorder.of(`/${target}`).map(({ body }) => body);
    expect([failed.length > 1, new Set(failed).size]).toEqual([true, 1]);

    const live = env.stack.temporal.workflow.getHandle(await findWorkflowId(name, 'Running'));
    await recordHistory('tfInventory.live', await live.fetchHistory());
    await live.terminate();
    await repairTarget(target);
    const events = await waitForEvents(target, 3);
    expect(events.map(({ sequence, changes }) => [sequence, ...addressesOf(changes.added)])).toEqual(
      [0, 1, 2].map((n) => [n + 1, `terraform_data.node[${n}]`]),
    );
    expect((await waitForSync(name, 'Delivered', 0)).status?.inventory?.deliveredSequence).toBe(3);
    const finished = env.stack.temporal.workflow.getHandle(await findWorkflowId(name, 'Completed'));
    await recordHistory('tfInventory.finished', await finished.fetchHistory());
  });

  it('delivers a failed apply and a destroy before the workspace is deleted [T31.3] [T31.6] [T31.8]', async () => {
    const target = unique('cmdb');
    const name = await env.workspace(
      `resource "terraform_data" "broken" {
        provisioner "local-exec" { command = "exit 1" }
      }`,
      { inventory: { target } },
    );
    await waitForSync(name, 'TargetNotFound', 0);
    expect((await env.ended(await env.start(name))).phase).toBe('failed');
    await env.apply(name, { isDestroy: true });
    await env.delete('Workspace', name);
    await env.untilWorkspace(name, (now) =>
      condition(now, 'InventorySynced')!.message.includes('is deleted after that'),
    );
    await createTarget('', target);
    expect(await waitForEvents(target, 2)).toMatchObject([
      { run: { outcome: 'failed' }, resources: [{ address: 'terraform_data.broken' }] },
      { resources: [], changes: { removed: [{ address: 'terraform_data.broken' }] } },
    ]);
    await poll(
      () => env.get('Workspace', name),
      (found) => found === undefined,
    );
  });

  it('sends a first inventory without an apply, and keeps its 5 MB out of Temporal [T31.3] [T31.4]', async () => {
    const name = await env.workspace(`
      resource "terraform_data" "large" {
        count            = 20
        triggers_replace = format("%0250000d", count.index)
      }`);
    await env.apply(name);
    expect((await env.get<Workspace>('Workspace', name))?.status).not.toHaveProperty('inventory');
    const target = await createTarget();
    await env.change('Workspace', name, { inventory: { target, attributes: ['triggers_replace'] } });
    await waitForSync(name, 'NoInventory', 0);
    for (let n = 0; n < 2; n += 1)
      expect((await env.ended(await env.start(name))).phase).toBe('planned_and_finished');
    await env.apply(name, { isDestroy: true });
    const events = await waitForEvents(target, 2);
    expect(events.map(({ run, resources }) => [run.outcome, resources.length])).toEqual([
      ['planned_and_finished', 20],
      ['applied', 0],
    ]);
    expect(recorder.of(`/${target}`)[0]?.body.length).toBeGreaterThan(5_000_000);
    const history = await historyTexts(env.stack.temporal, await findWorkflowId(name, 'Completed'));
    expect(history.length).toBeLessThan(10_000);
    await waitForSync(name, 'Delivered', 0);
    await env.change('Workspace', name, { inventory: null });
    const cleared = await env.untilWorkspace(name, ({ status }) => status?.inventory === undefined);
    expect(condition(cleared, 'InventorySynced')).toBeUndefined();
  });
});

it('searches the workspaces that the user may read, and names the others [T31.7]', async () => {
  const text = (input: string) => `resource "terraform_data" "searched" { input = "${input}" }`;
  const open = await env.workspace(text('Frankfurt'), { inventory: { attributes: ['input'] } }, 'open');
  const closed = await env.workspace(text('Lisbon'), {}, 'closed');
  await Promise.all([env.apply(open), env.apply(closed)]);
  expect(await env.out('resources', '.searched')).toMatch(
    /^WORKSPACE +ADDRESS +ID +ATTRIBUTES\nclosed +terraform_data\.searched +[\w-]{36}\nopen .* input="Frankfurt"\n$/,
  );
  expect(await env.out('resources', 'frankfurt', '-A')).toMatch(
    new RegExp(`\\n${env.stack.namespace} +open `),
  );
  expect(await env.tf('resources', 'Lisbon')).toMatchObject({ out: '', err: 'no resources found\n' });
  expect(await env.out('resources', '.searched', '--type', 'random_pet')).toBe('');

  const rule = { apiGroups: ['iac.drover.dev'], resources: ['workspaces/inventory'], verbs: ['get'] };
  await env.createAccount('auditor', { ...rule, resourceNames: [open] });
  const limited = await env.tf('resources', '-o', 'json', '--account', 'auditor');
  expect(JSON.parse(limited.out)).toMatchObject([{ workspace: open }]);
  expect(limited.err).toMatch(/workspaces were not searched.*\/closed/);
  expect(await env.tf('resources', '--account', 'default')).toMatchObject({ code: 3, out: '' });
});
