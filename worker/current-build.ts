import type { Client } from '@temporalio/client';
import { isGrpcServiceError } from '@temporalio/client';
import type { Logger } from 'pino';
import { sleepUnlessAborted } from '../runtime/poll.js';
import type { WorkerBuild } from './build.js';

/** Temporal learns of a build only shortly after its workers start polling. */
const RETRY_MS = 1_000;
/** A warning is logged after this many failed attempts. */
const WARN_AFTER_TRIES = 10;

type Service = Pick<
  Client['workflowService'],
  'describeWorkerDeployment' | 'setWorkerDeploymentCurrentVersion'
>;

/**
 * Makes this build the current version, so that it starts new runs, unless it has been current before. In that case it
 * was replaced or an administrator chose another build. Workers can therefore be restarted in any order.
 *
 * @param options.signal stops the retries
 */
export async function makeBuildCurrent(
  service: Service,
  { deploymentName, buildId }: WorkerBuild,
  options: { namespace: string; identity: string; log: Logger; signal: AbortSignal },
): Promise<void> {
  const { namespace, identity, log, signal } = options;
  const build = { deployment: deploymentName, build: buildId };

  /** @returns whether there is nothing left to do */
  async function attempt(): Promise<boolean> {
    const { workerDeploymentInfo: known, conflictToken } = await service.describeWorkerDeployment({
      namespace,
      deploymentName,
    });
    const own = known?.versionSummaries?.find(
      ({ deploymentVersion }) => deploymentVersion?.buildId === buildId,
    );
    if (own === undefined) return false;
    const current = known?.routingConfig?.currentDeploymentVersion?.buildId ?? undefined;
    if (current === buildId) return true;
    // Which of these fields is set depends on the server version.
    if (own.lastCurrentTime ?? own.firstActivationTime ?? own.lastDeactivationTime) {
      log.info(
        { ...build, current },
        'another build now starts new runs; this build only continues its existing runs',
      );
      return true;
    }
    // If another build starts at the same moment, the conflict token is stale and the whole attempt is repeated.
    await service.setWorkerDeploymentCurrentVersion({
      namespace,
      deploymentName,
      buildId,
      conflictToken,
      identity,
    });
    log.info({ ...build, before: current }, 'this build now starts new runs');
    return true;
  }

  for (let tries = 1; !signal.aborted; tries += 1) {
    try {
      if (await attempt()) return;
      if (tries === WARN_AFTER_TRIES)
        log.warn(build, 'this build is not registered in Temporal yet; retrying');
    } catch (error) {
      if (!isGrpcServiceError(error)) throw error;
      if (tries === WARN_AFTER_TRIES)
        log.warn({ ...build, err: error }, 'cannot make this build current yet; retrying');
    }
    await sleepUnlessAborted(RETRY_MS, signal);
  }
}
