/** DR plans with Terraform actions, and the resources that their workspaces really have. */
import { expect } from 'vitest';
import type { Action, DRPlanExecution } from '../../../api/plan/types.js';
import { drover } from '../../support/drover.js';
import { unique, type Stack } from '../../support/stack.js';

export const STANDBY = `
variable "active" { default = false }
resource "terraform_data" "net" {}
resource "terraform_data" "db" { count = var.active ? 1 : 0 }
`;
export const active = (value: boolean) => [{ key: 'active', value: String(value) }];

/** @param more further fields of the action */
export const terraform = (workspace: string, block: object = {}, more: object = {}) =>
  ({
    name: unique('tf'),
    type: 'Terraform',
    terraform: { workspaceRef: { name: workspace }, ...block },
    ...more,
  }) as Action;

/** Switches the standby on. Its rollback runs the workspace without the variable. */
export const failover = (workspace: string) =>
  terraform(workspace, { variables: active(true) }, { rollback: terraform(workspace) });

interface State {
  resources?: { name: string; instances: { attributes: { id: string } }[] }[];
}

export function createRecoveryHelpers(stack: Stack) {
  const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
  const start = async (actions: Action[], spec: object = {}, planSpec: object = {}) => {
    const name = unique('plan');
    await stack.simplePlan(name, actions, planSpec);
    return stack.execute(name, spec);
  };
  const succeeded = async (execution: DRPlanExecution) => {
    const ended = await stack.ended(execution);
    expect(ended.status?.phase, ended.status?.message).toBe('Succeeded');
    return ended;
  };
  /** The IDs in the stored state, by resource name. */
  const readIds = async (workspace: string) => {
    const { out } = await cli('tf', 'state', 'pull', workspace);
    const { resources = [] } = JSON.parse(out || '{}') as State;
    return Object.fromEntries(
      resources.flatMap(({ name, instances }) => instances.map(({ attributes }) => [name, attributes.id])),
    );
  };
  return {
    cli,
    start,
    succeeded,
    readIds,
    run: async (actions: Action[], spec: object = {}, planSpec: object = {}) =>
      succeeded(await start(actions, spec, planSpec)),
    revert: async ({ spec, metadata }: DRPlanExecution, more: object = {}) =>
      succeeded(
        await stack.execute(spec.planRef, {
          operationType: 'Revert',
          revertExecutionRef: metadata.name,
          ...more,
        }),
      ),
    listResources: async (workspace: string) => Object.keys(await readIds(workspace)).sort(),
  };
}
