import { describe, expect, it } from 'vitest';
import type { PinnedRunTask, RunPin } from '../../api/terraform/run-pin.js';
import type { TaskCall, TaskRequestFacts } from '../../api/terraform/run-task.js';
import { buildServiceRequest } from '../core/messaging/requests.js';
import { buildEventFacts, buildWebhookBody } from './notify/event-facts.js';
import { buildLarkBody } from './notify/lark-card.js';
import { buildServiceMessage } from './notify/service-message.js';
import { readRunFacts } from './run-facts.js';
import { buildTaskRequestBody } from './tasks/request-body.js';
import type { TaskServer } from './tasks/task-server.js';

const CONSOLE = 'https://dr.example.com';
const RUN_PAGE = `${CONSOLE}/objects/iac.drover.dev/terraformruns/iac/network-x7k2p`;
const WORKSPACE_PAGE = `${CONSOLE}/objects/iac.drover.dev/workspaces/iac/network`;
const NOW = new Date(0);
const PIN = {
  run: 'run-uid',
  workspace: 'workspace-uid',
  namespace: 'iac',
  runName: 'network-x7k2p',
  workspaceName: 'network',
  type: 'plan_and_apply',
  engine: { name: 'terraform', version: 'latest' },
} as RunPin;
const nothing = () => Promise.resolve(undefined);
const server = { plan: nothing, lastPlan: nothing, snapshot: nothing } as unknown as TaskServer;

async function buildTaskRequest(consoleUrl: string | undefined): Promise<unknown> {
  const call = { result: {} as TaskCall['result'], request: {} as TaskRequestFacts };
  const facts = await readRunFacts(server, PIN, consoleUrl);
  return JSON.parse(buildTaskRequestBody({ task: {} as PinnedRunTask, stage: 'pre_plan' }, call, facts));
}

const buildEvent = async (consoleUrl: string | undefined, about?: string) =>
  buildEventFacts(
    { event: 'attention_required', about },
    await readRunFacts(server, PIN, consoleUrl),
    undefined,
  );

describe('with a console', () => {
  it('a run task request links to the run and its workspace [T10.2]', async () => {
    expect(await buildTaskRequest(CONSOLE)).toMatchObject({
      run_app_url: RUN_PAGE,
      task_app_url: RUN_PAGE,
      workspace_app_url: WORKSPACE_PAGE,
    });
  });

  it('a webhook receives both links, and a Lark card has a button [T11.1]', async () => {
    const facts = await buildEvent(CONSOLE);
    expect(JSON.parse(buildWebhookBody(facts, NOW))).toMatchObject({
      task: { app_url: RUN_PAGE },
      workspace: { app_url: WORKSPACE_PAGE },
    });
    const { card } = JSON.parse(buildLarkBody(facts, undefined, NOW)) as { card: { elements: object[] } };
    expect(card.elements.at(-1)).toMatchObject({
      tag: 'action',
      actions: [{ tag: 'button', url: RUN_PAGE }],
    });
  });

  it.each(['WeCom', 'DingTalk', 'Teams', 'PagerDuty'] as const)(
    'a message to %s keeps the link when its text is shortened [T11.1]',
    async (service) => {
      const message = buildServiceMessage(service, await buildEvent(CONSOLE, 'x'.repeat(30_000)), NOW);
      const { body } = buildServiceRequest(service, new URL('http://127.0.0.1/'), message, undefined);
      expect(body).toContain('…');
      expect(body).toContain(`${RUN_PAGE}\\n`);
    },
  );
});

it('without a console, the link fields are empty', async () => {
  expect(await buildTaskRequest(undefined)).toMatchObject({
    run_app_url: '',
    task_app_url: null,
    workspace_app_url: '',
  });
  const facts = await buildEvent(undefined);
  expect(JSON.parse(buildWebhookBody(facts, NOW))).toMatchObject({
    task: { app_url: null },
    workspace: { app_url: null },
  });
  expect(buildLarkBody(facts, undefined, NOW)).not.toContain('button');
});
