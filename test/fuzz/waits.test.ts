/** What a user is offered, the exit codes and a workflow's commands do not depend on the wording of a wait. */
import { describe, expect, it } from 'vitest';
import type { ViewedObject } from '../../api/core/view/conditions.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { toWaitRecords } from '../../api/core/view/parts.js';
import { listMigrationWaitRecords } from '../../api/migration/waits.js';
import { moveStateOf, moveOf } from '../../api/placement/move.js';
import { PLACEMENT_ANNOTATIONS } from '../../api/placement/names.js';
import { WAIT_REQUESTS } from '../../api/terraform/waits.js';
import {
  SAMPLE_FLOW_KINDS,
  sampleWaitingExecution,
  sampleTerraformRun,
  sampleMigration,
  sampleFlow,
  samplePlacement,
} from '../../api/testing/sample-objects.js';
import { buildView } from '../../api/view-models.js';
import { migrationExitCode } from '../../client/cli/migration/work/watch.js';
import { findFlowExitCode } from '../../client/cli/task-flow/work/watch.js';
import { findRequiredUserAction } from '../../client/cli/terraform/watch/waits.js';
import { mergeMigrationStatus, buildEpochStartStatus } from '../../crd-bridge/migration/status.js';
import { applyDrpcUpdate } from '../../crd-bridge/placement/control-status.js';
import { withWaitingState } from '../../crd-bridge/plan/steering/projection.js';
import { mergeTfRunStatus } from '../../crd-bridge/terraform/status/merge-run.js';
import { createPlacementContext } from '../../workflows/placement/context.js';
import { yieldToHigherFence } from '../../workflows/placement/adoption/pause.js';
import { rewordMessages } from '../compat/reworded.js';
import type { PlacementDriver } from './placement/driver.js';
import {
  failoverSpec,
  relocateSpec,
  testFailoverSpec,
  runUntilStable,
  driverAfter,
} from './placement/scenarios.js';

const NOW = '2026-01-01T00:00:00Z';

/** Returns the waits and operations, which must be the same with other messages. */
function expectSameOffers(object: ViewedObject) {
  const read = (one: ViewedObject) => {
    const { tone, waits, operations } = buildView(one, { flowKinds: SAMPLE_FLOW_KINDS });
    const offers = operations.map(({ id, step, write }) => ({ id, step, write }));
    return { tone, waits: toWaitRecords(waits), offers };
  };
  expect(read(rewordMessages(object))).toEqual(read(object));
  return read(object);
}

it('a run of a plan [O10.7]', () => {
  const run = sampleWaitingExecution();
  const { waits } = expectSameOffers(run);
  expect(waits[0]).toMatchObject({ reason: 'Failure', requests: ['retry', 'skip', 'abort'] });
  expect(withWaitingState(run.status, NOW).waits).toEqual(waits);
});

it.each(Object.entries(WAIT_REQUESTS))('a Terraform run that waits with %s [T4.2]', (reason, requests) => {
  const run = sampleTerraformRun();
  const phase = reason === 'ApprovalRequired' ? 'apply_pending' : 'running';
  const waiting = { reason, message: 'it waits', since: NOW, until: NOW };
  const taskResults = [{ name: 'scan', stage: 'post_plan', enforcementLevel: 'mandatory', status: 'failed' }];
  run.status = mergeTfRunStatus(
    { ...run.status, taskResults },
    { progress: { phase, waiting } },
    { now: NOW },
  );
  expect(expectSameOffers(run).waits).toMatchObject([{ since: NOW, requests }]);
  expect(findRequiredUserAction(rewordMessages(run))).toMatchObject({
    until: NOW,
    next: findRequiredUserAction(run).next,
  });
});

it('a migration whose run was lost [M6.5]', () => {
  const { metadata, ...sample } = sampleMigration();
  const record = { uid: 'u', epoch: 1, operation: 'Migrate', from: 'a', to: 'b' };
  const stages = { Deploying: { reason: 'Error', message: 'RunLost: it is gone', cause: 'RunLost' } };
  const status = mergeMigrationStatus(
    buildEpochStartStatus(undefined, record, NOW),
    { phase: 'Failed', stages },
    NOW,
  );
  const conditions = status.conditions.map((one) => (one.type === 'RunRecorded' ? one : rewordMessages(one)));
  const migration = {
    ...sample,
    metadata: { name: metadata.name, uid: 'u' },
    status: { ...status, conditions },
  };
  expect(buildView(migration).operations).toMatchObject([{ id: 'rollback' }]);
  expect(listMigrationWaitRecords(migration)).toMatchObject([{ requests: ['rollback'] }]);
  expect(migrationExitCode(migration)).toBe(1);
});

it('a held flow [F6.4]', () => {
  expect(expectSameOffers(sampleFlow()).waits).toMatchObject([{ requests: ['retry', 'skip', 'reset'] }]);
  expect(findFlowExitCode(rewordMessages(sampleFlow()))).toBe(findFlowExitCode(sampleFlow()));
});

const PLACEMENT_WAITS: [string, string[], (driver: PlacementDriver) => unknown][] = [
  [
    'WaitingForOldHome',
    ['abandon'],
    (driver) => {
      driver.world.clusters.east.alive = false;
      driver.setSpec(failoverSpec('west'));
    },
  ],
  [
    'ClusterUnreachable',
    ['retry', 'skip'],
    async (driver) => {
      driver.setSpec(relocateSpec('west'));
      await driver.until('R4', () => driver.step() === 'R4');
      driver.world.clusters.east.alive = false;
    },
  ],
  ['Paused', ['retry'], ({ placement }) => [placement, placement].forEach(yieldToHigherFence)],
  [
    'SpecRefused',
    [],
    async (driver) => {
      driver.setSpec(testFailoverSpec('west'));
      await runUntilStable(driver);
      driver.setSpec(relocateSpec('west'));
    },
  ],
];

describe.each(PLACEMENT_WAITS)('a placement that waits with %s [P10.8]', (reason, offers, cause) => {
  async function reach(): Promise<PlacementDriver> {
    const driver = await driverAfter();
    await cause(driver);
    await driver.until(reason, () => driver.updates.at(-1).waits.some((wait) => wait.reason === reason));
    return driver;
  }

  it('offers the same, and ends a watch in the same way', async () => {
    const { updates, placement, world } = await reach();
    const annotations = {
      [ANNOTATIONS.waits]: JSON.stringify(updates.at(-1).waits),
      [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify(placement.state.running?.record),
    };
    const metadata = { name: 'app', uid: world.uid, generation: world.generation, annotations };
    const control = { ...samplePlacement(), metadata, status: applyDrpcUpdate({}, updates.at(-1), NOW) };
    expect(expectSameOffers(control).offers.map(({ id }) => id)).toEqual(offers);
    const { message: _, ...state } = moveStateOf(control, moveOf(control.spec), 'Completed');
    expect(moveStateOf(rewordMessages(control), moveOf(control.spec), 'Completed')).toMatchObject(state);
  });

  it('sends the same updates after a run with another wording has continued as new', async () => {
    async function continueAsNew(carry: typeof rewordMessages): Promise<number[]> {
      const driver = await reach();
      const { effects, name, state, sent } = driver.placement;
      driver.placement = createPlacementContext(effects, name, carry(state));
      driver.placement.sent = JSON.stringify(carry(JSON.parse(sent)));
      const counts = [];
      while (counts.length < 10) {
        await driver.reconcile();
        counts.push(driver.updates.length, driver.events.length);
      }
      return counts;
    }
    expect(await continueAsNew(rewordMessages)).toEqual(await continueAsNew((state) => state));
  });
});
