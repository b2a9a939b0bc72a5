/** Makes a further plan beside the operation's own, with other variables or targets (T14.10). */
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import type { PlannedChanges } from '../../../api/terraform/plans/destroy-guard.js';
import { createInterruption } from '../../../shared/terraform/operation/interruption.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { runEngine } from './engine-process.js';
import { parallelismArguments } from './engine-setup.js';
import { buildEngineEnvironment } from './environment.js';
import { throwIfInterrupted } from './fence.js';
import { readPlannedChanges } from './planned-changes.js';
import { prepareVariableArguments } from './variable-arguments.js';

export interface TrialPlan {
  changes: PlannedChanges;
  exitCode: number;
  /** Makes it the operation's plan. Only valid until the next trial. */
  adopt(): Promise<void>;
}

interface Trial {
  variables: readonly Variable[];
  /** The arguments for the mode and the targets. */
  args: readonly string[];
  timeoutMs: number;
}

const pathsOf = ({ paths }: OperationContext): Record<'plan' | 'json' | 'out', string> => ({
  plan: join(paths.root, 'trial.tfplan'),
  json: join(paths.root, 'trial.json'),
  out: join(paths.root, 'trial.out'),
});

export async function removeTrialPlan(context: OperationContext): Promise<void> {
  await Promise.all(Object.values(pathsOf(context)).map((file) => rm(file, { force: true })));
}

/**
 * Its output stays out of the run's log, where it would be taken for the plan that is applied.
 *
 * @returns undefined if the engine fails or runs out of time, which does not end the operation
 * @throws OperationRefused if the operation is interrupted
 */
export async function runTrialPlan(
  context: OperationContext,
  engine: ReadyEngine,
  { variables, args, timeoutMs }: Trial,
): Promise<TrialPlan | undefined> {
  const { order, paths, secrets, times } = context;
  const files = pathsOf(context);
  await removeTrialPlan(context);
  const env = buildEngineEnvironment({
    paths: { ...paths, temp: engine.env.TMPDIR ?? paths.temp },
    passed: order.passEnvironment,
    variables,
    own: context.env,
    engineOptions: order.operation.options,
  });
  const varArgs = await prepareVariableArguments(context, engine.folder, variables, 'trial');
  const interruption = createInterruption();
  const unwatch = context.interruption.watch(() => interruption.interrupt({ by: 'request' }));
  const run = async (command: readonly string[], out: string): Promise<number | undefined> => {
    const end = await runEngine({
      program: engine.program,
      args: command,
      folder: engine.folder,
      env,
      out,
      err: files.out,
      interruption,
      timeoutMs,
      killAfterMs: times.kill,
      isKilledBySelf: true,
    });
    throwIfInterrupted(context);
    return end.kind === 'exited' && interruption.cause() === undefined ? end.code : undefined;
  };
  try {
    const plan = ['plan', '-json', '-input=false', '-detailed-exitcode', `-out=${files.plan}`];
    const exitCode = await run(
      [...plan, ...args, ...parallelismArguments(order.operation), ...varArgs],
      files.out,
    );
    if (exitCode !== 0 && exitCode !== 2) return undefined;
    if ((await run(['show', '-json', files.plan], files.json)) !== 0) return undefined;
    return {
      changes: await readPlannedChanges(files.json, secrets.redact),
      exitCode,
      async adopt() {
        await rename(files.plan, paths.plan);
        await rename(files.json, paths.planJson);
      },
    };
  } finally {
    unwatch();
  }
}
