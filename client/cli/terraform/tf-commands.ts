import type { Command } from 'commander';
import { addExamples, type Perform } from '../core/commands/shared.js';
import { addTfAdopt } from './commands/adopt.js';
import { addTfAnswer } from './commands/answer.js';
import { addTfAround } from './commands/around.js';
import { addTfDescribe } from './commands/describe.js';
import { addTfEnv } from './commands/env.js';
import { addTfGet } from './commands/get.js';
import { addTfImport } from './commands/import.js';
import { addTfLock } from './commands/lock.js';
import { addTfLogs } from './commands/logs.js';
import { addTfOverride } from './commands/override.js';
import { addTfRun } from './commands/run.js';
import { addTfState } from './commands/state.js';
import { addTfStop } from './commands/stop.js';
import { addTfTest } from './commands/test.js';
import { addTfWatch } from './commands/watch.js';

/** `drover tf …`: everything about Terraform runs. */
export function addTf(program: Command, perform: Perform): void {
  const tf = program
    .command('tf')
    .summary('runs of Terraform and OpenTofu: plan, approve, apply, state')
    .description(
      'Runs of Terraform and OpenTofu in workspaces: plan, gates, approval, apply, and the states that come of it. Names are those of objects in the namespace.',
    );
  tf.commandsGroup('Runs:');
  for (const add of [addTfRun, addTfWatch, addTfAnswer, addTfOverride, addTfStop]) add(tf, perform);
  tf.commandsGroup('Looking:');
  for (const add of [addTfGet, addTfDescribe, addTfLogs, addTfAround]) add(tf, perform);
  tf.commandsGroup('Workspaces:');
  for (const add of [addTfLock, addTfState, addTfAdopt, addTfEnv, addTfTest, addTfImport]) add(tf, perform);
  addExamples(tf, [
    ['tf run network', 'plan a workspace, and wait for the approval'],
    ['tf approve network-x7k2p --watch', 'approve the plan of a run, and follow the apply'],
    ['tf describe network-x7k2p', 'who holds it, who must act, what to type next'],
  ]);
}
