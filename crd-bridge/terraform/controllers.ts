/** Creates the bridge's controllers for the Terraform kinds. */
import { activityInfo } from '@temporalio/activity';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import type { NotificationTarget } from '../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../api/terraform/schema/run-trigger.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import type { Change, Informer } from '../../kube/informer.js';
import type { MirrorEnvelope } from '../../workflows/core/contract.js';
import { findCondition } from '../core/status/conditions.js';
import { createEntityController } from '../core/entity/controller.js';
import { keyOf } from '../core/object-ref.js';
import { getCachedObject, enqueueOn } from '../core/controller.js';
import type { KindReview, Controller, WatchHandler } from '../core/controller.js';
import { createRunController } from '../core/run/controller.js';
import type { Services } from '../core/services.js';
import { createActionRuns } from './action-runs.js';
import type { ActionRuns } from './action-runs.js';
import { readRunOrigin } from './activities/create-run.js';
import { createTfRunBridgeActivities } from './activities/run-activities.js';
import { createTfWorkspaceBridgeActivities } from './activities/workspace-activities.js';
import { withInventorySync } from './inventory/sync.js';
import { createTfStatusControllers } from './kinds/status-kinds.js';
import { createTerraformRunKind, rankTerraformRun } from './kinds/terraform-run.js';
import { createWorkspaceKind, workspaceProjection } from './kinds/workspace.js';
import { createWorkspaceSyncer } from './kinds/workspace-sync.js';
import { createIacAuthorizer } from './review/authority.js';
import { createIacReview } from './review/rules.js';
import { createIacServer } from './server.js';
import { readIacSettings } from './settings.js';
import { watchRequiredAcks } from './status/acknowledge.js';
import { finalizeDeletedRun, finalizeEndedRun } from './status/after-run.js';
import { createRunRetention } from './status/retention.js';
import { createRunIndex } from './status/run-index.js';
import { createTfRunMirror } from './status/run-mirror.js';
import { trimRun } from './status/trim-run.js';
import { createTfRunCallerVerifier } from './status/caller-verifier.js';
import type { CachedRun, IacDeps } from './types.js';
import { createVcsControllers } from './vcs/controllers.js';
import { createWakeController } from './status/wake-runs.js';
import { withKeptVariablesSync } from './kept/kept-variables.js';
import { createHeldTriggerController } from './triggers/held.js';
import { createPreemptionController } from './status/preempt-plans.js';

/** The Terraform subsystem of the bridge. */
export interface TerraformSystem {
  /** The controllers for workspaces, runs, tasks, triggers and targets. */
  controllers: Controller[];
  /** The interface that plan actions use. */
  actionRuns: ActionRuns;
}

export function createTerraformSystem(services: Services): TerraformSystem {
  const deps = buildDependencies(services);
  const authority = createIacAuthorizer(deps);
  // All kinds share one set of admission rules, created on first use.
  let rules: KindReview | undefined;
  const review = (): KindReview => (rules ??= createIacReview(deps, authority));
  const verifier = createTfRunCallerVerifier({ ...deps, caller: () => activityInfo().workflowExecution });
  const runs = createRunController<CachedRun>(services, {
    cache: deps.caches.runs,
    kind: createTerraformRunKind(deps),
    mirror: createTfRunMirror(deps, {
      verifier,
      ended: (run) => finalizeEndedRun(deps, run),
      gone: (object) => finalizeDeletedRun(deps, object),
    }),
    quietMs: () => 0,
    rank: rankTerraformRun,
    // Deletion waits for an apply, however long it takes (T15.4).
    deleteWaitMs: Infinity,
    activities: createTfRunBridgeActivities(deps, { verifier, authority }),
    watches: [enqueueUnstartedRuns(deps), notifyActionWorkflows(deps), watchRequiredAcks(deps)],
    sweeps: [
      createRunRetention(deps, {
        intervalMs: services.config['retention-interval'],
        mayAct: () => services.gate.closed() === undefined,
      }),
    ],
    review,
  });
  return {
    controllers: [
      createWorkspaceController(services, deps, review),
      runs,
      ...createTfStatusControllers(services, deps, review),
      createWakeController(deps),
      createPreemptionController(deps),
      createHeldTriggerController(deps, authority, () => services.gate.closed() === undefined),
      ...createVcsControllers(services, deps),
    ],
    actionRuns: createActionRuns(deps, authority),
  };
}

function buildDependencies(services: Services): IacDeps {
  const { cache, config } = services;
  const of = (kind: string) => ({ apiVersion: TERRAFORM_API, kind });
  const runs = cache<CachedRun>({ ...of('TerraformRun'), trim: trimRun });
  return {
    ...services,
    caches: {
      workspaces: cache<Workspace>(of('Workspace')),
      runs,
      tasks: cache<RunTask>(of('RunTask')),
      triggers: cache<RunTrigger>(of('RunTrigger')),
      targets: cache<NotificationTarget>(of('NotificationTarget')),
    },
    runIndex: createRunIndex(runs),
    settings: readIacSettings(config),
    server: createIacServer(config),
    now: () => new Date(),
  };
}

/** Creates the workspace controller. Each reconcile syncs with the server before it reconciles the workflow. */
function createWorkspaceController(services: Services, deps: IacDeps, review: () => KindReview): Controller {
  const cache: Informer<Workspace> = deps.caches.workspaces;
  const syncer = withKeptVariablesSync(deps, withInventorySync(deps, createWorkspaceSyncer(deps)));
  cache.onChange(({ kind, object }) => {
    if (kind === 'gone') syncer.forget(object.metadata.uid ?? '');
  });
  const verify = (envelope: MirrorEnvelope): Promise<void> =>
    controller.mirror?.verify(envelope) ?? Promise.reject(new Error('workspaces have no mirror'));
  const controller: Controller = createEntityController<Workspace>(services, {
    cache,
    kind: createWorkspaceKind(deps, (workspace) => syncer.isBlocked(workspace)),
    projection: workspaceProjection(deps),
    activities: createTfWorkspaceBridgeActivities(deps, verify),
    // A change to a run's phase or stage may have changed the slot holder and the state.
    watches: [
      enqueueOn(deps.caches.runs, (change) => {
        const { metadata, spec, status } = change.object;
        const before = change.kind === 'set' ? change.previous?.status : undefined;
        const isSame = before?.phase === status?.phase && before?.stage === status?.stage;
        return isSame && change.kind === 'set'
          ? []
          : [`${metadata.namespace ?? ''}/${spec.workspaceRef.name}`];
      }),
    ],
    review,
  });
  const { reconciler } = controller;
  if (reconciler === undefined) return controller;
  const syncingController: Controller = {
    ...controller,
    reconciler: {
      ...reconciler,
      async reconcile(key) {
        const workspace = getCachedObject(cache, key);
        if (workspace === undefined || services.gate.closed() !== undefined) return reconciler.reconcile(key);
        const syncDelayMs = await syncer.sync(workspace);
        const requeueMs = await reconciler.reconcile(key);
        return syncDelayMs === undefined ? requeueMs : Math.min(syncDelayMs, requeueMs ?? syncDelayMs);
      },
    },
  };
  return syncingController;
}

/** Enqueues the runs that are waiting for a newly created workspace. */
const enqueueUnstartedRuns = ({ caches, runIndex }: IacDeps) =>
  enqueueOn(caches.workspaces, (change) => {
    if (change.kind === 'gone' || change.previous !== undefined) return [];
    const { metadata } = change.object;
    return runIndex
      .of(metadata.namespace, metadata.name)
      .filter(({ status }) => status?.temporal === undefined)
      .map(keyOf);
  });

/** On startup, the bridge reports only runs that finished within this period. */
const RECENT_MS = 3_600_000;

/**
 * Sends a refresh signal to a plan action's workflow when the run that it created changes. This is only a hint: a
 * workflow that misses the signal polls later.
 */
function notifyActionWorkflows({ caches, runs, now, log }: IacDeps): WatchHandler {
  const stateOf = ({ status }: CachedRun): string =>
    JSON.stringify([status?.phase, findCondition(status?.conditions, 'Progressing')?.reason]);
  const isRelevantChange = (change: Change<CachedRun>): boolean => {
    if (change.kind === 'gone') return true;
    const { object, previous } = change;
    if (previous !== undefined) return stateOf(object) !== stateOf(previous);
    const ended = Date.parse(object.status?.completionTime ?? '');
    return now().getTime() - ended < RECENT_MS;
  };
  const signalFirstRunning = async (workflowIds: readonly string[]): Promise<void> => {
    for (const id of workflowIds) if ((await runs.signalRefresh(id)) !== 'notRunning') return;
  };
  return {
    connect() {
      caches.runs.onChange((change) => {
        const origin = readRunOrigin(change.object);
        if (origin?.kind !== 'action' || !isRelevantChange(change)) return;
        signalFirstRunning(origin.tells).catch((error: unknown) => {
          log.debug(
            { run: keyOf(change.object), err: error },
            'could not notify the workflow that created a run of its change',
          );
        });
      });
    },
  };
}
