/** The automatic catch-up, with Drover on the new site and a second cluster as the old one. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import type { DRPlan, DRPlanExecution, DRPlanSpec } from '../../api/plan/types.js';
import { EXECUTION_TYPE } from '../../client/shared/executions.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay } from '../../local/network/relay.js';
import { drover } from '../support/drover.js';
import { startSecondCluster, type SecondCluster } from '../support/second-cluster.js';
import { actionAt, condition, openStack, poll } from '../support/stack.js';
import { readState, scale, workload } from './support.js';

let second: SecondCluster;
beforeAll(async () => {
  second = await startSecondCluster();
});
afterAll(() => second.close());

const target = { kubeconfigSecretRef: { name: 'primary' } };
const emergency = { timeout: '5s', retryLimit: 0, tolerateFailure: true };
const WEB = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
const STOP = scale('web', 0, { target, emergency });
const START = [scale('web', 2), { name: 'up', type: 'Wait', timeout: '2m', wait: { for: WEB, ready: true } }];
const stage = (name: string, more = {}) => ({ name, workflows: [{ workflowRef: { name } }], ...more });
const setMap = (name: string, site: string, more = {}) => ({
  name,
  type: 'KubernetesResource',
  resource: {
    operation: 'Apply',
    manifest: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { site } }),
  },
  ...more,
});
const [BOTH, NEW_ONLY] = [
  [{ web: 2 }, { web: 2 }],
  [{ web: 0 }, { web: 2 }],
];

/** The arguments of the last `drover continue` in a message, and the choices that it offers. */
function readCommand(message: string): { args: string[]; repeats: string[]; skips: string[] } {
  const [, command = '', repeats = '', skips = ''] =
    /.*"drover (continue [^"]+)"(?: with ((?:--repeat \S+ )+)or((?: --skip [\d/]+)+))?/s.exec(message) ?? [];
  const split = (text: string): string[] => text.split(' ').filter(Boolean);
  return { args: [...split(command), '--yes', '--watch'], repeats: split(repeats), skips: split(skips) };
}
const OWED = ['continue', 'failover', '--owed', '--reason', 'back', '--yes', '--watch'];

async function serve(
  { onTestFinished }: Pick<TestContext, 'onTestFinished'>,
  answer: (request: IncomingMessage) => string | undefined,
): Promise<string> {
  const server = createServer((request, response) => {
    const body = answer(request);
    if (body === undefined) request.socket.destroy();
    else response.end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

async function deploy({ onTestFinished }: Pick<TestContext, 'onTestFinished'>) {
  const stack = await openStack('catch-up');
  const { namespace } = stack;
  const relay = await startRelay(parseKubeconfig(second.kubeconfig));
  onTestFinished(() => (relay.close(), stack.close()));
  await second.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await second.kube.create(workload('Deployment', namespace, 'web', 2));
  await stack.create(workload('Deployment', namespace, 'web', 0));
  const store = (name: string, kubeconfig: string) =>
    stack.apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData: { kubeconfig } }),
    );
  await store('primary', relay.kubeconfig);
  const readStates = () => Promise.all([second.kube, stack.kube].map((kube) => readState(kube, namespace)));
  const untilPlan = (holds: (plan: DRPlan) => boolean) => poll(() => stack.getPlan('move'), holds);
  const untilState = async (reason: string) =>
    condition(await untilPlan((plan) => condition(plan, 'CaughtUp')?.reason === reason), 'CaughtUp');
  const failOver = async () => {
    relay.fail('refused');
    return stack.ended(await stack.execute('move', { runMode: 'Emergency' }, 'failover'));
  };
  return {
    stack,
    relay,
    store,
    readStates,
    untilPlan,
    untilState,
    failOver,
    cli: (...args: string[]) => drover(...args, '-n', namespace),
    move: async (actions: object[], plan: Partial<DRPlanSpec> = {}) => {
      await stack.simplePlan('move', actions, { plan });
      await failOver();
      await untilState('TargetSilent');
    },
    listCatchUps: async () =>
      (await stack.kube.list<DRPlanExecution>(EXECUTION_TYPE, { namespace })).items.filter(
        ({ spec }) => spec.continueExecutionRef !== undefined,
      ),
    untilCaughtUp: () =>
      untilPlan(
        (plan) =>
          condition(plan, 'CaughtUp') === undefined && condition(plan, 'EffectsHold')?.reason !== 'StepsOwed',
      ),
  };
}

describe.concurrent('a site that returns', () => {
  it('is stopped without a command, and the name of the run stays usable [S9.20] [S9.22] [S9.25]', async (test) => {
    const { expect } = test;
    const { stack, relay, cli, failOver, untilState, untilCaughtUp, readStates, listCatchUps } =
      await deploy(test);
    await stack.workflow('move', { actions: [STOP, ...START] });
    await stack.workflow('close', { actions: [setMap('window', 'closed')] });
    await stack.plan('move', { stages: [stage('move'), stage('close', { finally: true })] });
    await failOver();
    await untilState('TargetSilent');
    await stack.kube.patch(
      { ...WEB, namespace: stack.namespace },
      { spec: { replicas: 1 } },
      { kind: 'merge' },
    );
    await relay.restore();
    await untilCaughtUp();
    expect(await readStates()).toEqual([{ web: 0 }, { web: 1 }]);
    await stack.kube.patch(
      { ...WEB, namespace: stack.namespace },
      { spec: { replicas: 2 } },
      { kind: 'merge' },
    );

    const owed = await cli(
      'continue',
      'failover',
      '--owed',
      '--reason',
      'back',
      '--name',
      'fence',
      '--yes',
      '--watch',
    );
    expect([owed.code, owed.err]).toEqual([0, expect.stringContaining('owes no more steps')]);
    const [catchUp, ...others] = await listCatchUps();
    expect([catchUp.status.phase, others]).toEqual(['Succeeded', []]);
    expect(catchUp.status.interventions).toMatchObject([
      { verb: 'continue', user: 'system:drover:catch-up' },
    ]);
    expect(actionAt(catchUp, 1, 0, 0).carriedOver).toBe('failover');
    for (const command of ['watch', 'describe']) {
      const { code, out, err } = await cli(command, 'failover');
      expect([code, out + err]).toEqual([0, expect.stringContaining(catchUp.metadata.name)]);
    }
    const reverted = await cli('revert', 'failover', '--yes', '--watch');
    expect(reverted.code, reverted.out + reverted.err).toBe(0);
    expect(await readStates()).toEqual([{ web: 2 }, { web: 0 }]);
  });

  it('is stopped for a nested run, before a Planned failback starts [S9.20] [S9.24]', async (test) => {
    const { stack, relay, move, listCatchUps, readStates } = await deploy(test);
    await stack.simplePlan('inner', [STOP]);
    const isStopped = { for: WEB, condition: 'object.spec.replicas == 0' };
    const check = {
      name: 'stopped',
      type: 'Wait',
      target,
      timeout: '3s',
      retryPolicy: { limit: 0 },
      wait: isStopped,
    };
    await stack.simplePlan('back', [check]);
    await move([{ name: 'inner', type: 'Plan', plan: { name: 'inner' } }, ...START], {
      reversedBy: ['back'],
    });
    const failback = await stack.execute('back');
    await stack.until(failback, (now) => condition(now, 'Progressing')?.reason === 'StepsOwed');
    await relay.restore();
    const { status } = await stack.ended(failback);
    test.expect(status.phase, status.message).toBe('Succeeded');
    test.expect(await readStates()).toEqual(NEW_ONLY);
    test.expect((await listCatchUps()).map(({ spec }) => spec.planRef)).toEqual(['inner']);
  });

  it('is stopped at the next attempt after a failure, which the plan explains [S9.22] [S9.23]', async (test) => {
    const { stack, relay, move, untilState, untilCaughtUp, listCatchUps, readStates } = await deploy(test);
    await move([STOP, ...START]);
    await second.kube.delete({ ...WEB, namespace: stack.namespace });
    await relay.restore();
    test.expect((await untilState('CatchUpFailed')).message).toMatch(/stop-web: .*web.*tries again at/s);
    await second.kube.create(workload('Deployment', stack.namespace, 'web', 2));
    await untilCaughtUp();
    test.expect([await readStates(), (await listCatchUps()).length]).toEqual([NEW_ONLY, 2]);
  });

  it.for([
    ['the workload', WEB, { spec: { replicas: 0 } }],
    ['the traffic', { apiVersion: 'v1', kind: 'ConfigMap', name: 'dns' }, { data: { site: 'old' } }],
  ] as const)(
    'is left alone if the team has moved %s back, also by --owed [S9.21] [S9.23] [S9.26]',
    async ([, key, change], test) => {
      const { stack, relay, cli, move, untilState, listCatchUps, readStates } = await deploy(test);
      await stack.apply('{ apiVersion: v1, kind: ConfigMap, metadata: { name: dns }, data: { site: old } }');
      await move([STOP, ...START, setMap('dns', 'new')]);
      await stack.kube.patch({ ...key, namespace: stack.namespace }, change, { kind: 'merge' });
      await relay.restore();
      test.expect(await untilState('NewSiteNotProven')).toMatchObject({
        status: 'False',
        message: test.expect.stringContaining(`/${key.name}: `),
      });
      test.expect([(await readStates())[0], await listCatchUps()]).toEqual([{ web: 2 }, []]);
      const { code, out, err } = await cli(...OWED);
      test.expect([code, out + err]).toEqual([1, test.expect.stringContaining('the only live site')]);
      test.expect((await readStates())[0]).toEqual({ web: 2 });
      const named = await cli(...readCommand(out + err).args);
      test.expect([named.code, (await readStates())[0]], named.out + named.err).toEqual([0, { web: 0 }]);
    },
  );

  it('is left alone by --owed of a nested run if the outer run is undone [S9.26]', async (test) => {
    const { stack, relay, cli, move, readStates } = await deploy(test);
    await stack.simplePlan('inner', [STOP]);
    await move([{ name: 'inner', type: 'Plan', plan: { name: 'inner' } }, ...START]);
    await stack.kube.patch(
      { ...WEB, namespace: stack.namespace },
      { spec: { replicas: 0 } },
      { kind: 'merge' },
    );
    await relay.restore();
    const { message } = condition(await stack.getPlan('move'), 'EffectsHold') as { message: string };
    const { code, out, err } = await cli(...readCommand(message).args);
    test.expect([code, out + err]).toEqual([1, test.expect.stringContaining('the only live site')]);
    test.expect(await readStates()).toEqual([{ web: 2 }, { web: 0 }]);
  });

  it.for([{}, { catchUp: true }])(
    'is not started as a replica before a user has demoted it, with %j [S9.20] [S9.26]',
    async (mark, test) => {
      const { stack, relay, cli, move, untilPlan, readStates } = await deploy(test);
      const demote = setMap('role', 'replica', { target, emergency });
      await move(
        [STOP, ...START, demote, scale('web', 1, { target, emergency: { ...emergency, ...mark } })].map(
          (action, index) => ({ ...action, name: `step-${index}` }),
        ),
      );
      await relay.restore();
      const plan = await untilPlan((now) =>
        /to you.*failover-catch-up-1/.test(condition(now, 'CaughtUp')?.message),
      );
      const { message } = condition(plan, 'CaughtUp') as { message: string };
      test.expect(await readStates()).toEqual(NEW_ONLY);
      const { args, repeats } = readCommand(message);
      const { code, out, err } = await cli(...args, ...repeats);
      test.expect([code, (await readStates())[0]], out + err).toEqual([0, { web: 1 }]);
      const role = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'role' };
      test.expect(await second.kube.get(role)).toMatchObject({ data: { site: 'replica' } });
    },
  );

  it('is left alone if the traffic is not read back [S9.21]', async (test) => {
    const { relay, cli, move, untilState, readStates } = await deploy(test);
    const dns = setMap('dns', 'new');
    await move([STOP, ...START, { ...dns, resource: { ...dns.resource, readBack: false } }]);
    await relay.restore();
    const { message } = (await untilState('NewSiteNotProven')) as { message: string };
    test.expect([message, await readStates()]).toEqual([test.expect.stringContaining('readBack'), BOTH]);
    const { code, out, err } = await cli(...readCommand(message).args);
    test.expect([code, await readStates()], out + err).toEqual([0, NEW_ONLY]);
  });

  it("is left alone while a check before the run's last write shows the traffic elsewhere [S9.21]", async (test) => {
    let site = 'new';
    const url = await serve(test, ({ headers }) => (headers.accept === 'text/plain' ? site : ''));
    const http = { url, headers: { Accept: 'text/plain' }, until: 'response.body == "new"' };
    const { relay, move, untilState, untilCaughtUp, readStates } = await deploy(test);
    const pause = { name: 'pause', type: 'Wait', wait: { duration: '1s' } };
    const announce = { name: 'announce', type: 'HTTP', http: { url, method: 'POST' } };
    await move([STOP, ...START, { name: 'traffic', type: 'HTTP', http }, pause, announce]);
    site = 'old';
    await relay.restore();
    test.expect((await untilState('NewSiteNotProven')).message).toContain('action "traffic"');
    test.expect(await readStates()).toEqual(BOTH);
    site = 'new';
    await untilCaughtUp();
    test.expect(await readStates()).toEqual(NEW_ONLY);
  });

  it('is left alone if a check cannot be repeated [S9.21]', async (test) => {
    const { stack, relay, move, untilState, listCatchUps, readStates } = await deploy(test);
    await stack.apply(
      '{ apiVersion: v1, kind: Secret, metadata: { name: dns }, stringData: { key: abcdefgh } }',
    );
    const headersFrom = [{ name: 'X-Key', secretKeyRef: { name: 'dns', key: 'key' } }];
    const http = { url: await serve(test, () => 'new'), headersFrom };
    await move([STOP, ...START, { name: 'traffic', type: 'HTTP', http }]);
    await relay.restore();
    const { status, message } = await untilState('NewSiteNotProven');
    test.expect([status, message]).toEqual(['False', test.expect.stringMatching(/cannot repeat .*traffic/)]);
    test.expect([await readStates(), await listCatchUps()]).toEqual([BOTH, []]);
  });

  it('gets only the request that is marked as a fence, also from --owed [S9.20] [S9.26]', async (test) => {
    let isUp = false;
    const posted: unknown[] = [];
    const url = await serve(test, ({ method, url: path }) => {
      if (isUp && method === 'POST') posted.push(path);
      return isUp ? '' : undefined;
    });
    const post = (name: string, more = {}) => ({
      name,
      type: 'HTTP',
      http: { url: url + name, method: 'POST' },
      emergency: { ...emergency, ...more },
    });
    const { cli, move, untilPlan } = await deploy(test);
    await move([post('fence', { catchUp: true }), post('push'), ...START]);
    isUp = true;
    await untilPlan((plan) =>
      /push.*catchUp: true.*failover-catch-up-1/.test(condition(plan, 'CaughtUp')?.message),
    );
    const refused = await cli(...OWED);
    test.expect(refused.code).not.toBe(0);
    const { args, skips } = readCommand(refused.out + refused.err);
    const { code, out, err } = await cli(...args, ...skips);
    test.expect([code, posted], out + err).toEqual([0, ['/fence']]);
  });

  it('is stopped although the run has stopped a maintenance page that it awaited [S9.21]', async (test) => {
    const { stack, relay, move, untilCaughtUp, readStates } = await deploy(test);
    await stack.create(workload('Deployment', stack.namespace, 'page', 0));
    const shown = { name: 'shown', type: 'Wait', wait: { for: { ...WEB, name: 'page' }, ready: true } };
    await move([STOP, scale('page', 1), shown, ...START, scale('page', 0)]);
    await relay.restore();
    await untilCaughtUp();
    test.expect(await readStates()).toEqual([{ web: 0 }, { web: 2, page: 0 }]);
  });

  it('is left alone if the new site cannot be read, which does not refuse --owed [S9.21] [S9.26]', async (test) => {
    const { relay, cli, store, move, untilPlan, listCatchUps, readStates, stack } = await deploy(test);
    const standby = await startRelay(parseKubeconfig(second.kubeconfig));
    test.onTestFinished(() => standby.close());
    await store('standby', standby.kubeconfig);
    await second.kube.create(workload('Deployment', stack.namespace, 'copy', 0));
    await move([STOP, scale('copy', 2, { target: { kubeconfigSecretRef: { name: 'standby' } } })]);
    standby.fail('refused');
    await relay.restore();
    const plan = await untilPlan((now) => condition(now, 'CaughtUp')?.status === 'False');
    test.expect(condition(plan, 'CaughtUp').reason).toBe('NewSiteNotProven');
    test.expect([(await readStates())[0].web, await listCatchUps()]).toEqual([2, []]);
    const { code, out, err } = await cli(...OWED);
    test.expect([code, (await readStates())[0].web], out + err).toEqual([0, 0]);
  });

  it('is left alone if its Secret now leads to another cluster [S9.20]', async (test) => {
    const { store, move, untilState, readStates } = await deploy(test);
    await move([STOP, ...START]);
    await store('primary', second.kubeconfig);
    test.expect((await untilState('CatchUpHeld')).message).toContain('and is now');
    test.expect(await readStates()).toEqual(BOTH);
  });

  it('keeps a step that opts out for the user, who names the first run [S9.20] [S9.25]', async (test) => {
    const { stack, relay, cli, move, untilPlan, readStates } = await deploy(test);
    await move([
      STOP,
      setMap('note', 'old', { target, emergency: { ...emergency, catchUp: false } }),
      ...START,
    ]);
    await relay.restore();
    await untilPlan((plan) =>
      /catchUp: false.*failover-catch-up-1/.test(condition(plan, 'CaughtUp')?.message),
    );
    const note = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'note' };
    test.expect([await readStates(), await second.kube.get(note)]).toEqual([NEW_ONLY, undefined]);
    const { code, err } = await cli(...OWED, '--repeat', 'note');
    test.expect(code, err).toBe(0);
    test.expect(await second.kube.get(note)).toMatchObject({ data: { site: 'old' } });
  });

  it('is left alone if the run failed, although its nested run succeeded [S9.20]', async (test) => {
    const [failed, control] = await Promise.all([deploy(test), deploy(test)]);
    await failed.stack.simplePlan('inner', [STOP, ...START]);
    const fails = scale('missing', 1, { retryPolicy: { limit: 0 } });
    await failed.stack.simplePlan('move', [{ name: 'inner', type: 'Plan', plan: { name: 'inner' } }, fails]);
    test.expect((await failed.failOver()).status.phase).toBe('Failed');
    await failed.relay.restore();
    await control.move([STOP, ...START]);
    await control.relay.restore();
    await control.untilCaughtUp();
    test.expect([await failed.readStates(), await failed.listCatchUps()]).toEqual([BOTH, []]);
  });
});
