/** A plan's notifications, sent by real workers to a recorder. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { PlanNotification } from '../../api/plan/schema/notifications.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { crashBridgeAt } from '../faults/bridge-crash.js';
import { createAccount } from '../support/accounts.js';
import { historyTexts } from '../support/histories.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { repairStack, restartDeadComponents } from '../support/stack-processes.js';
import { http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { eventMessages, steer, untilWaiting } from '../support/steering.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('notifications'), startRecorder()]);
});
afterAll(() => Promise.all([stack.close(), recorder.close()]));

const webhook = (name: string, events: PlanNotification['events'], query = ''): PlanNotification => ({
  name,
  events,
  notify: { type: 'Webhook', url: `${recorder.url}/${name}?${query}` },
});

/** Waits for this many messages on a path. */
const received = (name: string, count: number) =>
  poll(
    () =>
      Promise.resolve(recorder.of(`/${name}`).map(({ body }) => JSON.parse(body) as Record<string, string>)),
    (bodies) => bodies.length >= count,
  );

describe('notifications [O8.6]', () => {
  it('follow a run through a failure and a request, and contain no secret', async () => {
    const { namespace } = stack;
    const stringData = { url: `${recorder.url}/chat?key=canary-url`, token: 'canary-secret' };
    await stack.create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace, name: 'chat' },
      stringData,
    });
    const headersFrom = [{ name: 'Authorization', secretKeyRef: { name: 'chat', key: 'token' } }];
    const url = `${recorder.url}/promote?status=400&body=$(params.apiToken)`;
    const chat = {
      type: 'Slack',
      urlFrom: { secretKeyRef: { name: 'chat', key: 'url' } },
      template: '<!here> $(planName)',
    } as const;
    await stack.simplePlan(
      'shop',
      [http('promote', url, { http: { url, method: 'POST', headersFrom }, retryPolicy: { limit: 0 } })],
      {
        workflow: { parameters: [{ name: 'apiToken' }] },
        plan: {
          onFailure: 'Pause',
          globalParams: [{ name: 'apiToken', value: 'canary-param' }],
          notifications: [
            webhook('all', ['RunStarted', 'RunWaiting', 'Intervention', 'RunFailed', 'RunSucceeded']),
            { name: 'chat', events: ['Intervention'], notify: chat },
          ],
        },
      },
    );
    await stack.ended(await stack.execute('shop', { runMode: 'Preview' }));
    const run = await untilWaiting(stack, await stack.execute('shop'), 'Failure');
    await steer(stack, run, 'abort', { at: '0/0', reason: '<!channel> {{ .params.apiToken }}' });
    await stack.ended(run);
    const bodies = await received('all', 4);
    expect(bodies.map(({ event }) => event).sort()).toEqual([
      'Intervention',
      'RunFailed',
      'RunStarted',
      'RunWaiting',
    ]);
    expect(new Set(bodies.map(({ execution }) => execution))).toEqual(new Set([run.metadata.name]));
    const [message] = await received('chat', 1);
    expect(message?.text).toMatch(
      /^<!here> shop\n.* was applied: &lt;!channel&gt; \{\{ \.params\.apiToken \}\}$/,
    );
    const ids = [...recorder.of('/all'), ...recorder.of('/chat')].map(({ key = '' }) => key);
    const histories = await Promise.all(ids.map((id) => historyTexts(stack.temporal, id)));
    expect(JSON.stringify([bodies, message, histories])).not.toContain('canary');
  });

  it('are retried with the same key, and a failure leaves the run alone', async () => {
    await createAccount(stack.kube, { namespace: stack.namespace, name: 'weak' }, []);
    const denied = { type: 'Slack', urlFrom: { secretKeyRef: { name: 'chat', key: 'url' } } } as const;
    const notifications: PlanNotification[] = [
      webhook('flaky', ['RunSucceeded'], 'fail=1'),
      webhook('refused', ['RunSucceeded'], 'status=400'),
      { name: 'denied', events: ['RunSucceeded'], notify: denied },
    ];
    await stack.simplePlan('weak', [http('a', `${recorder.url}/a`)], {
      plan: { serviceAccountName: 'weak', notifications },
    });
    const run = await stack.ended(await stack.execute('weak'));
    await received('flaky', 2);
    expect([run.status?.phase, recorder.effects('/flaky')]).toEqual(['Succeeded', 1]);
    const notes = await poll(
      () => eventMessages(stack, run.metadata.name, 'NotDelivered'),
      (found) => found.length === 2,
    );
    expect(notes.sort()).toEqual([
      expect.stringMatching(/^notification "denied" of RunSucceeded was not delivered: Forbidden/),
      expect.stringMatching(/^notification "refused" .*400/),
    ]);
  });

  it("report readiness, and a drill's events from outside its fence", async () => {
    const headersFrom = [{ name: 'Authorization', secretKeyRef: { name: 'missing', key: 'token' } }];
    const action = http('a', '', { http: { url: `${recorder.url}/never`, headersFrom }, drill: 'Skip' });
    const notifications = [webhook('drill', ['ReadinessRegressed', 'RunSucceeded'])];
    await stack.simplePlan('drilled', [action], {
      plan: { readiness: {}, drill: { fence: {} }, notifications },
    });
    await received('drill', 1);
    await stack.ended(await stack.execute('drilled', { runMode: 'Drill' }));
    expect(await received('drill', 2)).toMatchObject([
      {
        event: 'ReadinessRegressed',
        text: expect.stringContaining('would fail with SecretNotFound') as string,
      },
      { event: 'RunSucceeded', text: expect.stringMatching(/^\[DRILL\] Drill run/) as string },
    ]);
  });

  it('send nothing for a workflow that the bridge did not start [O11.6]', async () => {
    const cluster = recorder.of('/all')[0]?.key?.split('/')[1] ?? '';
    const { namespace } = stack;
    const workflowId = unique('unsealed');
    const run = { cluster, namespace, name: 'e', uid: 'u', plan: { name: 'shop', namespace, uid: 'u' } };
    const input = { workflowId, run, entry: 'x', summary: 'x', notify: webhook('unsealed', []).notify };
    const started = stack.temporal.workflow.execute('drNotification', {
      workflowId,
      taskQueue: taskQueues(cluster).worker,
      args: [input],
    });
    await expect(started).rejects.toMatchObject({ cause: { cause: { type: 'NotSealed' } } });
    expect(recorder.of('/unsealed')).toEqual([]);
  });

  it('are sent once if the bridge crashes between their start and the status write [O11.3]', async () => {
    onTestFinished(repairStack);
    const crashed = await crashBridgeAt(stack.kube, {
      resource: 'drplanexecutions/status',
      matches: async ({ object }) => object.status?.phase === 'Succeeded' && !!(await received('once', 1)),
      write: 'lost',
    });
    const notifications = [webhook('once', ['RunSucceeded']), webhook('later', ['RunStarted'])];
    await stack.simplePlan('crash', [http('a', `${recorder.url}/crash`)], { plan: { notifications } });
    const run = await stack.execute('crash');
    await crashed();
    expect((await stack.get(run)).status?.phase).toBe('Running');
    await restartDeadComponents();
    expect((await stack.ended(run)).status?.phase).toBe('Succeeded');
    await stack.execute('crash', { rerun: 'Allowed' }, 'second');
    await received('later', 2);
    expect(
      (await received('once', 1)).filter(({ execution }) => execution === run.metadata.name),
    ).toHaveLength(1);
  });
});
