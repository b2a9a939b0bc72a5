import { expect } from 'vitest';
import type { Cli } from './cli.js';
import type { SystemScenario } from './system.js';

const apiVersion = 'dr.bkbcs.tencent.com/v1alpha1';
const configMap = (name: string, site: string): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { site },
});
const moveToWest = (name: string): object => ({
  name,
  type: 'KubernetesResource',
  resource: { operation: 'Apply', manifest: JSON.stringify(configMap(name, 'west')) },
});
export const readSites = (cli: Cli): Promise<string> =>
  cli.read('.items[*].data.site', 'configmap', 'database', 'traffic');

/** A DR plan that waits for an approval between two changes, and is reverted after it has finished. */
export const plan: SystemScenario = {
  name: 'DR plan',
  upFlags: [],
  waitingWorkflows: ['drPlanExecution', 'drStage'],

  async start(cli) {
    const approval = {
      message: 'Move the traffic?',
      approvers: { groups: ['system:masters'] },
      timeout: '1h',
      excludeRequester: false,
    };
    const actions = [
      moveToWest('database'),
      { name: 'confirm', type: 'Approval', approval },
      moveToWest('traffic'),
    ];
    const stages = [{ name: 'move', workflows: [{ workflowRef: { name: 'move' } }] }];
    await cli.apply(
      configMap('database', 'east'),
      configMap('traffic', 'east'),
      { apiVersion, kind: 'DRWorkflow', metadata: { name: 'move' }, spec: { actions } },
      { apiVersion, kind: 'DRPlan', metadata: { name: 'move' }, spec: { stages } },
    );
    await cli.waitFor('.status.phase', 'Ready', 'drplan/move');
    await cli.run('run', 'move', '--name', 'westward', '--yes');
    const second = '.status.stageStatuses[0].workflowExecutions[0].actionStatuses[1]';
    await cli.waitFor(`${second}.outputs.approval.quorum`, '1', 'drplanexecution/westward');
    expect(await readSites(cli)).toBe('west east');
  },

  async finish(cli) {
    await cli.run('approve', 'westward', '--yes');
    await cli.run('watch', 'westward');
    expect(await readSites(cli)).toBe('west west');
    await cli.run('revert', 'westward', '--watch', '--yes');
    expect(await readSites(cli)).toBe('east east');
  },
};
