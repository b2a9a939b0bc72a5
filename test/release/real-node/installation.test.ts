/** The life of one installation in real pods. The suites share it, so they are in one test file, and the last one destroys it. */
import { afterAll, beforeAll, beforeEach, describe } from 'vitest';
import { BUILD_TIMEOUT_MS } from '../../support/image/tools.js';
import { findSkipReason } from '../../support/real-node/requirements.js';
import { testDisasters } from './disasters.js';
import { testFailover } from './failover.js';
import { testIncident } from './incident.js';
import { testOnCall } from './on-call.js';
import { testPodProblems } from './pod-problems.js';
import { installChart, site, startSite } from './site.js';

const skipReason = await findSkipReason();

beforeAll(async () => {
  if (skipReason !== undefined) return;
  await startSite();
  await installChart();
}, BUILD_TIMEOUT_MS);
beforeEach((context) => context.skip(skipReason !== undefined, skipReason));
afterAll(() => site.node?.stop());

describe('a failover by a user who has only the operator role', testFailover);
describe.concurrent('at the same time', () => {
  testPodProblems();
  testOnCall();
});
describe('the console', testIncident);
describe('disasters', testDisasters);
