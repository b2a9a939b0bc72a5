/** Terraform runs on the full stack with a real engine: what the bridge does from a run's creation to its end. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { IAC_ANNOTATIONS, TERRAFORM_API } from '../../api/terraform/annotations.js';
import type { RunTrigger } from '../../api/terraform/schema/run-trigger.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import { drover } from '../support/drover.js';
import { openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { iacObjects, getRejectionMessage } from './support/iac-objects.js';
import type { IacObjects } from './support/iac-objects.js';

const TIMEOUT_MS = 120_000;
let stack: Stack;
let iac: IacObjects;
beforeAll(async () => {
  stack = await openStack('tf-bridge');
  iac = iacObjects(stack.kube, stack.namespace);
  const account = {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: 'infra', namespace: stack.namespace },
  };
  await stack.kube.create(account);
});
afterAll(() => stack.close());

const CONFIGURATION = { files: { 'main.tf': 'resource "terraform_data" "a" {\n  input = "one"\n}\n' } };
const createWorkspace = async (more: object = {}): Promise<string> => {
  const name = unique('w');
  const spec = {
    configuration: CONFIGURATION,
    serviceAccountName: 'infra',
    driftCheckEnabled: false,
    ...more,
  };
  await iac.create('Workspace', name, spec);
  return name;
};
const createRun = async (workspace: string, more: object = {}): Promise<string> => {
  const name = unique('r');
  await iac.create('TerraformRun', name, { workspaceRef: { name: workspace }, ...more });
  return name;
};
const untilRun = (
  name: string,
  predicate: (run: TerraformRun) => boolean,
): Promise<TerraformRun | undefined> =>
  poll(
    () => iac.get<TerraformRun>('TerraformRun', name),
    (run) => run !== undefined && predicate(run),
    TIMEOUT_MS,
  );
const FINAL_PHASES = ['success', 'planned_and_finished', 'applied', 'failed', 'cancelled', 'apply_unknown'];
const ended = (name: string) => untilRun(name, ({ status }) => FINAL_PHASES.includes(status?.phase ?? ''));
const untilWorkspace = (name: string, predicate: (workspace: Workspace) => boolean) =>
  poll(
    () => iac.get<Workspace>('Workspace', name),
    (workspace) => workspace !== undefined && predicate(workspace),
    TIMEOUT_MS,
  );
const conditionOf = (
  object: { status?: { conditions?: { type: string; status: string; reason: string }[] } } | undefined,
  type: string,
): string => {
  const found = object?.status?.conditions?.find((each) => each.type === type);
  return `${found?.status} ${found?.reason}`;
};

describe('a run', () => {
  it(
    'is planned, approved by annotation and applied, and its workspace reflects it and cannot be deleted while it has resources [T3.1] [T3.6] [T3.7] [T4.2] [T6.5]',
    { timeout: 300_000 },
    async () => {
      const workspace = await createWorkspace();
      const ready = await untilWorkspace(
        workspace,
        (now) => conditionOf(now, 'Ready') === 'True Valid' && now.status?.temporal !== undefined,
      );
      expect(ready?.status?.temporal).toMatchObject({ epoch: 1 });
      const name = await createRun(workspace);
      const pending = await untilRun(name, ({ status }) => status?.phase === 'apply_pending');
      expect(pending?.status).toMatchObject({ changesAdd: 1, changesChange: 0, changesDestroy: 0 });
      expect(conditionOf(pending, 'Approved')).toBe('False ApprovalPending');
      await untilWorkspace(workspace, ({ status }) => status?.lock?.kind === 'run');
      const approve = (text: string) =>
        iac.annotate('TerraformRun', name, { 'iac.drover.dev/approve': text });
      expect(await getRejectionMessage(approve('0123456789ab'))).toMatch(
        /digest \S+ does not match the pending plan/,
      );
      const digest = pending?.status?.planDigest?.slice(0, 12) ?? '';
      await approve(`${digest} looks right`);
      const applied = await ended(name);
      expect(applied?.status).toMatchObject({
        phase: 'applied',
        answers: [{ answer: 'approve', comment: 'looks right' }],
      });
      expect(conditionOf(applied, 'Succeeded')).toMatch(/^True/);
      expect(conditionOf(applied, 'StateSaved')).toBe('True Saved');
      const after = await untilWorkspace(
        workspace,
        ({ status }) => status?.lock === undefined && status?.stateVersion?.resourceCount === 1,
      );
      expect(after?.status?.stateVersion?.serial).toBeGreaterThan(0);
      expect(await getRejectionMessage(approve(`${digest} late`))).toMatch(
        /the run is applied and no longer accepts requests/,
      );

      expect(await getRejectionMessage(iac.delete('Workspace', workspace))).toMatch(
        /its state has 1 resources; destroy them/,
      );
      const destroy = await createRun(workspace, { isDestroy: true });
      const waiting = await untilRun(destroy, ({ status }) => status?.phase === 'apply_pending');
      const destroying = waiting?.status?.planDigest?.slice(0, 12) ?? '';
      await iac.annotate('TerraformRun', destroy, { 'iac.drover.dev/approve': destroying });
      expect((await ended(destroy))?.status?.phase).toBe('applied');
      await untilWorkspace(workspace, ({ status }) => status?.stateVersion?.resourceCount === 0);
      await iac.delete('Workspace', workspace);
      await poll(
        () => iac.get('Workspace', workspace),
        (now) => now === undefined,
        TIMEOUT_MS,
      );
    },
  );

  it(
    'cannot be approved by its requester if the workspace forbids it, and ends when rejected [T6.4] [T6.5]',
    { timeout: 200_000 },
    async () => {
      const workspace = await createWorkspace({ approval: { excludeRequester: true } });
      const name = await createRun(workspace);
      const pending = await untilRun(name, ({ status }) => status?.phase === 'apply_pending');
      const digest = pending?.status?.planDigest?.slice(0, 12) ?? '';
      const approving = iac.annotate('TerraformRun', name, { 'iac.drover.dev/approve': digest });
      expect(await getRejectionMessage(approving)).toMatch(
        /does not allow requesters to approve their own runs/,
      );
      await iac.annotate('TerraformRun', name, { 'iac.drover.dev/reject': `${digest} not now` });
      const rejected = await ended(name);
      expect(rejected?.status).toMatchObject({ phase: 'cancelled', reason: 'Rejected' });
      expect(conditionOf(rejected, 'Approved')).toBe('False Rejected');
    },
  );

  it(
    "needs no approval with autoApply, and starts a run in a trigger's target workspace [T1.1] [T6.6] [T12.1] [T12.4]",
    { timeout: 300_000 },
    async () => {
      const [source, target] = [
        await createWorkspace({ autoApply: true }),
        await createWorkspace({ autoApply: true }),
      ];
      const trigger = unique('t');
      await iac.create('RunTrigger', trigger, { source: { name: source }, target: { name: target } });
      await poll(
        () => iac.get<RunTrigger>('RunTrigger', trigger),
        (now) => conditionOf(now, 'Ready') === 'True Valid',
        TIMEOUT_MS,
      );
      const broken = unique('t');
      await iac.create('RunTrigger', broken, { source: { name: 'gone' }, target: { name: target } });
      const name = await createRun(source);
      const applied = await ended(name);
      expect(applied?.status).toMatchObject({
        phase: 'applied',
        triggers: [{ name: trigger, status: 'triggered' }],
      });
      const followed = applied?.status?.triggers?.[0]?.targetRun ?? '';
      expect((await ended(followed))?.status).toMatchObject({ phase: 'applied' });
      await poll(
        () => iac.get<RunTrigger>('RunTrigger', broken),
        (now) => conditionOf(now, 'Ready') === 'False WorkspaceNotFound',
        TIMEOUT_MS,
      );
    },
  );

  it(
    'requires an acknowledgment if the workspace changed after the plan [T6.5]',
    { timeout: 200_000 },
    async () => {
      const workspace = await createWorkspace();
      const name = await createRun(workspace);
      const pending = await untilRun(name, ({ status }) => status?.phase === 'apply_pending');
      await iac.change('Workspace', workspace, { variables: [{ key: 'size', value: '2' }] });
      const digest = pending?.status?.planDigest?.slice(0, 12) ?? '';
      const approve = (text: string) =>
        iac.annotate('TerraformRun', name, { 'iac.drover.dev/approve': text });
      const shown = await untilRun(name, ({ status }) => status?.acknowledge !== undefined);
      expect(shown?.status?.acknowledge).toMatchObject([
        {
          word: 'WorkspaceChanged',
          why: expect.stringContaining('variables changed after the plan') as string,
        },
      ]);
      const { out } = await drover('tf', 'describe', name, '-n', stack.namespace);
      expect(out).toContain(`tf approve ${name} --digest ${digest} --ack WorkspaceChanged`);
      await approve(digest);
      await poll(
        () =>
          stack.kube.list<{ reason?: string; regarding?: { name?: string } }>(
            { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
            { namespace: stack.namespace },
          ),
        ({ items }) =>
          items.some(({ reason, regarding }) => reason === 'Acknowledge' && regarding?.name === name),
        TIMEOUT_MS,
      );
      await approve(`${digest} ack=WorkspaceChanged seen`);
      expect((await ended(name))?.status?.phase).toBe('applied');
    },
  );

  it(
    'can be cancelled by annotation, and is removed when deleted [T15.4]',
    { timeout: 200_000 },
    async () => {
      const workspace = await createWorkspace();
      const first = await createRun(workspace);
      await untilRun(first, ({ status }) => status?.phase === 'apply_pending');
      const second = await createRun(workspace);
      await untilRun(second, ({ status }) => status?.temporal !== undefined);
      await iac.annotate('TerraformRun', second, { 'iac.drover.dev/cancel': 'true' });
      expect((await ended(second))?.status?.phase).toBe('cancelled');
      await iac.delete('TerraformRun', first);
      await poll(
        () => iac.get('TerraformRun', first),
        (now) => now === undefined,
        TIMEOUT_MS,
      );
      await untilWorkspace(workspace, ({ status }) => status?.lock === undefined);
    },
  );

  it(
    'with the longest names has workflow IDs that PostgreSQL can store, and is settled [T1.3] [T16.3]',
    { timeout: 200_000 },
    async () => {
      const workspace = unique('w').padEnd(253, 'w');
      await iac.create('Workspace', workspace, {
        configuration: CONFIGURATION,
        serviceAccountName: 'infra',
        driftCheckEnabled: false,
      });
      // The ID of the first run fits exactly, but those of its children do not.
      const room = 255 - `tfr/01234567/${stack.namespace}//01234567`.length;
      const [fitting, longest] = [unique('r').padEnd(room, 'r'), unique('r').padEnd(253, 'r')];
      for (const name of [fitting, longest]) {
        await iac.create('TerraformRun', name, { workspaceRef: { name: workspace } });
        const pending = await untilRun(name, ({ status }) => status?.phase === 'apply_pending');
        const workflowId = pending?.status?.temporal?.workflowId ?? '';
        expect(workflowId).toHaveLength(name === fitting ? 255 : 208);
        const handle = stack.temporal.workflow.getHandle(workflowId);
        const children = ((await handle.fetchHistory()).events ?? []).flatMap(
          (event) => event.startChildWorkflowExecutionInitiatedEventAttributes?.workflowId ?? [],
        );
        expect(children.map((id) => id.length)).toEqual([name === fitting ? 208 : 215]);
        await handle.terminate('by a test');
        expect((await ended(name))?.status).toMatchObject({ phase: 'failed', reason: 'RunTerminated' });
      }
    },
  );

  it('does not start if it is a restored copy [T1.3]', { timeout: 100_000 }, async () => {
    const workspace = await createWorkspace();
    const name = unique('r');
    const labels = { 'velero.io/restore-name': 'x' };
    await iac.create('TerraformRun', name, { workspaceRef: { name: workspace } }, { labels });
    expect((await ended(name))?.status).toMatchObject({ phase: 'failed', reason: 'RestoredCopy' });
  });

  it(
    'is settled by its workspace when its workflow is terminated, and frees the slot [T16.3]',
    { timeout: 200_000 },
    async () => {
      const workspace = await createWorkspace();
      const name = await createRun(workspace);
      const pending = await untilRun(name, ({ status }) => status?.phase === 'apply_pending');
      await stack.temporal.workflow
        .getHandle(pending?.status?.temporal?.workflowId ?? '')
        .terminate('by a test');
      expect((await ended(name))?.status).toMatchObject({ phase: 'failed', reason: 'RunTerminated' });
      await untilWorkspace(workspace, ({ status }) => status?.lock === undefined);
    },
  );

  it(
    'releases its slot and server data after its object is force-deleted and its workflow is terminated [T3.4] [T5.1] [T16.3]',
    { timeout: 200_000 },
    async () => {
      const workspace = await createWorkspace();
      const name = await createRun(workspace);
      const pending = await untilRun(name, ({ status }) => status?.phase === 'apply_pending');
      const held = await untilWorkspace(workspace, ({ status }) => status?.lock?.kind === 'run');
      await iac.annotate('TerraformRun', name, { [IAC_ANNOTATIONS.forceDelete]: 'true' });
      await iac.delete('TerraformRun', name);
      await poll(
        () => iac.get('TerraformRun', name),
        (now) => now === undefined,
        TIMEOUT_MS,
      );
      const { workflow } = stack.temporal;
      await workflow.getHandle(pending?.status?.temporal?.workflowId ?? '').terminate('by a test');
      // The workspace reconciles every ten minutes, and whenever any sender signals that a run has released the slot.
      const { workflowId = '' } = held?.status?.temporal ?? {};
      await workflow.getHandle(workflowId).signal('released', { run: pending?.metadata.uid });
      const next = await createRun(workspace);
      expect((await untilRun(next, ({ status }) => status?.phase === 'apply_pending'))?.status).toMatchObject(
        { changesAdd: 1 },
      );
    },
  );

  it(
    "gains nothing from a forged grant while the store's state is older than the last observed state [T9.5] [SEC15]",
    { timeout: 200_000 },
    async () => {
      const workspace = await createWorkspace();
      await untilWorkspace(workspace, (now) => conditionOf(now, 'Ready') === 'True Valid');
      const key = {
        apiVersion: TERRAFORM_API,
        kind: 'Workspace',
        namespace: stack.namespace,
        name: workspace,
      };
      const stateVersion = { serial: 7, lineage: 'l', turn: 3, resourceCount: 1 };
      await stack.kube.patch(key, { status: { stateVersion } }, { kind: 'merge', subresource: 'status' });
      await untilWorkspace(workspace, (now) => conditionOf(now, 'Ready') === 'False StateWentBack');
      const name = await createRun(workspace);
      const waiting = await untilRun(name, ({ status }) => status?.temporal !== undefined);
      const handle = stack.temporal.workflow.getHandle(waiting?.status?.temporal?.workflowId ?? '');
      await handle.signal('granted', { run: waiting?.metadata.uid });
      expect((await ended(name))?.status).toMatchObject({ phase: 'failed', reason: 'StateWentBack' });
    },
  );
});
