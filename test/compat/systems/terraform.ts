import { expect } from 'vitest';
import type { SystemScenario } from './system.js';

const WAITS_FOR_USER = 5;
const MAIN_TF = 'resource "terraform_data" "network" {\n  input = "10.0.0.0/16"\n}\n';

/** A Terraform run whose saved plan waits for an approval. */
export const terraform: SystemScenario = {
  name: 'Terraform run',
  upFlags: [],
  waitingWorkflows: ['tfWorkspace', 'tfRun'],

  async start(cli) {
    await cli.applyExample('terraform/00-setup.yaml');
    await cli.apply({
      apiVersion: 'iac.drover.dev/v1alpha1',
      kind: 'Workspace',
      metadata: { name: 'network', namespace: 'iac' },
      spec: { serviceAccountName: 'infra', configuration: { files: { 'main.tf': MAIN_TF } } },
    });
    await cli.waitFor(
      '.status.conditions[?(@.type=="Ready")].status',
      'True',
      'workspace/network',
      '-n',
      'iac',
    );
    await cli.runExpecting(WAITS_FOR_USER, 'tf', 'run', 'network', '--name', 'first', '-n', 'iac', '--yes');
  },

  async finish(cli) {
    await cli.run('tf', 'approve', 'first', '-n', 'iac', '--yes');
    await cli.run('tf', 'watch', 'first', '-n', 'iac', '--until-end');
    expect(await cli.read('.status.phase', 'terraformrun/first', '-n', 'iac')).toBe('applied');
    await cli.waitFor('.status.stateVersion.resourceCount', '1', 'workspace/network', '-n', 'iac');
  },
};
