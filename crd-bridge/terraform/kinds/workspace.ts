/** The Workspace-specific part of the entity controller. */
import { parseDuration } from '../../../api/core/duration.js';
import {
  IAC_ANNOTATIONS,
  IAC_FINALIZERS,
  WORKSPACE_REQUEST_VERBS,
} from '../../../api/terraform/annotations.js';
import { TERRAFORM_GROUP } from '../../../api/terraform/kind-names.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { WORKSPACE_STATES } from '../../../api/terraform/schema/workspace.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import { taskQueues } from '../../../workflows/core/contract.js';
import {
  REQUEST_UPDATE,
  TF_TIMES,
  TF_WORKFLOWS,
  workspaceIdPrefix,
} from '../../../workflows/terraform/contract.js';
import type { WorkspaceDesired } from '../../../workflows/terraform/contract.js';
import type { TfWorkspaceUpdate } from '../../../workflows/terraform/contract/updates.js';
import type { EntityProjection } from '../../core/entity/mirror.js';
import type { EntityKind } from '../../core/entity/entity.js';
import { refOf } from '../../core/object-ref.js';
import { requestDeliveries, requestIds } from '../../core/admission/requests.js';
import type { RequestRules } from '../../core/admission/requests.js';
import { withFailingActivity, withWaits } from '../status/waits.js';
import type { IacDeps, IacSettings } from '../types.js';

/** The manual requests that a workspace accepts. */
export const WORKSPACE_REQUESTS: RequestRules = { group: TERRAFORM_GROUP, verbs: WORKSPACE_REQUEST_VERBS };

const MINUTE_MS = 60_000;
const NO_SERVER_REQUEUE_MS = 30_000;
/** The default drift check schedule. */
const DRIFT_DEFAULTS = { intervalMinutes: 1440, start: '07:00:00', end: '22:00:00', zone: 'UTC' } as const;
const MAX_PLANS = 5;

/** Builds the desired state that is sent to a workspace's workflow. */
export function buildWorkspaceDesired(
  { spec }: Pick<Workspace, 'spec'>,
  { killAfterMs }: Pick<IacSettings, 'killAfterMs'>,
): WorkspaceDesired {
  const isChecked = spec.driftCheckEnabled !== false && spec.planOnly !== true;
  return {
    ...(spec.locked === true && { locked: { reason: lockReason(spec) } }),
    maxConcurrentPlans: spec.maxConcurrentPlans ?? MAX_PLANS,
    ...(killAfterMs !== TF_TIMES.kill && { times: { kill: killAfterMs } }),
    ...(spec.deletionPolicy !== undefined && { deletionPolicy: spec.deletionPolicy }),
    ...(isChecked && {
      drift: {
        intervalMs: (spec.driftCheckInterval ?? DRIFT_DEFAULTS.intervalMinutes) * MINUTE_MS,
        startTime: spec.driftCheckStartTime ?? DRIFT_DEFAULTS.start,
        endTime: spec.driftCheckEndTime ?? DRIFT_DEFAULTS.end,
        timeZone: spec.driftCheckTimeZone ?? DRIFT_DEFAULTS.zone,
      },
    }),
  };
}

export const lockReason = ({ lockReason: reason }: Workspace['spec']): string => reason ?? 'no reason given';

/** Parses a duration from a spec into milliseconds. */
export const durationMsOrDefault = (text: string | undefined, fallback: string): number =>
  parseDuration(text ?? fallback) ?? parseDuration(fallback) ?? 0;

/** @param isBlocked whether the deletion of a terminating workspace is still blocked (T3.7) */
export function createWorkspaceKind(
  deps: IacDeps,
  isBlocked: (workspace: Workspace) => boolean,
): EntityKind<Workspace> {
  const { caches, cluster, writer } = deps;
  return {
    words: { one: 'workspace', several: 'workspaces' },
    workflowType: TF_WORKFLOWS.workspace,
    taskQueue: taskQueues(cluster).worker,
    idPrefix: workspaceIdPrefix(cluster),
    finalizer: IAC_FINALIZERS.workspace,
    view(workspace) {
      const { metadata, status } = workspace;
      const requests = requestIds(metadata, {
        rules: WORKSPACE_REQUESTS,
        allowUnverified: deps.settings.allowUnverified,
      });
      const isForced = metadata.annotations?.[IAC_ANNOTATIONS.forceDelete] === 'true';
      const isTerminating = metadata.deletionTimestamp !== undefined;
      return {
        ...(status?.temporal !== undefined && { recorded: status.temporal }),
        over: false,
        // While its deletion is blocked, a workspace is reconciled like any other.
        deleting: isTerminating && (isForced || !isBlocked(workspace)),
        held: metadata.finalizers?.includes(IAC_FINALIZERS.workspace) ?? false,
        ...(status?.observedGeneration !== undefined && { observed: status.observedGeneration }),
        forceRelease: isForced,
        isIdle:
          !isTerminating &&
          status?.observedGeneration === metadata.generation &&
          status?.lock === undefined &&
          requests.length === 0 &&
          deps.runIndex
            .of(metadata.namespace, metadata.name)
            .every((run) => isTerminalRunPhase(run.status?.phase)),
        deliveries: requestDeliveries(deps.workflows, REQUEST_UPDATE, requests),
      };
    },
    desired: (workspace) => ({ spec: buildWorkspaceDesired(workspace, deps.settings) }),
    prepareStart: () =>
      Promise.resolve(
        deps.server === undefined ? { kind: 'wait', ms: NO_SERVER_REQUEUE_MS } : { kind: 'start' },
      ),
    withEpoch: ({ status }, temporal) => ({ ...status, state: status?.state ?? 'created', temporal }),
    withEnd: () => undefined,
    async showFailingActivity(workspace, failure) {
      await writer.status(caches.workspaces, refOf(workspace), ({ status }) =>
        withFailingActivity(status, failure, { resumed: 'Idle', now: deps.now() }),
      );
    },
    async held(workspace, reason, message) {
      await writer.status(caches.workspaces, refOf(workspace), ({ status, metadata }) =>
        withWaits(status ?? {}, [{ reason, message }], { generation: metadata.generation, now: deps.now() }),
      );
    },
  };
}

/** Defines how updates from a workspace's workflow are mirrored into status. */
export function workspaceProjection(deps: Pick<IacDeps, 'now'>): EntityProjection<Workspace> {
  return {
    merge: ({ status, metadata }, update) =>
      mergeWorkspaceStatus(status, update as TfWorkspaceUpdate, {
        generation: metadata.generation,
        now: deps.now(),
      }),
    mark: ({ status }) => status?.mirrored,
    withMark: (status, _, mirrored) => ({ ...status, mirrored }),
    recordable: () => false,
  };
}

/** Merges a workflow update into status. The lock and state version come from the server instead. Pure. */
export function mergeWorkspaceStatus(
  status: WorkspaceStatus | undefined,
  update: TfWorkspaceUpdate,
  at: { generation: number | undefined; now: Date },
): WorkspaceStatus {
  const { state, currentRun, waitingRuns, waiting, observedGeneration } = update;
  const { currentRun: before, ...rest } = status ?? {};
  const known = WORKSPACE_STATES.find((each) => each === state);
  const run = currentRun === undefined ? before : (currentRun ?? undefined);
  const next: WorkspaceStatus = {
    ...rest,
    ...(known !== undefined && { state: known }),
    ...(run !== undefined && { currentRun: run }),
    ...(waitingRuns !== undefined && { waitingRuns }),
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  if (waiting === undefined) return next;
  return withWaits(next, waiting === null ? [] : [waiting], at) ?? next;
}
