/** Scripted Terraform runs whose histories are recorded, along with their workspaces' histories. */
import { pollFor } from '../../support/poll.js';
import { applyEnd, begun, pinnedTask, planEnd } from '../../support/scripted-terraform.js';
import type {
  ScriptedTerraform,
  ScriptedTfRun,
  ScriptedWorkspace,
} from '../../support/scripted-terraform.js';

const waitForStage = (run: ScriptedTfRun, stage: string) =>
  run.until(`it is at ${stage}`, ({ progress }) => progress?.stage === stage);

/** Every scenario gets a workspace, which is retired at the end. */
interface ScenarioContext {
  scripted: ScriptedTerraform;
  workspace: ScriptedWorkspace;
}

const SCENARIOS: Record<string, (scene: ScenarioContext) => Promise<ScriptedTfRun>> = {
  /** A complete run with tasks, an approval, a trigger and a notification. */
  async terraformApplied({ scripted, workspace }) {
    const run = await scripted.run(
      {
        turn: 'workspace',
        held: ['apply'],
        pin: {
          tasks: [
            pinnedTask('scan', 'pre_plan'),
            pinnedTask('hint', 'post_apply', { enforcementLevel: 'advisory' }),
          ],
          notifications: [{ name: 'ops', events: ['approval_required', 'task_completed'] }],
          triggers: [{ name: 'next', target: 'app' }],
        },
        confirm: () => ({ kind: 'answer', answer: 'approve', user: 'bob', at: 'now', permitted: true }),
      },
      { workspaceOf: workspace },
    );
    await waitForStage(run, 'apply_pending');
    await run.request('1');
    const apply = await run.operation('apply');
    apply.report({
      ...begun(),
      step: 'applying',
      moves: [{ address: 'a.one', action: 'create', status: 'applying' }],
    });
    await waitForStage(run, 'applying');
    apply.end(applyEnd({ phase: 'applied' }));
    await run.result();
    return run;
  },
  /** Canceled during its plan, which is killed. */
  async terraformCancelled({ scripted, workspace }) {
    const run = await scripted.run({ turn: 'workspace', held: ['plan-1'] }, { workspaceOf: workspace });
    const plan = await run.operation('plan-1');
    plan.report({ ...begun(), step: 'planning' });
    await waitForStage(run, 'planning');
    await run.handle.signal('cancel', 'test');
    await run.until('a kill', () => run.recording.events.includes('kill plan-1'));
    plan.end(planEnd({ phase: 'cancelled', reason: 'Cancelled', message: 'killed' }));
    await run.result();
    return run;
  },
  /**
   * The run's workflow is terminated during an apply whose outcome turns out to be unknown. A reconcile run follows.
   */
  async terraformSettled({ scripted, workspace }) {
    const run = await scripted.run(
      { turn: 'workspace', held: ['apply'], pin: { autoApply: true } },
      { workspaceOf: workspace },
    );
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await waitForStage(run, 'applying');
    await run.handle.terminate();
    const closed = { run: run.uid, name: 'x', workflowId: run.handle.workflowId, how: 'terminated' };
    await workspace.handle().signal('runClosed', closed);
    await pollFor('it is followed', () => run.recording.events.includes('revoke apply: begun') || undefined);
    apply.end(applyEnd({ phase: 'apply_unknown', reason: 'RunnerLost', message: 'lost' }));
    await pollFor('its end', () => workspace.events.includes('end apply_unknown RunnerLost') || undefined);
    const next = await scripted.run(
      { turn: 'workspace', pin: { autoApply: true } },
      { workspaceOf: workspace, isReconcile: true },
    );
    await next.result();
    return run;
  },
};

const PARTS = ['plan-1', 'apply', 'settle', 'tasks/pre_plan', 'n/approval_required', 'n/task_completed'];

/**
 * Runs every scenario.
 * @returns the IDs of the workflows that the scenarios may have started, by history name
 */
export async function runTerraformScenarios(scripted: ScriptedTerraform): Promise<Map<string, string>> {
  const workflowIds = new Map<string, string>();
  for (const [name, scenario] of Object.entries(SCENARIOS)) {
    const workspace = scripted.workspace();
    await workspace.startEpoch(1);
    const { handle } = await scenario({ scripted, workspace });
    await workspace.retire();
    await workspace.handle().result();
    workflowIds.set(name, handle.workflowId).set(`${name}.workspace`, workspace.handle().workflowId);
    for (const part of PARTS)
      workflowIds.set(`${name}.${part.replace('/', '-')}`, `${handle.workflowId}/${part}`);
  }
  return workflowIds;
}
