import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { policyFor } from '../../../api/plan/policy.js';
import type { DRPolicySpec } from '../../../api/plan/schema/policy.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Action, NotifyAction } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { createEgressPolicy } from '../../core/egress.js';
import type { Attempt } from '../attempt/handler.js';
import { createHttpHandler } from '../actions/http/http.js';
import { createNotifyHandler } from '../actions/notify/notify.js';
import { listOwnEndpoints } from '../../core/own-endpoints.js';
import { preflight } from './preflight.js';
import { NO_PRIOR_STORE } from '../objects/prior-store.js';

const NAMESPACE = 'shop';
/** These tests make no Kubernetes API calls. */
const kube = {} as KubeClient;
const policy = createEgressPolicy({
  never: listOwnEndpoints({ temporal: 'temporal.example:7233', workerPorts: [8081], never: [] }),
  apiServers: ['https://10.0.0.1:6443'],
  deny: ['denied.example'],
});
const forbidConnection = () => {
  throw new Error('the egress rules let a blocked request through');
};
/** Applies the real rules, but cannot open a connection, even if a rule fails. */
const egress = { ...policy, connector: () => forbidConnection, connect: forbidConnection };

const http = (url: string): Action => ({ name: 'a', type: 'HTTP', http: { url } });
const notify = (block: Partial<NotifyAction>): Action => ({
  name: 'a',
  type: 'Notify',
  notify: { type: 'Webhook', template: 'x', ...block },
});
const mail = (host: string, port?: number): Action =>
  notify({
    type: 'Email',
    subject: 'x',
    email: { host, from: 'a@x.example', to: ['b@x.example'], ...(port !== undefined && { port }) },
  });

async function runPreflight(
  action: Action,
  options: { policies?: DRPolicySpec[]; listsUnknown?: boolean; mode?: 'Upgrade' | 'Delete' } = {},
): Promise<string> {
  const { policies = [], listsUnknown = false } = options;
  const { snapshot } = takeSnapshot({
    plan: {
      metadata: { name: 'p', namespace: NAMESPACE },
      spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] },
    },
    execution: {
      metadata: { name: 'e', namespace: NAMESPACE },
      spec: { planRef: 'p', operationType: 'Execute', mode: options.mode },
    },
    lookup: (namespace, name) => ({ metadata: { name, namespace }, spec: { actions: [action] } }),
  });
  const [result] = await preflight({
    snapshot,
    namespace: NAMESPACE,
    kube,
    identity: 'the test',
    policy: policyFor(NAMESPACE, policies),
    egress,
    listsUnknown,
    signal: new AbortController().signal,
  });
  return (result?.findings ?? [])
    .map(({ level, reason, message }) => `${level} ${reason}: ${message}`)
    .join('\n');
}

/** Runs the action and returns the result that a real run would report. */
async function run(action: Action, policies: DRPolicySpec[]): Promise<string> {
  const attempt = {
    action,
    task: {
      name: 'a',
      type: action.type,
      run: { namespace: NAMESPACE, name: 'e', uid: 'u', plan: { name: 'p', namespace: NAMESPACE } },
    },
    scope: { params: {}, planName: 'p', executionName: 'e', operation: 'Execute', outputs: {} },
    key: 'k',
    signal: AbortSignal.timeout(10_000),
    kube,
    policy: policyFor(NAMESPACE, policies),
    priors: NO_PRIOR_STORE,
    log: pino({ level: 'silent' }),
    beforeEffect: () => undefined,
  } as unknown as Attempt;
  const handler = action.type === 'HTTP' ? createHttpHandler(egress) : createNotifyHandler(egress);
  const result = await handler.run(attempt);
  return result.kind === 'failed' ? `${result.reason}: ${result.message}` : result.kind;
}

const HOSTS: DRPolicySpec[] = [{ hosts: ['gslb.example'] }];

describe('an action whose destination the run would reject', () => {
  it.each<[string, Action, DRPolicySpec[]]>([
    ['loopback', http('http://127.0.0.1:9000/switch'), []],
    ['loopback in another notation', http('http://0x7f.1/switch'), []],
    ['the cloud metadata service', http('http://169.254.169.254/latest'), []],
    ["the cluster's own API", http('https://10.0.0.1:6443/api'), []],
    ["Drover's own endpoint", http('http://temporal.example:7233/'), []],
    ['a host on the deny list', http('https://denied.example/'), []],
    ['a host that no policy allows', http('https://other.example/'), HOSTS],
    ['loopback, in a notification', notify({ url: 'http://[::1]:9000/hook' }), []],
    ['a host that no policy allows, in a notification', notify({ url: 'https://other.example/hook' }), HOSTS],
    ['loopback, in an email', mail('127.0.0.1', 25), []],
    ['a host that no policy allows, in an email', mail('mail.example'), HOSTS],
  ])('is reported as a problem, with the same message as in the run: %s', async (_, action, policies) => {
    const found = await runPreflight(action, { policies });
    expect(found).toMatch(/^problem (Egress|Policy)Refused: .* is not allowed: /);
    expect(found).toBe(`problem ${await run(action, policies)}`);
  });

  it("is only a warning if the workers' egress lists are unknown and might allow it", async () => {
    const of = async (action: Action, policies: DRPolicySpec[] = []): Promise<string | undefined> =>
      (await runPreflight(action, { policies, listsUnknown: true })).split(':', 1)[0];
    expect(await of(http('http://127.0.0.1:9000/'))).toBe('warning EgressRefused');
    expect(await of(mail('127.0.0.1', 25))).toBe('warning EgressRefused');
    expect(await of(http('http://temporal.example:7233/'))).toBe('problem EgressRefused');
    expect(await of(http('https://other.example/'), HOSTS)).toBe('problem PolicyRefused');
  });

  it('is not reported if the destination is allowed', async () => {
    for (const action of [
      http('https://gslb.example/switch'),
      notify({ url: 'https://gslb.example/hook' }),
      mail('gslb.example'),
    ]) {
      expect(await runPreflight(action, { policies: HOSTS })).toMatch(/^untried /);
    }
  });
});

it('does not try an action that the mode skips [S3.59]', async () => {
  const denied = http('https://denied.example');
  const hook: Action = { ...denied, hookType: 'pre-delete' };
  expect(await runPreflight(denied, { mode: 'Delete' })).toMatch(/^untried .*cannot derive a deletion/);
  expect(await runPreflight(hook, { mode: 'Upgrade' })).toMatch(/^untried .*the mode is Upgrade/);
  expect(await runPreflight(hook, { mode: 'Delete' })).toMatch(/^problem /);
});
