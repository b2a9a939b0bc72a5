/** Exec, scripts and Service calls against a real kubelet, and the recipes that use them against real products. */
import { afterAll, beforeAll, beforeEach, describe } from 'vitest';
import { BUILD_TIMEOUT_MS } from '../../support/image/tools.js';
import { findSkipReason } from '../../support/real-node/requirements.js';
import { testCamunda } from './recipes/camunda.js';
import { testDatabases } from './recipes/databases.js';
import { testMariadbHistories } from './recipes/mariadb-histories.js';
import { testRoute53Role } from './recipes/route53-role.js';
import { testValkeyHistories, testValkeyRestarts } from './recipes/valkey-histories.js';
import { testVault } from './recipes/vault.js';
import { site } from './site.js';
import { testBenchmark } from './steps/benchmark.js';
import { testCanary } from './steps/canary.js';
import { startPostgres, testOutages, testPostgres, testRollbackPods } from './steps/commands.js';
import { testBrokenConnections, testWorkerKills } from './steps/faults.js';
import { testAdmission, testExec, testScripts, testServiceCalls } from './steps/inputs.js';
import { startStepsSite } from './steps/setup.js';
import { testShells } from './steps/shells.js';

const skipReason = await findSkipReason();

beforeAll(async () => {
  if (skipReason === undefined) await startStepsSite();
}, BUILD_TIMEOUT_MS);
beforeEach((context) => context.skip(skipReason !== undefined, skipReason));
afterAll(() => site.node?.stop());

// The plan's account has no permission in the namespace "remote", so only the target's credentials work there.
describe.concurrent.each([
  { title: 'without a target', namespace: 'apps' },
  { title: 'with a target', namespace: 'remote', target: { kubeconfigSecretRef: { name: 'remote' } } },
])('$title', (place) => {
  describe('Exec', () => testExec(place));
  describe('a script', () => testScripts(place));
  describe('a Service call', () => testServiceCalls(place));
});
describe.concurrent('stdin', testShells);
describe.concurrent('a rollback', testRollbackPods);
describe('beside PostgreSQL', () => {
  beforeAll(() => (skipReason === undefined ? startPostgres() : undefined), 240_000);
  describe.concurrent('psql', testPostgres);
  describe('an outage', testOutages);
});
describe('admission', testAdmission);
describe('a secret', testCanary);
describe.concurrent('the recipe', () => {
  testDatabases();
  testVault();
  testRoute53Role();
  testCamunda();
});
describe.concurrent('with another history, the recipe', { timeout: 480_000 }, () => {
  testValkeyHistories();
  testValkeyRestarts();
  testMariadbHistories();
});
describe('the benchmark', testBenchmark);
describe('a worker that is killed', testWorkerKills);
describe('a connection that breaks', testBrokenConnections);
