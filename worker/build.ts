/** Identifies the workers of this process among the builds that poll the same task queues. */
import type { WorkerOptions } from '@temporalio/worker';
import { defaultBuildName } from '../runtime/build-name.js';
import { packageVersion } from '../runtime/package-version.js';

export interface WorkerBuild {
  /** The Temporal Worker Deployment, which contains all worker builds of one cluster. */
  deploymentName: string;
  buildId: string;
  /** Whether runs started on this build stay on it. */
  pinsRuns: boolean;
}

/**
 * Derives the deployment name and build ID.
 *
 * @param options.cluster first eight characters of the kube-system namespace's UID
 * @param options.bundle the workflow code, which alone determines whether a run can be replayed
 */
export function resolveWorkerBuild(options: {
  cluster: string;
  bundle: string;
  buildId?: string | undefined;
  deploymentName?: string | undefined;
  pinsRuns: boolean;
}): WorkerBuild {
  const { cluster, bundle, buildId, deploymentName, pinsRuns } = options;
  return {
    deploymentName: deploymentName ?? `drover-${cluster}`,
    buildId: buildId ?? defaultBuildName(packageVersion(), bundle),
    pinsRuns,
  };
}

/** The build information that workers report to Temporal. Without pinning, it is informational only. */
export function deploymentOptions({
  deploymentName,
  buildId,
  pinsRuns,
}: WorkerBuild): Required<Pick<WorkerOptions, 'workerDeploymentOptions'>> {
  const version = { deploymentName, buildId };
  return {
    workerDeploymentOptions: pinsRuns
      ? { version, useWorkerVersioning: true, defaultVersioningBehavior: 'PINNED' }
      : { version, useWorkerVersioning: false },
  };
}
