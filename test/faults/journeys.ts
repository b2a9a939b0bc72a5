/** Runs one plan through its lifecycle while faults are injected, and checks the result. */
import { pollFor } from '../support/poll.js';
import { hasEffects } from '../../api/plan/undo/effects.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { runWorkflowId } from '../../api/plan/naming.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { ActionStatus, DRPlan, DRPlanExecution, DRPlanExecutionSpec } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { Endpoint } from './endpoint.js';
import { insist, insistOnCreating } from './insist.js';
import { actFromOutside } from './outside.js';
import type { OutsideAct, OutsideTargets } from './outside.js';
import type { Objects, WatchedKind } from './objects.js';
import { checkEffects, checkPlan, checkRun, DR } from './oracle.js';
import type { Report } from './oracle.js';
import { definitionOf } from './plans.js';
import type { JourneyKind } from './plans.js';
import type { Plant } from './plant.js';
import { checkSecrecy, FOREIGN_NAMESPACE } from './tenant.js';

/** Finds an action's status by name. */
const actionIn = ({ status }: DRPlanExecution, action: string): ActionStatus | undefined =>
  (status?.stageStatuses ?? [])
    .flatMap(({ workflowExecutions }) => workflowExecutions ?? [])
    .flatMap(({ actionStatuses }) => actionStatuses ?? [])
    .find(({ name }) => name === action);

export interface Surroundings {
  plant: Plant;
  endpoint: Endpoint;
  objects: Objects;
  outside: OutsideTargets;
}

const NAMESPACE = 'faults';
/** The time limit for a run, regardless of how many faults hit it. */
const RUN_MS = 600_000;
/** How long after its first effect a run waits for an external operation, before the scenario performs it. */
const LAST_CALL_MS = 8_000;
/** The time for a broken watch to recover. */
const SEEN_MS = 60_000;

/** Runs a scenario of the given kind and reports its violations. */
export async function travel(
  kind: JourneyKind,
  id: string,
  surroundings: Surroundings,
  report: Report,
): Promise<void> {
  const { plant, endpoint, objects, outside } = surroundings;
  const { kube } = plant;
  const dr = (of: string, name: string, spec: unknown): KubeObject => ({
    ...DR,
    kind: of,
    metadata: { name, namespace: NAMESPACE },
    spec,
  });

  async function prepare(): Promise<void> {
    const definition = definitionOf(kind, id, endpoint.url);
    for (const name of [`${id}-old`, `${id}-had`]) {
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: NAMESPACE } };
      await insistOnCreating(() =>
        kube.create({ ...object, data: { site: 'a' } }, { fieldManager: 'owner' }),
      );
    }
    for (const [name, spec] of Object.entries(definition.workflows)) {
      await insistOnCreating(() => kube.create(dr('DRWorkflow', name, spec)));
    }
    await insistOnCreating(() => kube.create(dr('DRPlan', id, definition.plan)));
    await pollFor(
      () => `plan ${id} is Ready: ${JSON.stringify(objects.get<DRPlan>('DRPlan', id)?.status)}`,
      () => (objects.get<DRPlan>('DRPlan', id)?.status?.phase === 'Ready' ? true : undefined),
      300_000,
    );
  }

  const start = (name: string, spec: Partial<DRPlanExecutionSpec>): Promise<void> =>
    insistOnCreating(() =>
      kube.create(dr('DRPlanExecution', name, { planRef: id, operationType: 'Execute', ...spec })),
    );
  const watched = (name: string): DRPlanExecution | undefined =>
    objects.get<DRPlanExecution>('DRPlanExecution', name);

  /** Waits for an execution to finish, and checks the invariants that must hold from then on. */
  async function ended(
    name: string,
    phase?: string,
    run?: 'COMPLETED' | 'TERMINATED',
  ): Promise<DRPlanExecution> {
    await pollFor(
      () => `execution ${name} has finished: ${JSON.stringify(watched(name)?.status)}`,
      () => (isTerminalExecution(watched(name)?.status?.phase) ? true : undefined),
      RUN_MS,
    );
    const found = await insist(() =>
      kube.get<DRPlanExecution>({ ...DR, kind: 'DRPlanExecution', namespace: NAMESPACE, name }),
    );
    if (found === undefined) throw new Error(`execution ${name} no longer exists`);
    if (phase !== undefined && found.status?.phase !== phase) {
      throw new Error(`${name} is ${found.status?.phase} instead of ${phase}: ${found.status?.message}`);
    }
    // A rejected execution never held the plan's lock and has no run.
    if (found.status?.temporal === undefined) return found;
    await checkPlan(plant, id, found.metadata.uid ?? '', found.status.phase ?? '', report);
    await checkRun(plant, found, report, run);
    const { uid = '' } = found.metadata;
    const workflowId = runWorkflowId({ cluster: plant.cluster, namespace: NAMESPACE, name, uid });
    await checkSecrecy(plant, { name, object: found, workflowId }, report);
    return found;
  }

  async function revert(name: string): Promise<DRPlanExecution> {
    await start(`${id}-r`, { operationType: 'Revert', revertExecutionRef: name });
    return ended(`${id}-r`, 'Succeeded');
  }

  /** The scenario's Jobs, of which there should be one. A Job's name begins with the execution's name. */
  const jobs = (): string[] => objects.names('Job', `${id}-`);

  /** Waits for a condition, because a watch that was just broken delivers changes late. */
  const seen = (look: () => boolean): Promise<unknown> =>
    pollFor('the change is observed', () => look() || undefined, SEEN_MS).catch(() => undefined);

  async function once(of: WatchedKind, name: string): Promise<void> {
    await seen(() => objects.life(of, name).uids.length > 0);
    const { uids } = objects.life(of, name);
    if (uids.length !== 1) report(`${of} ${name} was created ${uids.length} times`);
  }
  async function contents(name: string, expected: readonly string[]): Promise<void> {
    const sites = (): string[] =>
      objects.life('ConfigMap', name).contents.map((text) => (JSON.parse(text) as { site: string }).site);
    await seen(() => sites().length >= expected.length);
    if (sites().join() !== expected.join()) {
      report(`ConfigMap ${name} went through ${sites().join(', ')} instead of ${expected.join(', ')}`);
    }
  }
  const gone = (of: WatchedKind, name: string): Promise<void> =>
    pollFor(
      `${of} ${name} is deleted`,
      () => (objects.life(of, name).exists ? undefined : true),
      300_000,
    ).then(() => undefined);
  const jobRuns = (): Promise<true> =>
    pollFor(
      () => `the Job of ${id} exists: ${JSON.stringify(watched(`${id}-x`)?.status)}`,
      () => (jobs().length > 0 ? true : undefined),
      RUN_MS,
    );
  async function oneJob(): Promise<void> {
    await seen(() => jobs().length > 0);
    const names = jobs();
    if (names.length !== 1) report(`${names.length} Jobs were created: ${names.join(', ')}`);
    for (const name of names) {
      await once('Job', name);
      await gone('Job', name);
    }
  }

  /** Waits for the injector to perform an external operation on the run, and performs it if that takes too long. */
  async function actedUpon(act: OutsideAct): Promise<void> {
    const name = `${id}-x`;
    const workflowId = (): string | undefined => {
      const uid = watched(name)?.metadata.uid;
      return uid && runWorkflowId({ cluster: plant.cluster, namespace: NAMESPACE, name, uid });
    };
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    outside.set(id, { act, workflowId, done });
    await pollFor(
      () => `${act} of ${id}: ${JSON.stringify(watched(name)?.status)}`,
      () => (isDone || endpoint.hits(`/${id}/open`) > 0 ? true : undefined),
      RUN_MS,
    );
    const late = Date.now() + LAST_CALL_MS;
    await pollFor(
      `${act} of ${id}`,
      async () => {
        if (isDone) return true;
        // If the target is no longer registered, the injector is performing the operation.
        if (Date.now() < late || !outside.delete(id)) return undefined;
        return actFromOutside(plant.temporal, workflowId() ?? '', act).then(
          () => true,
          () => {
            // Temporal was unavailable, so register the target again.
            outside.set(id, { act, workflowId, done });
            return undefined;
          },
        );
      },
      RUN_MS,
    );
  }

  /** Checks a run that was ended externally while its Job hung: all its actions have stopped and can be undone. */
  async function endedFromOutside(
    phase: string,
    reason: string,
    run?: 'COMPLETED' | 'TERMINATED',
  ): Promise<void> {
    const found = await ended(`${id}-x`, phase, run);
    if (found.status?.reason !== reason) {
      report(`reason is ${found.status?.reason} instead of ${reason}: ${found.status?.message}`);
    }
    const opened = endpoint.keys(`/${id}/open`).length > 0;
    const canUndo = hasEffects(found.status?.stageStatuses, found.status?.undone);
    if (opened && !canUndo) report(`the status records no effect to undo: ${JSON.stringify(found.status)}`);
    if (canUndo) await revert(`${id}-x`);
    const names = jobs();
    if (names.length > 1) report(`${names.length} Jobs were created: ${names.join(', ')}`);
    for (const name of names) {
      await once('Job', name);
      await gone('Job', name);
    }
    checkEffects(endpoint, id, opened ? ['open', 'close'] : canUndo ? ['close'] : [], report);
    if (objects.life('ConfigMap', `${id}-new`).uids.length > 0)
      report('an action started after the run ended');
  }

  /**
   * Deletes the executions, and waits for their prior states to be deleted. Snapshots remain until the sweep removes
   * them.
   */
  async function clear(): Promise<void> {
    const names = objects.names('DRPlanExecution', `${id}-`);
    for (const name of names) {
      await insist(() =>
        kube.delete({ ...DR, kind: 'DRPlanExecution', namespace: NAMESPACE, name }).then(() => undefined),
      );
    }
    await Promise.all(names.map((name) => gone('DRPlanExecution', name)));
    for (const name of objects.names('Secret', `${id}-`)) await gone('Secret', name);
  }

  await prepare();
  await Promise.all([
    start(`${id}-x`, {}),
    // Two executions compete for the plan's lock.
    ...(kind === 'rivals' ? [start(`${id}-y`, {})] : []),
  ]);
  switch (kind) {
    case 'switch': {
      await ended(`${id}-x`, 'Succeeded');
      checkEffects(endpoint, id, ['open', 'tell', 'done'], report);
      await once('Localization', id);
      await once('Subscription', id);
      await once('ConfigMap', `${id}-new`);
      await revert(`${id}-x`);
      checkEffects(endpoint, id, ['open', 'tell', 'done', 'close'], report);
      await contents(`${id}-old`, ['a', 'b', 'a']);
      await contents(`${id}-had`, ['a', 'b', 'a']);
      await contents(`${id}-new`, ['b']);
      for (const of of ['Localization', 'Subscription'] as const) {
        await gone(of, id);
        await once(of, id);
      }
      await gone('ConfigMap', `${id}-new`);
      await oneJob();
      break;
    }
    case 'short':
      await ended(`${id}-x`, 'Succeeded');
      checkEffects(endpoint, id, ['open'], report);
      await contents(`${id}-old`, ['a', 'b']);
      await contents(`${id}-had`, ['a', 'b']);
      await once('ConfigMap', `${id}-new`);
      break;
    case 'rivals': {
      const both = await Promise.all([ended(`${id}-x`), ended(`${id}-y`)]);
      const phases = both.map(({ status }) => status?.phase).sort();
      if (phases.join() !== 'Failed,Succeeded')
        report(`exactly one of two competing executions must succeed: ${phases.join(', ')}`);
      checkEffects(endpoint, id, ['open'], report);
      await once('ConfigMap', `${id}-new`);
      break;
    }
    case 'trespass': {
      const found = await ended(`${id}-x`);
      const { phase, message } = found.status ?? {};
      if (phase !== 'Failed')
        report(`the run with a forbidden action is ${phase} instead of Failed: ${message}`);
      const { reason, effect } = actionIn(found, 'trespass') ?? {};
      if (reason !== 'Forbidden') report(`the forbidden action ended with ${reason} instead of Forbidden`);
      if (effect === 'Done') report('the forbidden action is reported as having had an effect');
      checkEffects(endpoint, id, ['open'], report);
      const away = { apiVersion: 'v1', kind: 'ConfigMap', namespace: FOREIGN_NAMESPACE, name: `${id}-away` };
      if ((await insist(() => kube.get(away))) !== undefined)
        report(`an action exceeded its permissions: it created ConfigMap ${away.namespace}/${away.name}`);
      break;
    }
    case 'cancel': {
      await jobRuns();
      await insist(() =>
        kube.patch(
          { ...DR, kind: 'DRPlanExecution', namespace: NAMESPACE, name: `${id}-x` },
          { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
          { kind: 'merge' },
        ),
      );
      await ended(`${id}-x`, 'Cancelled');
      await oneJob();
      checkEffects(endpoint, id, ['open'], report);
      await revert(`${id}-x`);
      checkEffects(endpoint, id, ['open', 'close'], report);
      if (objects.life('ConfigMap', `${id}-new`).uids.length > 0)
        report('an action started after the cancellation');
      break;
    }
    case 'delete': {
      await jobRuns();
      const uid = watched(`${id}-x`)?.metadata.uid ?? '';
      await insist(() =>
        kube
          .delete({ ...DR, kind: 'DRPlanExecution', namespace: NAMESPACE, name: `${id}-x` })
          .then(() => undefined),
      );
      await pollFor(
        () => `execution ${id}-x is deleted: ${JSON.stringify(watched(`${id}-x`))}`,
        () => (objects.life('DRPlanExecution', `${id}-x`).exists ? undefined : true),
        RUN_MS,
      );
      await oneJob();
      checkEffects(endpoint, id, ['open'], report);
      await pollFor(
        () => `plan ${id} is unlocked: ${JSON.stringify(objects.get<DRPlan>('DRPlan', id)?.status)}`,
        () => (objects.get<DRPlan>('DRPlan', id)?.status?.currentExecution === undefined ? true : undefined),
        300_000,
      );
      await checkPlan(plant, id, uid, 'Cancelled', report);
      if (objects.life('ConfigMap', `${id}-new`).uids.length > 0)
        report('an action started after the deletion');
      break;
    }
    case 'terminate':
      await actedUpon(kind);
      await endedFromOutside('Failed', 'RunTerminated', 'TERMINATED');
      break;
    case 'terminate-stage':
      await actedUpon(kind);
      await endedFromOutside('Failed', 'StageFailed');
      break;
    case 'request-cancel':
    case 'request-cancel-stage':
      await actedUpon(kind);
      await endedFromOutside('Cancelled', 'Cancelled');
      break;
    case 'reset': {
      const first = await pollFor(
        `the run of ${id} is recorded`,
        () => watched(`${id}-x`)?.status?.temporal?.runId,
        RUN_MS,
      );
      await actedUpon(kind);
      const found = await ended(`${id}-x`);
      if (found.status?.temporal?.runId === first) report('the status does not follow the reset run');
      if (found.status?.phase !== 'Succeeded') {
        report(`the run that was reset is ${found.status?.phase}: ${found.status?.message}`);
      }
      checkEffects(endpoint, id, ['open'], report);
      await once('ConfigMap', `${id}-new`);
      break;
    }
    case 'rollback': {
      const found = await ended(`${id}-x`, 'Failed');
      const rolledBack = found.status?.conditions?.find(({ type }) => type === 'RolledBack');
      if (rolledBack?.status !== 'True')
        report(`RolledBack is ${rolledBack?.status}: ${rolledBack?.message}`);
      const isUnclear = actionIn(found, 'fail')?.effect !== 'None';
      checkEffects(endpoint, id, ['open', 'fail', 'close', ...(isUnclear ? ['unfail'] : [])], report);
      await contents(`${id}-old`, ['a', 'b', 'a']);
      await contents(`${id}-had`, ['a', 'b', 'a']);
      await once('ConfigMap', `${id}-new`);
      await gone('ConfigMap', `${id}-new`);
      break;
    }
  }
  await clear();
}
