import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { Worker, type InjectedSinks } from '@temporalio/worker';
import type { Sinks } from '@temporalio/workflow';
import { expect } from 'vitest';
import { compressingConverter } from '../../runtime/compression.js';
import type { WorkflowBundle } from './bundles.js';
import { readHistories, type RecordedHistory } from './histories.js';
import { releasesWith } from './releases.js';

/** Histories of workflow types that no release has yet. */
const UNRELEASED = 'test/compat/unreleased';

export const readAllHistories = (): RecordedHistory[] =>
  [
    ...releasesWith('histories').map(({ folder }) => join(folder, 'histories')),
    ...(existsSync(UNRELEASED) ? [UNRELEASED] : []),
  ].flatMap(readHistories);

/** @returns one line for each history that does not replay */
export async function replay(
  bundles: WorkflowBundle[],
  histories: RecordedHistory[],
  sinks?: InjectedSinks<Sinks>,
): Promise<string[]> {
  const failures: string[] = [];
  for (const bundle of bundles) {
    const own = histories.filter(({ workflowType }) => bundle.workflowTypes.includes(workflowType));
    failures.push(...(await replayOnBundle(bundle, own, sinks)));
  }
  return failures;
}

async function replayOnBundle(
  { code }: WorkflowBundle,
  histories: RecordedHistory[],
  sinks: InjectedSinks<Sinks> | undefined,
): Promise<string[]> {
  const options = {
    workflowBundle: { code },
    dataConverter: compressingConverter(),
    ...(sinks && { sinks }),
  };
  const errors: (Error | undefined)[] = [];
  // Results arrive in the order of the histories.
  for await (const { error } of Worker.runReplayHistories(options, histories)) errors.push(error);
  expect(errors).toHaveLength(histories.length);
  return histories.flatMap(({ file, workflowType }, index) => {
    const error = errors[index];
    return error === undefined ? [] : [`${relative('.', file)} (${workflowType}): ${error.message}`];
  });
}
