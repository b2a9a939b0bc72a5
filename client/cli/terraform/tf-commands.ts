import type { Command } from 'commander';
import { addExamples, type CommandRunner } from '../core/commands/shared.js';
import { addTfAdopt } from './commands/adopt.js';
import { addTfReview } from './commands/review.js';
import { addTfTriggersAndDeliveries } from './commands/triggers.js';
import { addTfEnv } from './commands/env.js';
import { addTfImport } from './commands/import.js';
import { addTfLock } from './commands/lock.js';
import { addTfLogs } from './commands/logs.js';
import { addTfOutput } from './commands/output.js';
import { addTfOverride } from './commands/override.js';
import { addTfResources } from './commands/resources.js';
import { addTfRerun, addTfRun } from './commands/run.js';
import { addTfShow } from './commands/show.js';
import { addTfState } from './commands/state.js';
import { addTfStop } from './commands/stop.js';
import { addTfTest } from './commands/test.js';
import { addInspectCommands } from '../inspect/commands/shared.js';
import { addTfReleaseVariables } from './commands/release-variables.js';

/** `drover tf …`: all commands for Terraform runs. */
export function addTf(program: Command, perform: CommandRunner): void {
  const tf = program
    .command('tf')
    .summary('manage Terraform and OpenTofu runs: plan, approve, apply, state')
    .description(
      'Manage Terraform and OpenTofu runs in workspaces: plans, run tasks, approvals, applies and the resulting state. Names refer to objects in the current namespace.',
    );
  tf.commandsGroup('Runs:');
  for (const add of [addTfRun, addTfRerun, addTfReview, addTfOverride, addTfStop]) add(tf, perform);
  tf.commandsGroup('Inspect:');
  addInspectCommands(tf, perform, 'tf');
  for (const add of [addTfShow, addTfLogs, addTfOutput, addTfResources, addTfTriggersAndDeliveries])
    add(tf, perform);
  tf.commandsGroup('Workspaces:');
  for (const add of [
    addTfLock,
    addTfReleaseVariables,
    addTfState,
    addTfAdopt,
    addTfEnv,
    addTfTest,
    addTfImport,
  ])
    add(tf, perform);
  addExamples(tf, [
    ['tf run network', 'plan a workspace and wait for approval'],
    ['tf show network-x7k2p', 'read the plan of a run'],
    ['tf approve network-x7k2p --watch', 'approve the plan of a run and watch the apply'],
    ['tf describe network-x7k2p', 'show the status of a run, who must act, and what to do next'],
  ]);
}
