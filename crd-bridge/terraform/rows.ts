/** Creates the bridge's controllers for the Terraform kinds. */
import { activityInfo } from '@temporalio/activity';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import type { NotificationTarget } from '../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../api/terraform/schema/run-task.js';
import type { RunTrigger } from '../../api/terraform/schema/run-trigger.js';
import type { Workspace } from '../../api/terraform/schema/workspace.js';
import type { Change, Informer } from '../../kube/informer.js';
import type { MirrorEnvelope } from '../../workflows/core/contract.js';
import { findCondition } from '../core/conditions.js';
import { entityRow } from '../core/entity-row.js';
import { keyOf } from '../core/object-ref.js';
import { objectOf, wakeOn } from '../core/row.js';
import type { KindReview, Row, Wake } from '../core/row.js';
import { runRow } from '../core/run-row.js';
import type { Services } from '../core/services.js';
import { createActionRuns } from './action-runs.js';
import type { ActionRuns } from './action-runs.js';
import { originOf } from './activities/create-run.js';
import { createRunActivities } from './activities/run-activities.js';
import { createWorkspaceActivities } from './activities/workspace-activities.js';
import { statusRows } from './kinds/status-kinds.js';
import { createRunKind, rankOf } from './kinds/terraform-run.js';
import { createWorkspaceKind, workspaceProjection } from './kinds/workspace.js';
import { createWorkspaceLooks } from './kinds/workspace-look.js';
import { createIacAuthority } from './review/authority.js';
import { createIacReview } from './review/rules.js';
import { iacServer } from './server.js';
import { iacSettings } from './settings.js';
import { acknowledging } from './status/acknowledge.js';
import { afterGone, afterRun } from './status/after-run.js';
import { createRunRetention } from './status/retention.js';
import { createRunIndex } from './status/run-index.js';
import { createRunMirror } from './status/run-mirror.js';
import { trimRun } from './status/trim-run.js';
import { createRunVouching } from './status/vouching.js';
import type { CachedRun, IacDeps } from './types.js';

/** The Terraform subsystem of the bridge. */
export interface TerraformSystem {
  /** The controllers for workspaces, runs, tasks, triggers and targets. */
  rows: Row[];
  /** The interface that plan actions use. */
  actionRuns: ActionRuns;
}

export function terraformSystem(services: Services): TerraformSystem {
  const deps = dependencies(services);
  const authority = createIacAuthority(deps);
  // All kinds share one set of admission rules, created on first use.
  let rules: KindReview | undefined;
  const review = (): KindReview => (rules ??= createIacReview(deps, authority));
  const vouching = createRunVouching({ ...deps, caller: () => activityInfo().workflowExecution });
  const runs = runRow<CachedRun>(services, {
    cache: deps.caches.runs,
    kind: createRunKind(deps),
    mirror: createRunMirror(deps, {
      vouching,
      ended: (run) => afterRun(deps, run),
      gone: (object) => afterGone(deps, object),
    }),
    quietMs: () => 0,
    rank: rankOf,
    // Deletion waits for an apply, however long it takes (T15.4).
    deleteWaitMs: Infinity,
    activities: createRunActivities(deps, { vouching, authority }),
    wakes: [startable(deps), tellingMakers(deps), acknowledging(deps)],
    sweeps: [
      createRunRetention(deps, {
        intervalMs: services.config['retention-interval'],
        mayAct: () => services.gate.closed() === undefined,
      }),
    ],
    review,
  });
  return {
    rows: [workspaceRow(services, deps, review), runs, ...statusRows(services, deps, review)],
    actionRuns: createActionRuns(deps, authority),
  };
}

function dependencies(services: Services): IacDeps {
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
    settings: iacSettings(config),
    server: iacServer(config),
    now: () => new Date(),
  };
}

/** Creates the workspace controller. Each reconcile syncs with the server before it reconciles the workflow. */
function workspaceRow(services: Services, deps: IacDeps, review: () => KindReview): Row {
  const cache: Informer<Workspace> = deps.caches.workspaces;
  const looks = createWorkspaceLooks(deps);
  cache.onChange(({ kind, object }) => {
    if (kind === 'gone') looks.forget(object.metadata.uid ?? '');
  });
  const vouch = (said: MirrorEnvelope): Promise<void> =>
    row.mirror?.vouch(said) ?? Promise.reject(new Error('workspaces have no mirror'));
  const row: Row = entityRow<Workspace>(services, {
    cache,
    kind: createWorkspaceKind(deps, (workspace) => looks.isBlocked(workspace)),
    projection: workspaceProjection(deps),
    activities: createWorkspaceActivities(deps, vouch),
    // A change to a run's phase or stage may have changed the slot holder and the state.
    wakes: [
      wakeOn(deps.caches.runs, (change) => {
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
  const { work } = row;
  if (work === undefined) return row;
  const looking: Row = {
    ...row,
    work: {
      ...work,
      async reconcile(key) {
        const workspace = objectOf(cache, key);
        if (workspace === undefined || services.gate.closed() !== undefined) return work.reconcile(key);
        const soon = await looks.look(workspace);
        const again = await work.reconcile(key);
        return soon === undefined ? again : Math.min(soon, again ?? soon);
      },
    },
  };
  return looking;
}

/** Enqueues the runs that are waiting for a newly created workspace. */
const startable = ({ caches, runIndex }: IacDeps) =>
  wakeOn(caches.workspaces, (change) => {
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
function tellingMakers({ caches, runs, now, log }: IacDeps): Wake {
  const stateOf = ({ status }: CachedRun): string =>
    JSON.stringify([status?.phase, findCondition(status?.conditions, 'Progressing')?.reason]);
  const isNews = (change: Change<CachedRun>): boolean => {
    if (change.kind === 'gone') return true;
    const { object, previous } = change;
    if (previous !== undefined) return stateOf(object) !== stateOf(previous);
    const ended = Date.parse(object.status?.completionTime ?? '');
    return now().getTime() - ended < RECENT_MS;
  };
  const tell = async (workflowIds: readonly string[]): Promise<void> => {
    for (const id of workflowIds) if ((await runs.look(id)) !== 'notRunning') return;
  };
  return {
    connect() {
      caches.runs.onChange((change) => {
        const origin = originOf(change.object);
        if (origin?.kind !== 'action' || !isNews(change)) return;
        tell(origin.tells).catch((error: unknown) => {
          log.debug(
            { run: keyOf(change.object), err: error },
            'could not notify the workflow that created a run of its change',
          );
        });
      });
    },
  };
}
