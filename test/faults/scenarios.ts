/** Runs one plan through its lifecycle while faults are injected, and checks the result. */
import { pollFor } from '../support/poll.js';
import { hasEffects } from '../../api/plan/undo/effects.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { runWorkflowId } from '../../api/plan/naming.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { ActionStatus, DRPlan, DRPlanExecution, DRPlanExecutionSpec } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { EffectEndpoint } from './endpoint.js';
import { retryUnderFaults, createUnderFaults } from './retry.js';
import { performExternalOperation } from './external-operations.js';
import type { ExternalOperation, ExternalTargets } from './external-operations.js';
import type { ObjectTracker, WatchedKind } from './object-tracker.js';
import { checkHttpEffects, checkPlanUnlocked, checkStatusMatchesRun, DR_API } from './oracle.js';
import type { ViolationReporter } from './oracle.js';
import { buildScenarioDefinition } from './plans.js';
import type { FaultScenarioKind } from './plans.js';
import type { SystemUnderTest } from './system-under-test.js';
import { checkRunForLeaks, FOREIGN_NAMESPACE } from './tenant.js';

/** Finds an action's status by name. */
const findActionStatus = ({ status }: DRPlanExecution, action: string): ActionStatus | undefined =>
  (status?.stageStatuses ?? [])
    .flatMap(({ workflowExecutions }) => workflowExecutions ?? [])
    .flatMap(({ actionStatuses }) => actionStatuses ?? [])
    .find(({ name }) => name === action);

export interface ScenarioContext {
  system: SystemUnderTest;
  endpoint: EffectEndpoint;
  objects: ObjectTracker;
  externalTargets: ExternalTargets;
}

const NAMESPACE = 'faults';
/** The time limit for a run, regardless of how many faults hit it. */
const RUN_TIMEOUT_MS = 600_000;
/** How long after its first effect a run waits for an external operation, before the scenario performs it. */
const EXTERNAL_FALLBACK_MS = 8_000;
/** The time for a broken watch to recover. */
const WATCH_RECOVERY_MS = 60_000;

/** Runs a scenario of the given kind and reports its violations. */
export async function runFaultScenario(
  kind: FaultScenarioKind,
  id: string,
  context: ScenarioContext,
  report: ViolationReporter,
): Promise<void> {
  const { system, endpoint, objects, externalTargets } = context;
  const { kube } = system;
  const dr = (of: string, name: string, spec: unknown): KubeObject => ({
    ...DR_API,
    kind: of,
    metadata: { name, namespace: NAMESPACE },
    spec,
  });

  async function prepare(): Promise<void> {
    const definition = buildScenarioDefinition(kind, id, endpoint.url);
    for (const name of [`${id}-old`, `${id}-had`]) {
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: NAMESPACE } };
      await createUnderFaults(() =>
        kube.create({ ...object, data: { site: 'a' } }, { fieldManager: 'owner' }),
      );
    }
    for (const [name, spec] of Object.entries(definition.workflows)) {
      await createUnderFaults(() => kube.create(dr('DRWorkflow', name, spec)));
    }
    await createUnderFaults(() => kube.create(dr('DRPlan', id, definition.plan)));
    await pollFor(
      () => `plan ${id} is Ready: ${JSON.stringify(objects.get<DRPlan>('DRPlan', id)?.status)}`,
      () => (objects.get<DRPlan>('DRPlan', id)?.status?.phase === 'Ready' ? true : undefined),
      300_000,
    );
  }

  const start = (name: string, spec: Partial<DRPlanExecutionSpec>): Promise<void> =>
    createUnderFaults(() =>
      kube.create(dr('DRPlanExecution', name, { planRef: id, operationType: 'Execute', ...spec })),
    );
  const watched = (name: string): DRPlanExecution | undefined =>
    objects.get<DRPlanExecution>('DRPlanExecution', name);

  /** Waits for an execution to finish, and checks the invariants that must hold from then on. */
  async function awaitFinished(
    name: string,
    phase?: string,
    run?: 'COMPLETED' | 'TERMINATED',
  ): Promise<DRPlanExecution> {
    await pollFor(
      () => `execution ${name} has finished: ${JSON.stringify(watched(name)?.status)}`,
      () => (isTerminalExecution(watched(name)?.status?.phase) ? true : undefined),
      RUN_TIMEOUT_MS,
    );
    const found = await retryUnderFaults(() =>
      kube.get<DRPlanExecution>({ ...DR_API, kind: 'DRPlanExecution', namespace: NAMESPACE, name }),
    );
    if (found === undefined) throw new Error(`execution ${name} no longer exists`);
    if (phase !== undefined && found.status?.phase !== phase) {
      throw new Error(`${name} is ${found.status?.phase} instead of ${phase}: ${found.status?.message}`);
    }
    // A rejected execution never held the plan's lock and has no run.
    if (found.status?.temporal === undefined) return found;
    await checkPlanUnlocked(system, id, found.metadata.uid ?? '', found.status.phase ?? '', report);
    await checkStatusMatchesRun(system, found, report, run);
    const { uid = '' } = found.metadata;
    const workflowId = runWorkflowId({ cluster: system.cluster, namespace: NAMESPACE, name, uid });
    await checkRunForLeaks(system, { name, object: found, workflowId }, report);
    return found;
  }

  async function revert(name: string): Promise<DRPlanExecution> {
    await start(`${id}-r`, { operationType: 'Revert', revertExecutionRef: name });
    return awaitFinished(`${id}-r`, 'Succeeded');
  }

  /** The scenario's Jobs, of which there should be one. A Job's name begins with the execution's name. */
  const jobs = (): string[] => objects.names('Job', `${id}-`);

  /** Waits for a condition, because a watch that was just broken delivers changes late. */
  const awaitObserved = (isObserved: () => boolean): Promise<unknown> =>
    pollFor('the change is observed', () => isObserved() || undefined, WATCH_RECOVERY_MS).catch(
      () => undefined,
    );

  async function checkCreatedOnce(of: WatchedKind, name: string): Promise<void> {
    await awaitObserved(() => objects.history(of, name).uids.length > 0);
    const { uids } = objects.history(of, name);
    if (uids.length !== 1) report(`${of} ${name} was created ${uids.length} times`);
  }
  async function checkContents(name: string, expected: readonly string[]): Promise<void> {
    const sites = (): string[] =>
      objects.history('ConfigMap', name).contents.map((text) => (JSON.parse(text) as { site: string }).site);
    await awaitObserved(() => sites().length >= expected.length);
    if (sites().join() !== expected.join()) {
      report(`ConfigMap ${name} went through ${sites().join(', ')} instead of ${expected.join(', ')}`);
    }
  }
  const awaitDeleted = (of: WatchedKind, name: string): Promise<void> =>
    pollFor(
      `${of} ${name} is deleted`,
      () => (objects.history(of, name).exists ? undefined : true),
      300_000,
    ).then(() => undefined);
  const awaitJob = (): Promise<true> =>
    pollFor(
      () => `the Job of ${id} exists: ${JSON.stringify(watched(`${id}-x`)?.status)}`,
      () => (jobs().length > 0 ? true : undefined),
      RUN_TIMEOUT_MS,
    );
  async function checkSingleJob(): Promise<void> {
    await awaitObserved(() => jobs().length > 0);
    const names = jobs();
    if (names.length !== 1) report(`${names.length} Jobs were created: ${names.join(', ')}`);
    for (const name of names) {
      await checkCreatedOnce('Job', name);
      await awaitDeleted('Job', name);
    }
  }

  /** Waits for the injector to perform an external operation on the run, and performs it if that takes too long. */
  async function awaitExternalOperation(operation: ExternalOperation): Promise<void> {
    const name = `${id}-x`;
    const workflowId = (): string | undefined => {
      const uid = watched(name)?.metadata.uid;
      return uid && runWorkflowId({ cluster: system.cluster, namespace: NAMESPACE, name, uid });
    };
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    externalTargets.set(id, { operation, workflowId, done });
    await pollFor(
      () => `${operation} of ${id}: ${JSON.stringify(watched(name)?.status)}`,
      () => (isDone || endpoint.hits(`/${id}/open`) > 0 ? true : undefined),
      RUN_TIMEOUT_MS,
    );
    const deadline = Date.now() + EXTERNAL_FALLBACK_MS;
    await pollFor(
      `${operation} of ${id}`,
      async () => {
        if (isDone) return true;
        // If the target is no longer registered, the injector is performing the operation.
        if (Date.now() < deadline || !externalTargets.delete(id)) return undefined;
        return performExternalOperation(system.temporal, workflowId() ?? '', operation).then(
          () => true,
          () => {
            // Temporal was unavailable, so register the target again.
            externalTargets.set(id, { operation, workflowId, done });
            return undefined;
          },
        );
      },
      RUN_TIMEOUT_MS,
    );
  }

  /** Checks a run that was ended externally while its Job hung: all its actions have stopped and can be undone. */
  async function checkEndedExternally(
    phase: string,
    reason: string,
    run?: 'COMPLETED' | 'TERMINATED',
  ): Promise<void> {
    const found = await awaitFinished(`${id}-x`, phase, run);
    if (found.status?.reason !== reason) {
      report(`reason is ${found.status?.reason} instead of ${reason}: ${found.status?.message}`);
    }
    const opened = endpoint.keys(`/${id}/open`).length > 0;
    const canUndo = hasEffects(found.status);
    if (opened && !canUndo) report(`the status records no effect to undo: ${JSON.stringify(found.status)}`);
    if (canUndo) await revert(`${id}-x`);
    const names = jobs();
    if (names.length > 1) report(`${names.length} Jobs were created: ${names.join(', ')}`);
    for (const name of names) {
      await checkCreatedOnce('Job', name);
      await awaitDeleted('Job', name);
    }
    checkHttpEffects(endpoint, id, opened ? ['open', 'close'] : canUndo ? ['close'] : [], report);
    if (objects.history('ConfigMap', `${id}-new`).uids.length > 0)
      report('an action started after the run ended');
  }

  /**
   * Deletes the executions, and waits for their prior states to be deleted. Snapshots remain until the sweep removes
   * them.
   */
  async function cleanUp(): Promise<void> {
    const names = objects.names('DRPlanExecution', `${id}-`);
    for (const name of names) {
      await retryUnderFaults(() =>
        kube.delete({ ...DR_API, kind: 'DRPlanExecution', namespace: NAMESPACE, name }).then(() => undefined),
      );
    }
    await Promise.all(names.map((name) => awaitDeleted('DRPlanExecution', name)));
    for (const name of objects.names('Secret', `${id}-`)) await awaitDeleted('Secret', name);
  }

  await prepare();
  await Promise.all([
    start(`${id}-x`, {}),
    // Two executions compete for the plan's lock.
    ...(kind === 'rivals' ? [start(`${id}-y`, {})] : []),
  ]);
  switch (kind) {
    case 'switch': {
      await awaitFinished(`${id}-x`, 'Succeeded');
      checkHttpEffects(endpoint, id, ['open', 'tell', 'done'], report);
      await checkCreatedOnce('Localization', id);
      await checkCreatedOnce('Subscription', id);
      await checkCreatedOnce('ConfigMap', `${id}-new`);
      await revert(`${id}-x`);
      checkHttpEffects(endpoint, id, ['open', 'tell', 'done', 'close'], report);
      await checkContents(`${id}-old`, ['a', 'b', 'a']);
      await checkContents(`${id}-had`, ['a', 'b', 'a']);
      await checkContents(`${id}-new`, ['b']);
      for (const of of ['Localization', 'Subscription'] as const) {
        await awaitDeleted(of, id);
        await checkCreatedOnce(of, id);
      }
      await awaitDeleted('ConfigMap', `${id}-new`);
      await checkSingleJob();
      break;
    }
    case 'short':
      await awaitFinished(`${id}-x`, 'Succeeded');
      checkHttpEffects(endpoint, id, ['open'], report);
      await checkContents(`${id}-old`, ['a', 'b']);
      await checkContents(`${id}-had`, ['a', 'b']);
      await checkCreatedOnce('ConfigMap', `${id}-new`);
      break;
    case 'rivals': {
      const both = await Promise.all([awaitFinished(`${id}-x`), awaitFinished(`${id}-y`)]);
      const phases = both.map(({ status }) => status?.phase).sort();
      if (phases.join() !== 'Failed,Succeeded')
        report(`exactly one of two competing executions must succeed: ${phases.join(', ')}`);
      checkHttpEffects(endpoint, id, ['open'], report);
      await checkCreatedOnce('ConfigMap', `${id}-new`);
      break;
    }
    case 'trespass': {
      const found = await awaitFinished(`${id}-x`);
      const { phase, message } = found.status ?? {};
      if (phase !== 'Failed')
        report(`the run with a forbidden action is ${phase} instead of Failed: ${message}`);
      const { reason, effect } = findActionStatus(found, 'trespass') ?? {};
      if (reason !== 'Forbidden') report(`the forbidden action ended with ${reason} instead of Forbidden`);
      if (effect === 'Done') report('the forbidden action is reported as having had an effect');
      checkHttpEffects(endpoint, id, ['open'], report);
      const forbidden = {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        namespace: FOREIGN_NAMESPACE,
        name: `${id}-away`,
      };
      if ((await retryUnderFaults(() => kube.get(forbidden))) !== undefined)
        report(
          `an action exceeded its permissions: it created ConfigMap ${forbidden.namespace}/${forbidden.name}`,
        );
      break;
    }
    case 'cancel': {
      await awaitJob();
      await retryUnderFaults(() =>
        kube.patch(
          { ...DR_API, kind: 'DRPlanExecution', namespace: NAMESPACE, name: `${id}-x` },
          { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
          { kind: 'merge' },
        ),
      );
      await awaitFinished(`${id}-x`, 'Cancelled');
      await checkSingleJob();
      checkHttpEffects(endpoint, id, ['open'], report);
      await revert(`${id}-x`);
      checkHttpEffects(endpoint, id, ['open', 'close'], report);
      if (objects.history('ConfigMap', `${id}-new`).uids.length > 0)
        report('an action started after the cancellation');
      break;
    }
    case 'delete': {
      await awaitJob();
      const uid = watched(`${id}-x`)?.metadata.uid ?? '';
      await retryUnderFaults(() =>
        kube
          .delete({ ...DR_API, kind: 'DRPlanExecution', namespace: NAMESPACE, name: `${id}-x` })
          .then(() => undefined),
      );
      await pollFor(
        () => `execution ${id}-x is deleted: ${JSON.stringify(watched(`${id}-x`))}`,
        () => (objects.history('DRPlanExecution', `${id}-x`).exists ? undefined : true),
        RUN_TIMEOUT_MS,
      );
      await checkSingleJob();
      checkHttpEffects(endpoint, id, ['open'], report);
      await pollFor(
        () => `plan ${id} is unlocked: ${JSON.stringify(objects.get<DRPlan>('DRPlan', id)?.status)}`,
        () => (objects.get<DRPlan>('DRPlan', id)?.status?.currentExecution === undefined ? true : undefined),
        300_000,
      );
      await checkPlanUnlocked(system, id, uid, 'Cancelled', report);
      if (objects.history('ConfigMap', `${id}-new`).uids.length > 0)
        report('an action started after the deletion');
      break;
    }
    case 'terminate':
      await awaitExternalOperation(kind);
      await checkEndedExternally('Failed', 'RunTerminated', 'TERMINATED');
      break;
    case 'terminate-stage':
      await awaitExternalOperation(kind);
      await checkEndedExternally('Failed', 'StageFailed');
      break;
    case 'request-cancel':
    case 'request-cancel-stage':
      await awaitExternalOperation(kind);
      await checkEndedExternally('Cancelled', 'Cancelled');
      break;
    case 'reset': {
      const first = await pollFor(
        `the run of ${id} is recorded`,
        () => watched(`${id}-x`)?.status?.temporal?.runId,
        RUN_TIMEOUT_MS,
      );
      await awaitExternalOperation(kind);
      const found = await awaitFinished(`${id}-x`);
      if (found.status?.temporal?.runId === first) report('the status does not follow the reset run');
      if (found.status?.phase !== 'Succeeded') {
        report(`the run that was reset is ${found.status?.phase}: ${found.status?.message}`);
      }
      checkHttpEffects(endpoint, id, ['open'], report);
      await checkCreatedOnce('ConfigMap', `${id}-new`);
      break;
    }
    case 'rollback': {
      const found = await awaitFinished(`${id}-x`, 'Failed');
      const rolledBack = found.status?.conditions?.find(({ type }) => type === 'RolledBack');
      if (rolledBack?.status !== 'True')
        report(`RolledBack is ${rolledBack?.status}: ${rolledBack?.message}`);
      const isUnclear = findActionStatus(found, 'fail')?.effect !== 'None';
      checkHttpEffects(endpoint, id, ['open', 'fail', 'close', ...(isUnclear ? ['unfail'] : [])], report);
      await checkContents(`${id}-old`, ['a', 'b', 'a']);
      await checkContents(`${id}-had`, ['a', 'b', 'a']);
      await checkCreatedOnce('ConfigMap', `${id}-new`);
      await awaitDeleted('ConfigMap', `${id}-new`);
      break;
    }
  }
  await cleanUp();
}
