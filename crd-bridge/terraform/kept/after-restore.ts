/** A restored store has the kept variables of its backup, and the next push would apply those (T9.5). Status is newer. */
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { formatVariableNames } from '../../../api/terraform/kept-variable-texts.js';
import {
  compareWithShown,
  keepAfterRun,
  keptEntryIdOf,
  variableIdOf,
  type KeptVariable,
} from '../../../api/terraform/kept-variables.js';
import { MAX_KEPT_VARIABLES } from '../../../api/terraform/schema/kept-variables.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import type { IacServer } from '../server.js';
import type { IacDeps } from '../types.js';
import { warningEvent } from '../../../api/core/warning.js';

type Shown = NonNullable<WorkspaceStatus['keptVariables']>[number];

export async function repairKeptVariables(
  deps: IacDeps,
  server: IacServer,
  workspace: Workspace,
  stored: KeptVariable[],
): Promise<KeptVariable[]> {
  const shown = workspace.status?.keptVariables ?? [];
  const { obsolete, lost } = compareWithShown(stored, shown);
  const rebuilt = (await Promise.all(lost.map((one) => rebuildEntry(deps, workspace, one)))).flat();
  // Status may not list them all.
  const ended = shown.length < MAX_KEPT_VARIABLES ? obsolete : [];
  if (ended.length + rebuilt.length === 0) return stored;
  const ids = [...ended, ...rebuilt].map(keptEntryIdOf);
  return (await server.endKeptVariables(workspace.metadata.uid ?? '', ids, rebuilt)).variables;
}

/** Status has no values, so they come from the run that has applied them. */
async function rebuildEntry(
  { kube, events }: IacDeps,
  workspace: Workspace,
  shown: Shown,
): Promise<KeptVariable[]> {
  const { namespace } = workspace.metadata;
  const run = await kube.get<TerraformRun>({
    apiVersion: TERRAFORM_API,
    kind: 'TerraformRun',
    namespace,
    name: shown.run,
  });
  const variables = (run?.spec.variables ?? []).filter((one) => variableIdOf(one) === variableIdOf(shown));
  if (variables.length === 0) {
    const message = `the restored store lacks ${formatVariableNames([shown])} of execution "${shown.execution}", and run "${shown.run}", which had its value, is gone; set it in spec.variables before you resolve the workspace`;
    events.record(workspace, {
      type: warningEvent('VariableLost'),
      reason: 'VariableLost',
      action: 'Look',
      key: message,
      message,
    });
  }
  const uid = run?.metadata.ownerReferences?.find(({ name }) => name === shown.execution)?.uid ?? '';
  return keepAfterRun([], {
    name: shown.run,
    at: shown.since ?? '',
    outcome: 'applied',
    isDestroy: false,
    hasTargets: false,
    variables,
    workspaceVariables: workspace.spec.variables ?? [],
    recovery: {
      plan: shown.plan,
      execution: { name: shown.execution, uid },
      role: 'apply',
      keepsVariables: true,
    },
  }).map((entry) => ({ ...entry, disputedBy: shown.disputedBy }));
}
