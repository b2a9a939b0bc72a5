/** What a notification target receives when a real engine fails. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { openStack, type Stack } from '../support/stack.js';
import { iacObjects } from './support/iac-objects.js';
import { pollFor } from '../support/poll.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('failure-notice'), startRecorder()]);
});
afterAll(() => Promise.all([stack.close(), recorder.close()]));

it("task_failed has the run's reason, the engine's error and the engine's version [T11.1]", async () => {
  const iac = iacObjects(stack.kube, stack.namespace);
  await iac.create('NotificationTarget', 'hook', {
    notificationType: 'webhook',
    endpointUrl: `${recorder.url}/hook`,
  });
  await iac.create('Workspace', 'broken', {
    serviceAccountName: 'default',
    driftCheckEnabled: false,
    notifications: [{ name: 'hook', events: ['task_failed'] }],
    configuration: { files: { 'main.tf': 'output "o" { value = var.undeclared }' } },
  });
  await iac.create('TerraformRun', 'first', { workspaceRef: { name: 'broken' } });
  const { body } = await pollFor('the notification', () => recorder.of('/hook')[0]);
  expect(JSON.parse(body)).toMatchObject({
    task: {
      reason: 'PlanFailed',
      error_message: expect.stringContaining('main.tf:1: Reference to undeclared input variable'),
    },
    workspace: { terraform_version: expect.stringMatching(/^1\.\d+\.\d+$/) },
  });
});
