import { expect, it } from 'vitest';
import { listReportingRuns } from './reporting-runs.js';

const at = (second) => `2026-01-01T00:00:0${second}Z`;
const run = (number, status) => ({
  metadata: { name: `pr-${number}`, creationTimestamp: at(number) },
  spec: { type: 'plan_only', vcs: { commit: 'c', pullRequest: { number } } },
  status,
});

it.each([
  [{}, 'pr-1'],
  [{ completionTime: at(6) }, 'pr-1'],
  // Otherwise nothing would replace the pending status of the closed one.
  [{ completionTime: at(1) }, 'pr-2'],
])('beside a closed duplicate, a run with %j leaves the status to %s [T24.7]', (status, last) => {
  const runs = [run(1, status), run(2, { reason: 'PullRequestClosed', completionTime: at(5) })];
  expect(
    listReportingRuns({ runIndex: { of: () => runs } }, { metadata: {} }, 'c').at(-1).metadata.name,
  ).toBe(last);
});
