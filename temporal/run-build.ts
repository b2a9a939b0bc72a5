import type { WorkflowExecutionDescription } from '@temporalio/client';

/** The worker build that has executed a workflow so far. */
export interface RunBuild {
  deploymentName: string;
  buildId: string;
  /** Whether only this build may execute the workflow. */
  isPinned: boolean;
}

/** VERSIONING_BEHAVIOR_PINNED */
const PINNED = 1;

/** Undefined if the workers report no build, or if no worker has processed a task of the workflow yet. */
export function readRunBuild({
  workflowExecutionInfo,
}: WorkflowExecutionDescription['raw']): RunBuild | undefined {
  const { versioningInfo, mostRecentWorkerVersionStamp, workerDeploymentName } = workflowExecutionInfo ?? {};
  const override = versioningInfo?.versioningOverride ?? undefined;
  const own = versioningInfo?.deploymentVersion;
  // Temporal stores the build of unversioned workers in a different field.
  const buildId = override?.pinned?.version?.buildId ?? own?.buildId ?? mostRecentWorkerVersionStamp?.buildId;
  const deploymentName =
    override?.pinned?.version?.deploymentName ?? own?.deploymentName ?? workerDeploymentName;
  if (!buildId || !deploymentName) return undefined;
  const isPinned =
    override === undefined ? Number(versioningInfo?.behavior) === PINNED : Boolean(override.pinned);
  return { deploymentName, buildId, isPinned };
}
