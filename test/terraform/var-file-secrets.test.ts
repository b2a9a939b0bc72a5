/** A sensitive variable stays secret if a var-file supplies it, on the full stack. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { drover } from '../support/drover.js';
import { openStack, type Stack } from '../support/stack.js';
import { createWorkspaceHelpers } from './support/workspaces.js';

const MAIN = `
variable "password" { sensitive = true }
variable "region" {}
resource "terraform_data" "thing" { input = "\${nonsensitive(var.password)} in \${var.region}" }
output "login" { value = terraform_data.thing.output }
output "region" { value = var.region }
`;

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('tf-var-files');
});
afterAll(() => stack.close());

it('masks it in the plan, the log, the outputs and status, and shows other values [T5.5]', async () => {
  const iac = createWorkspaceHelpers(stack);
  const files = { 'main.tf': MAIN, 'prod.tfvars': 'password = "canary-pass"\nregion = "europe-west"' };
  const name = await iac.workspace(MAIN, { configuration: { files }, varFiles: ['prod.tfvars'] });
  const run = await iac.start(name);
  const status = await iac.ended(run);
  expect(status.phase).toBe('applied');
  const tf = async (...args: string[]) => (await drover('tf', ...args, '-n', stack.namespace)).out;
  const [plan, log, outputs] = [await tf('show', run), await tf('logs', run), await tf('output', name)];
  expect(plan).toContain('[redacted] in europe-west');
  expect(outputs).toContain('europe-west');
  expect([plan, log, outputs, JSON.stringify(status)].join()).not.toContain('canary');
});
