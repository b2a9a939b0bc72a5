/** Runs both engines through the whole stack with a real provider. */
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { ENGINE_NAMES } from '../../../api/terraform/engine/engine.js';
import { startCounter, thing, type Counter } from '../../iac/counter.js';
import { prepareEngines } from '../../iac/prepare.js';
import { drover } from '../../support/drover.js';
import { createAccount } from '../../support/accounts.js';
import { historyTexts } from '../../support/histories.js';
import { restartDeadComponents, stop } from '../../support/stack-processes.js';
import { servers } from '../../support/servers.js';
import { openStack, poll, condition, unique, type Stack } from '../../support/stack.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from '../../terraform/support/workspaces.js';

const KILL_AFTER_MS = 1000;

let stack: Stack;
let iac: WorkspaceHelpers;
let cloud: Counter;
beforeAll(async () => {
  await prepareEngines();
  stack = await openStack('tf-engines');
  iac = createWorkspaceHelpers(stack);
});
beforeEach(async () => {
  cloud = await startCounter();
});
afterEach(() => cloud.close());
afterAll(() => stack.close());

const tf = async (...args: string[]): Promise<string> =>
  (await drover('tf', ...args, '-n', stack.namespace)).out;

describe.each(ENGINE_NAMES)('%s', (engine) => {
  it('applies an approved plan, detects real drift, repairs it, and destroys [T2.4] [T13.3] [T18.1]', async () => {
    const name = await iac.workspace(cloud.header + thing('a') + thing('b', { after: 'a' }), { engine });
    const run = await iac.start(name, { autoApply: false });
    const { planDigest = '' } = await iac.until(run, ({ phase }) => phase === 'apply_pending');
    expect(cloud.created).toEqual([]);
    await iac.annotate('TerraformRun', run, { 'iac.drover.dev/approve': planDigest });
    expect(await iac.ended(run)).toMatchObject({ phase: 'applied', changesAdd: 2 });
    expect((await tf('logs', run)).toLowerCase()).toContain(`${engine} has been successfully initialized`);

    cloud.things.get('thing-1')!.value = 'changed by hand';
    cloud.things.delete('thing-2');
    await iac.ended(await iac.start(name, { type: 'drift_check' }));
    const { status } = await iac.untilWorkspace(name, (now) => now.status?.drift !== undefined);
    expect(status?.drift).toMatchObject({
      hasDrift: true,
      resources: ['counter_thing.a', 'counter_thing.b'],
    });

    expect(await iac.ended(await iac.start(name))).toMatchObject({
      phase: 'applied',
      changesAdd: 1,
      changesChange: 1,
    });
    expect([...cloud.things.values()].map(({ value }) => value)).toEqual(['one', 'one']);
    await iac.untilWorkspace(name, (now) => now.status?.drift?.hasDrift === false);
    expect(await iac.ended(await iac.start(name, { isDestroy: true }))).toMatchObject({ phase: 'applied' });
    expect(cloud.things.size).toBe(0);
  });

  it('keeps the provider version of the last apply until the configuration requires another [T5.1]', async () => {
    const configRequiring = (version: string): string =>
      cloud.header.replace('source =', `version = "${version}", source =`) + thing('a');
    const name = await iac.workspace(configRequiring('1.0.0'), { engine });
    expect(await iac.ended(await iac.start(name))).toMatchObject({ phase: 'applied' });
    const plan = async (version: string) => {
      const run = await iac.start(name, {
        type: 'plan_only',
        configuration: { files: { 'main.tf': configRequiring(version) } },
      });
      const { phase, message } = await iac.ended(run);
      return { phase, message, installed: /Installed.* v([\d.]+)/.exec(await tf('logs', run))?.[1] };
    };
    expect(await plan('>= 1.0.0')).toMatchObject({ phase: 'success', installed: '1.0.0' });
    expect(await plan('2.0.0')).toMatchObject({ phase: 'success', installed: '2.0.0' });
    expect((await plan('3.0.0')).message).toMatch(/counter: no available releases/);
  });

  it('saves a huge resource when the next one fails, and redacts the secret in the error [T8.7] [T5.5]', async () => {
    const { kube, namespace } = stack;
    const canary = unique('canary');
    await stack.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace, name: engine },
      stringData: { canary },
    });
    await createAccount(kube, { namespace, name: engine }, [
      { apiGroups: [''], resources: ['secrets'], verbs: ['get'] },
    ]);
    const text = `variable "secret" {}\noutput "secret" { value = var.secret }\n${thing('huge')}${thing('bad', { after: 'huge', value: 'var.secret' })}`;
    const name = await iac.workspace(cloud.header + text, {
      engine,
      serviceAccountName: engine,
      variables: [{ key: 'secret', valueFrom: { secretKeyRef: { name: engine, key: 'canary' } } }],
    });
    const run = await iac.start(name);
    const failed = await iac.ended(run);
    expect(failed).toMatchObject({ reason: 'ApplyFailed', partial: true });
    expect(failed.message).toContain('is not allowed');
    expect((await tf('state', 'pull', name)).length).toBeGreaterThan(8 * 1024 ** 2);

    const shown = {
      status: failed,
      events: await kube.list({ apiVersion: 'v1', kind: 'Event' }, { namespace }),
      history: await historyTexts(stack.temporal, failed.temporal?.workflowId ?? ''),
      output: await tf('logs', run),
      // Searches the logs, the store and Temporal's database. Skips the operation directories, and etcd, which holds
      // the Secret.
      files: spawnSync('grep', [
        '-raoF',
        '--exclude-dir=ops',
        '--exclude-dir=etcd*',
        canary,
        servers.dataDir,
      ]).stdout.toString(),
    };
    const leaks = Object.entries(shown).filter(([, value]) => JSON.stringify(value).includes(canary));
    expect(leaks.map(([place]) => place)).toEqual([]);
  });
});

describe('a runner that stops sending heartbeats', () => {
  beforeAll(async () => {
    await stop('bridge');
    await restartDeadComponents({
      DROVER_IAC_HOST_SILENCE: '10s',
      DROVER_IAC_KILL_AFTER: `${KILL_AFTER_MS}ms`,
      DROVER_SILENCE: '3s',
    });
  });

  async function startAndFreeze(file: 'runner.lock' | 'engine.json' = 'runner.lock') {
    const name = await iac.workspace(cloud.header + thing('slow') + thing('last', { after: 'slow' }));
    const run = await iac.start(name);
    await iac.until(run, ({ resources = [] }) =>
      resources.some(({ applyStatus }) => applyStatus === 'applying'),
    );
    const runner = await iac.pidOf(run, file);
    process.kill(runner, 'SIGSTOP');
    return { name, run, comeBack: () => process.kill(runner, 'SIGCONT') };
  }

  it('keeps its phase and slot, and finishes the apply when it returns [T7.5]', async () => {
    const { name, run, comeBack } = await startAndFreeze();
    const status = await iac.waitForProgressReason(run, 'HostSilent');
    expect(status.phase).toBe('running');
    expect(condition({ status }, 'Progressing')?.message).toMatch(/since .*release/);
    await iac.untilWorkspace(name, (now) => now.status?.lock?.kind === 'run');
    cloud.release();
    comeBack();
    expect(await iac.ended(run)).toMatchObject({ phase: 'applied' });
    expect(cloud.created).toEqual(['slow', 'last']);
  });

  it('interrupts its engine if it returns after a release, and its late state is kept [T7.5]', async () => {
    const { name, run, comeBack } = await startAndFreeze();
    await tf('release', run, '--reason', 'the host is gone', '--yes');
    expect(await iac.ended(run)).toMatchObject({ phase: 'apply_unknown' });
    comeBack();
    await iac.interrupted(run);
    cloud.release();
    await poll(
      () => tf('state', 'versions', name),
      (table) => /late +\d+ +1 /.test(table),
    );
    expect(cloud.created).toEqual(['slow']);
    expect(await iac.event(name, 'LateState')).toContain(`state pull ${name} --at`);
  });

  it('has its frozen engine killed only after an interrupt [T15.3]', async () => {
    const { run } = await startAndFreeze('engine.json');
    const early = await drover('tf', 'kill', run, '--reason', 'soon', '--yes', '-n', stack.namespace);
    expect(early).toMatchObject({ code: 3, err: expect.stringContaining('InterruptFirst') });
    await tf('cancel', run, '--interrupt', '--yes');
    await iac.event(run, 'RequestDone');
    await sleep(KILL_AFTER_MS);
    await tf('kill', run, '--reason', 'it hangs', '--yes');
    expect(await iac.ended(run)).toMatchObject({ phase: 'apply_unknown', reason: 'EngineKilled' });
  });
});
