import { expect, it } from 'vitest';
import { packageVersion } from '../runtime/package-version.js';
import { isNewerQueue, isSameWorkflowQueue, RELEASE_REVISION } from '../api/core/release.js';
import { SEAL_PURPOSES } from '../api/core/seal.js';

it('has one revision and one seal purpose for each minor version [S8.21]', () => {
  expect(packageVersion()).toMatch(new RegExp(`^0\\.${RELEASE_REVISION}\\.`));
  expect(SEAL_PURPOSES).toContain(`run-${RELEASE_REVISION}`);
});

it.each([
  ['drover-1a2b3c4d', true, false],
  ['drover-1a2b3c4d-r5', true, false],
  ['drover-1a2b3c4d-r99', true, true],
  ['drover-ffffffff-r5', false, false],
  ['drover-1a2b3c4d-op-db-r99', false, false],
])('recognizes the task queue %s [S8.21]', (queue, isSame, isNewer) => {
  expect(isSameWorkflowQueue(queue, 'drover-1a2b3c4d-r5')).toBe(isSame);
  expect(isNewerQueue(queue)).toBe(isNewer);
});
