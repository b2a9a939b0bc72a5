/** A run outlives the release that started it, so today's workflow code must replay the histories of every release. */
import { describe, expect, it } from 'vitest';
import { readWorkflowBundles } from './bundles.js';
import { readAllHistories, replay } from './replay.js';

const bundles = readWorkflowBundles();
const exportedTypes = bundles.flatMap(({ workflowTypes }) => workflowTypes);
const recorded = readAllHistories();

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
    expect(await replay(bundles, recorded)).toEqual([]);
  });
});
