import { readdir, readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { z } from 'zod';
import { compileRun } from '../api/plan/snapshot/compile.js';
import { executionSpecSchema } from '../api/plan/schema/execution.js';
import { planSpecSchema } from '../api/plan/schema/plan.js';
import { workflowSpecSchema } from '../api/plan/schema/workflow.js';
import { takeSnapshot } from '../api/plan/snapshot/snapshot.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../api/plan/types.js';
import { listRevertStoppers } from '../api/plan/undo/refused-revert.js';
import { notificationTargetSpecSchema } from '../api/terraform/schema/notification-target.js';
import { runTaskSpecSchema } from '../api/terraform/schema/run-task.js';
import { runTriggerSpecSchema, type RunTriggerSpec } from '../api/terraform/schema/run-trigger.js';
import { runSpecSchema, type TerraformRunSpec } from '../api/terraform/schema/run.js';
import { workspaceSpecSchema, type WorkspaceSpec } from '../api/terraform/schema/workspace.js';
import { validateExecutionSpec, validatePlan, validateWorkflow } from '../api/plan/validate/index.js';

interface Loaded {
  kind: string;
  metadata: { name: string; namespace?: string };
  spec?: unknown;
}

const folder = fileURLToPath(new URL('.', import.meta.url));
const entries = await readdir(folder, { withFileTypes: true, recursive: true });
const files = entries.filter((entry) => entry.name.endsWith('.yaml'));
const objects: Loaded[] = [];
for (const file of files) {
  for (const document of parseAllDocuments(await readFile(`${file.parentPath}/${file.name}`, 'utf8'))) {
    expect(document.errors).toEqual([]);
    objects.push(document.toJS() as Loaded);
  }
}
const all = <T>(kind: string): T[] => objects.filter((object) => object.kind === kind) as T[];
const workflows = all<DRWorkflow>('DRWorkflow');
const plans = all<DRPlan>('DRPlan');
const executions = all<DRPlanExecution>('DRPlanExecution');

const lookup = (namespace: string, name: string): DRWorkflow | undefined =>
  workflows.find(({ metadata }) => metadata.name === name && (metadata.namespace ?? 'default') === namespace);

/** The schemas are strict, so that a misspelled field in an example fails the test. */
const SCHEMAS: Record<string, z.ZodObject> = {
  DRWorkflow: workflowSpecSchema.strict(),
  DRPlan: planSpecSchema.strict(),
  DRPlanExecution: executionSpecSchema.strict(),
  Workspace: workspaceSpecSchema.strict(),
  TerraformRun: runSpecSchema.strict(),
  RunTask: runTaskSpecSchema.strict(),
  RunTrigger: runTriggerSpecSchema.strict(),
  NotificationTarget: notificationTargetSpecSchema.strict(),
};

test.each(objects.filter(({ kind }) => kind in SCHEMAS))(
  '$kind $metadata.name matches its schema',
  (object) => {
    expect(SCHEMAS[object.kind]?.safeParse(object.spec).error).toBeUndefined();
  },
);

test.each(workflows)('workflow $metadata.name is Ready without a warning', (workflow) => {
  // Nothing undoes a restore, and its user should know that.
  const expected = workflow.metadata.name === 'velero-restore' ? ['NoRollback', 'NoRollback'] : [];
  expect(validateWorkflow(workflow).map(({ reason }) => reason)).toEqual(expected);
});

test.each(executions)('execution $metadata.name is valid', (execution) => {
  expect(validateExecutionSpec(execution)).toEqual([]);
});

test.each(plans)('plan $metadata.name can be executed, and reverted without consent', (plan) => {
  const namespace = plan.metadata.namespace;
  const { snapshot, missing } = takeSnapshot({
    plan,
    execution: executions.find((execution) => execution.spec.planRef === plan.metadata.name) ?? {
      metadata: { name: 'some', ...(namespace !== undefined && { namespace }) },
      spec: { planRef: plan.metadata.name, operationType: 'Execute' },
    },
    lookup,
  });
  expect(missing).toEqual([]);
  expect(validatePlan(plan, lookup)).toEqual([]);
  const compiled = compileRun({ snapshot });
  expect(compiled).toMatchObject({ ok: true, warnings: [] });
  expect(listRevertStoppers(plan, { plans, workflows })).toEqual([]);
});

test('every example execution and revert refers to existing objects', () => {
  for (const { metadata, spec } of executions) {
    const plan = plans.find(({ metadata: { name } }) => name === spec.planRef);
    expect(plan?.metadata.namespace).toBe(metadata.namespace);
    if (spec.operationType === 'Execute') continue;
    expect(executions.map((execution) => execution.metadata.name)).toContain(spec.revertExecutionRef);
  }
});

test('the README includes the minimal plan verbatim', async () => {
  const readme = await readFile(`${folder}../README.md`, 'utf8');
  const plan = await readFile(`${folder}minimal/plan.yaml`, 'utf8');
  expect(readme).toContain(plan);
  expect(plan.trim().split('\n')).toHaveLength(15);
});

test('every example workspace, run and trigger refers to existing objects', () => {
  const named = (kind: string): Set<string> =>
    new Set(all<Loaded>(kind).map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  const expectExists = (kind: string, namespace: string | undefined, name: string): void => {
    expect(named(kind), `${kind} ${name}`).toContain(`${namespace}/${name}`);
  };
  const workspaces = all<Loaded & { spec: WorkspaceSpec }>('Workspace');
  expect(workspaces.length).toBeGreaterThan(1);
  for (const { metadata, spec } of workspaces) {
    for (const { name } of spec.runTasks ?? []) expectExists('RunTask', metadata.namespace, name);
    for (const { name } of spec.notifications ?? [])
      expectExists('NotificationTarget', metadata.namespace, name);
    for (const { sourceWorkspace } of spec.remoteData ?? [])
      expectExists('Workspace', metadata.namespace, sourceWorkspace);
    if (spec.serviceAccountName !== undefined)
      expectExists('ServiceAccount', metadata.namespace, spec.serviceAccountName);
  }
  for (const { metadata, spec } of all<Loaded & { spec: TerraformRunSpec }>('TerraformRun'))
    expectExists('Workspace', metadata.namespace, spec.workspaceRef.name);
  for (const { metadata, spec } of all<Loaded & { spec: RunTriggerSpec }>('RunTrigger')) {
    expectExists('Workspace', metadata.namespace, spec.source.name);
    expectExists('Workspace', metadata.namespace, spec.target.name);
  }
});
