/** The rows of Terraform runs in the bridge's table. */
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

/** What Terraform runs are to the bridge. */
export interface TerraformSystem {
  /** Rows of workspaces, runs, tasks, triggers and targets. */
  rows: Row[];
  /** For actions of plans. */
  actionRuns: ActionRuns;
}

/** Makes the rows. */
export function terraformSystem(services: Services): TerraformSystem {
  const deps = dependencies(services);
  const authority = createIacAuthority(deps);
  // One set of rules, whichever of the kinds is asked about first.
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
    // An apply is waited for, however long it takes (T15.4).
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

/** Workspaces: before its workflow is looked after, the server is told of it, and asked what it has. */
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
    // What a run has come to may have changed who has the slot, and the state.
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

/** A workspace that is new brings up the runs that wait for it. */
const startable = ({ caches, runIndex }: IacDeps) =>
  wakeOn(caches.workspaces, (change) => {
    if (change.kind === 'gone' || change.previous !== undefined) return [];
    const { metadata } = change.object;
    return runIndex
      .of(metadata.namespace, metadata.name)
      .filter(({ status }) => status?.temporal === undefined)
      .map(keyOf);
  });

/** A process that starts up reports only runs that ended less than this ago. */
const RECENT_MS = 3_600_000;

/**
 * A run that an action of a plan has made tells the workflow of that action of its changes. Only a hint: whoever misses it
 * looks by itself a while later.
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
            'could not tell who has made a run of its change',
          );
        });
      });
    },
  };
}
