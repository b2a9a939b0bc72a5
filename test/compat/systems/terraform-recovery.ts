import { expect } from 'vitest';
import type { SystemScenario } from './system.js';

const MAIN_TF =
  'variable "active" { default = false }\nresource "terraform_data" "db" { count = var.active ? 1 : 0 }\n';
const NAMESPACE = ['-n', 'iac'];
const DR_API = 'dr.bkbcs.tencent.com/v1alpha1';
/** In the second workspace, a later apply has replaced the recovery's value. */
const WORKSPACES = ['in-effect', 'replaced'];

/** A failover that a release has applied, whose variable this build must keep. */
export const terraformRecovery: SystemScenario = {
  name: 'Terraform recovery',
  since: '0.3.0',
  upFlags: [],
  waitingWorkflows: [],

  async start(cli, version) {
    await cli.applyExample('terraform/00-setup.yaml');
    const apply = (apiVersion: string, kind: string, name: string, spec: object) =>
      cli.apply({ apiVersion, kind, metadata: { name, namespace: 'iac' }, spec });
    const configuration = { files: { 'main.tf': MAIN_TF } };
    for (const name of WORKSPACES)
      await apply('iac.drover.dev/v1alpha1', 'Workspace', name, {
        serviceAccountName: 'infra',
        autoApply: true,
        configuration,
      });
    const actions = WORKSPACES.map((name) => ({
      name,
      type: 'Terraform',
      terraform: { workspaceRef: { name }, variables: [{ key: 'active', value: 'true' }] },
    }));
    await apply(DR_API, 'DRWorkflow', 'standby', { actions });
    await apply(DR_API, 'DRPlan', 'standby', {
      stages: [{ name: 'standby', workflows: [{ workflowRef: { name: 'standby' } }] }],
    });
    await cli.waitFor('.status.phase', 'Ready', 'drplan/standby', ...NAMESPACE);
    await cli.run('run', 'standby', '--name', 'failover', '--watch', '--yes', ...NAMESPACE);
    // Later releases keep the value themselves, until it is released.
    if (version !== '0.3.0') {
      for (const name of WORKSPACES)
        await cli.waitFor(
          '.status.keptVariables[0].execution',
          'failover',
          `workspace/${name}`,
          ...NAMESPACE,
        );
      const release = ['--variable', 'active', '--reason', 'replaced', '--yes'];
      await cli.run('tf', 'release-variables', 'replaced', ...release, ...NAMESPACE);
    }
    await cli.run('tf', 'run', 'replaced', '--yes', ...NAMESPACE);
  },

  async finish(cli) {
    const readAfterRun = async (name: string) => {
      await cli.run('tf', 'run', name, '--name', `${name}-later`, '--yes', ...NAMESPACE);
      const read = (path: string) => cli.read(path, `terraformrun/${name}-later`, ...NAMESPACE);
      return [await read('.status.phase'), await read('.status.keptVariables[0].execution')];
    };
    expect(await readAfterRun('in-effect')).toEqual(['planned_and_finished', 'failover']);
    expect(await readAfterRun('replaced')).toEqual(['planned_and_finished', '']);
    await cli.waitFor('.status.stateVersion.resourceCount', '1', 'workspace/in-effect', ...NAMESPACE);
  },
};
