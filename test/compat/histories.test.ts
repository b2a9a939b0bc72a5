/** A run outlives the release that started it, so today's workflow code must replay the histories of every release. */
import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { Worker } from '@temporalio/worker';
import type { InjectedSinks } from '@temporalio/worker';
import type { Sinks } from '@temporalio/workflow';
import { describe, expect, it } from 'vitest';
import { compressingConverter } from '../../runtime/compression.js';
import { traceHeaders } from '../../workflows/core/contract-trace.js';
import { readWorkflowBundles, type WorkflowBundle } from './bundles.js';
import { readHistories, type RecordedHistory } from './histories.js';
import { releasesWith } from './releases.js';
import { rewordBundle } from './reworded.js';

const bundles = readWorkflowBundles();
const exportedTypes = bundles.flatMap(({ workflowTypes }) => workflowTypes);
/** Histories of workflow types that no release has yet. */
const UNRELEASED = 'test/compat/unreleased';
const recorded = [
  ...releasesWith('histories').map(({ folder }) => join(folder, 'histories')),
  ...(existsSync(UNRELEASED) ? [UNRELEASED] : []),
].flatMap(readHistories);

describe('recorded histories', () => {
  it.each(['live', 'finished'] as const)('include a %s run of every workflow type', (state) => {
    const covered = recorded.filter((each) => each.state === state).map(({ workflowType }) => workflowType);
    expect(
      exportedTypes.filter((type) => !covered.includes(type)),
      `workflow types without a ${state} history; see docs/dev/compatibility-tests.md#add-a-workflow-type`,
    ).toEqual([]);
  });

  it('use only workflow types that a bundle still exports', () => {
    const types = new Set(recorded.map(({ workflowType }) => workflowType));
    expect([...types].filter((type) => !exportedTypes.includes(type))).toEqual([]);
  });
});

describe('today’s workflow code', { timeout: 600_000 }, () => {
  it('replays every recorded history [S6.1] [S6.21] [M11.1] [O11.1]', async () => {
    expect(await replay(recorded)).toEqual([]);
  });

  it('replays them with every sentence reworded, apart from the placements of earlier releases [O10.7]', async () => {
    for (const bundle of bundles) {
      const own = recorded.filter(
        ({ workflowType: type }) =>
          bundle.workflowTypes.includes(type) && type !== 'drPlacement' && type !== 'drCluster',
      );
      expect(await replayOnBundle({ ...bundle, code: rewordBundle(bundle.code) }, own, undefined)).toEqual(
        [],
      );
    }
  });

  it('replays them inside a trace, because tracing can be switched on while runs are live', async () => {
    let endedSpans = 0;
    const sinks = { trace: { ended: { fn: () => void (endedSpans += 1), callDuringReplay: true } } };
    expect(await replay(recorded.map(addTraceHeader), sinks)).toEqual([]);
    expect(endedSpans).toBeGreaterThan(recorded.length / 2);
  });
});

/** @returns one line for each history that does not replay */
async function replay(histories: RecordedHistory[], sinks?: InjectedSinks<Sinks>): Promise<string[]> {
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

function addTraceHeader(recordedHistory: RecordedHistory): RecordedHistory {
  const headers = traceHeaders({ traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01' });
  // The JSON form of a history has bytes in base64.
  const fields: unknown = JSON.parse(
    JSON.stringify(headers, function (this: Record<string, unknown>, key, value: unknown) {
      const original = this[key];
      return original instanceof Uint8Array ? Buffer.from(original).toString('base64') : value;
    }),
  );
  const history = structuredClone(recordedHistory.history);
  Object.assign(history.events[0]?.workflowExecutionStartedEventAttributes ?? {}, { header: { fields } });
  return { ...recordedHistory, history };
}
