/**
 * Upgrades the worker while runs are in progress. A change to workflow code that is guarded by `patched` does not
 * affect them. An unguarded change is detected and reported, and the run can be terminated.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { startReplica } from '../bridge/replica.js';
import type { Replica } from '../bridge/replica.js';
import { drover } from '../support/drover.js';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { actionAt, condition, http, openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
let replica: Replica;
let folder: string;
beforeAll(async () => {
  [stack, recorder, replica, folder] = await Promise.all([
    openStack('upgrade'),
    startRecorder(),
    // This bridge replica checks runs every second.
    startReplica(),
    mkdtemp(join(tmpdir(), 'drover-upgrade-')),
  ]);
});
afterEach(repairStack);
afterAll(async () => {
  await recorder.close();
  await replica.stop();
  await stack.close();
  await rm(folder, { recursive: true, force: true });
});

/** Replaces one match in `text`, and fails if there is none. */
function replaceOnce(text: string, from: RegExp, to: string): string {
  const changed = text.replace(from, to);
  expect(changed).not.toBe(text);
  return changed;
}

/** Upgrades the worker to another build of the workflow code. */
async function upgrade(buildId: string, edit: (code: string) => string): Promise<void> {
  const path = join(folder, `${buildId}.js`);
  await writeFile(path, edit(await readFile('dist/workflow-bundle.js', 'utf8')));
  await kill('worker');
  await restartDeadComponents({}, { DROVER_WORKFLOW_BUNDLE: path, DROVER_BUILD_ID: buildId });
}

/** Adds a step at the start of each stage, guarded so that stages in progress skip it. */
const guarded = (code: string): string =>
  replaceOnce(
    code,
    /async function drStage\(input\) \{/,
    "$& const sdk = __webpack_require__('./node_modules/@temporalio/workflow/lib/index.js'); if (sdk.patched('upgraded')) await sdk.sleep(20);",
  );

/** Changes the activity for HTTP actions without a guard, so histories that started one no longer replay. */
const unguarded = (code: string): string =>
  replaceOnce(code, /isAcronym \? type\.toLowerCase\(\)/, "isAcronym ? 'notify'");

const wait: Action = { name: 'wait', type: 'Wait', wait: { duration: '5s' } };
const progressing = (execution: DRPlanExecution) => condition(execution, 'Progressing');
const workflowIdOf = (execution: DRPlanExecution): string => execution.status?.temporal?.workflowId ?? '';
const stateOf = async (workflowId: string): Promise<string> =>
  (await stack.temporal.workflow.getHandle(workflowId).describe()).status.name;

describe('a worker upgrade during runs', () => {
  it('does not affect a run if the change is guarded, and otherwise requires --terminate [S5.51] [S5.59] [S6.21]', async () => {
    const [brokenPlan, intactPlan] = [unique('torn'), unique('whole')];
    await stack.workflow(`${brokenPlan}-call`, {
      actions: [
        http('done', `${recorder.url}/${brokenPlan}/done`),
        http('hang', `${recorder.url}/${brokenPlan}/hang?delay=900000`, { timeout: '20m' }),
      ],
    });
    await stack.workflow(`${brokenPlan}-wait`, {
      actions: [wait, http('late', `${recorder.url}/${brokenPlan}/late`)],
    });
    await stack.plan(brokenPlan, {
      stages: [
        {
          name: 'only',
          parallel: true,
          workflows: [
            { workflowRef: { name: `${brokenPlan}-call` } },
            { workflowRef: { name: `${brokenPlan}-wait` } },
          ],
        },
      ],
    });
    await stack.simplePlan(intactPlan, [wait, http('after', `${recorder.url}/${intactPlan}/after`)]);
    const [incompatible, patched] = await Promise.all([stack.execute(brokenPlan), stack.execute(intactPlan)]);
    await Promise.all([
      stack.until(incompatible, (now) => actionAt(now, 0, 0, 1)?.phase === 'Running'),
      stack.until(patched, (now) => actionAt(now, 0, 0, 0)?.phase === 'Running'),
    ]);
    await upgrade('two', (code) => unguarded(guarded(code)));

    expect((await stack.ended(patched)).status).toMatchObject({ phase: 'Succeeded' });
    const failing = await stack.until(
      incompatible,
      (now) => progressing(now)?.reason === 'WorkflowTaskFailing',
    );
    expect(progressing(failing)?.message).toMatch(
      new RegExp(
        `/s0".*no effect.*build that started the run, ".*drover cancel ${failing.metadata.name} .*--terminate`,
      ),
    );
    const { code, out, err } = await drover(
      'cancel',
      failing.metadata.name,
      '--terminate',
      '--yes',
      '-n',
      stack.namespace,
      '-o',
      'json',
    );
    expect(code, err).toBe(0);
    expect(err).toMatch(/settles .*Interrupted/);

    const ended = JSON.parse(out) as DRPlanExecution;
    expect(ended.status).toMatchObject({
      phase: 'Failed',
      reason: 'RunTerminated',
      message: expect.stringMatching(/was terminated at the request of .+;/) as string,
      cancelRequest: { via: 'Annotation' },
      summary: { failedStages: 1, runningStages: 0 },
    });
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ phase: 'Succeeded' });
    expect(actionAt(ended, 0, 0, 1)).toMatchObject({
      phase: 'Failed',
      reason: 'Interrupted',
      effect: 'Unknown',
    });
    expect(recorder.of(`/${brokenPlan}/hang`).every(({ aborted }) => aborted)).toBe(true);
    expect(recorder.of(`/${brokenPlan}/late`)).toEqual([]);
    const runId = workflowIdOf(ended);
    expect(await Promise.all([runId, `${runId}/s0`, `${runId}/s0/settle`].map(stateOf))).toEqual([
      'TERMINATED',
      'TERMINATED',
      'COMPLETED',
    ]);
    expect((await stack.getPlan(brokenPlan)).status?.currentExecution).toBeUndefined();
    // The plan runs again, on the new code.
    expect((await stack.ended(await stack.execute(intactPlan, { rerun: 'Allowed' }))).status?.phase).toBe(
      'Succeeded',
    );
  });
});
