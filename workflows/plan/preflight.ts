import {
  ActivityCancellationType,
  ActivityFailure,
  isCancellation,
  proxyActivities,
} from '@temporalio/workflow';
import type { ActivityOptions } from '@temporalio/workflow';
import { taskQueues } from '../core/contract.js';
import type { RunIdentity } from './contract.js';
import { PREFLIGHT_MS } from './contract/preflight.js';
import type { PreflightActivities, PreflightOutcome, RiskCheckTask } from './contract/preflight.js';
import { SERVER_GRACE_MS } from './options.js';
import type { ConsentRefusal } from '../../api/plan/consent.js';

/** A preflight has no effect to settle, so a cancel does not wait for it and a lost attempt is simply repeated. */
export const preflightActivityOptions = (taskQueue: string): ActivityOptions => ({
  taskQueue,
  startToCloseTimeout: PREFLIGHT_MS + SERVER_GRACE_MS,
  heartbeatTimeout: '15s',
  cancellationType: ActivityCancellationType.TRY_CANCEL,
  retry: { initialInterval: '1s', maximumInterval: '30s', maximumAttempts: 10 },
  summary: 'preflight',
});

const openActivities = ({ cluster }: RunIdentity): PreflightActivities =>
  proxyActivities<PreflightActivities>(preflightActivityOptions(taskQueues(cluster).worker));

/**
 * Checks every action of a run without running it.
 *
 * @throws if the current scope is cancelled; `isCancellation` recognizes the error
 */
export async function runPreflight(run: RunIdentity): Promise<PreflightOutcome> {
  try {
    return await openActivities(run).preflight({ run });
  } catch (error) {
    if (isCancellation(error) || !(error instanceof ActivityFailure)) throw error;
    const cause = error.cause?.message ?? error.message;
    return { kind: 'failed', reason: 'PreflightFailed', message: `the preflight did not finish: ${cause}` };
  }
}

/** A check that fails or is cancelled refuses nothing. Each step checks again before it deletes. */
export const runRiskCheck = ({
  run,
  staleData,
  nestedChecks,
}: RiskCheckTask): Promise<ConsentRefusal | undefined> =>
  openActivities(run)
    .checkRisks({ run, staleData, nestedChecks })
    .catch((error: unknown) => {
      if (isCancellation(error) || error instanceof ActivityFailure) return undefined;
      throw error;
    });
