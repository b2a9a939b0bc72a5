/** The activity that calls a git host for the bridge (T24). */
import { ApplicationFailure } from '@temporalio/common';
import type { Sealer } from '../../../api/core/seal.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { TfVcsActivities, VcsResult, VcsTask } from '../../../workflows/terraform/contract/vcs.js';
import type { OutboundDeps } from '../../core/http-exchange.js';
import { createAccountReader, type ClusterReader } from '../fetch/account.js';
import { NotFetched } from '../fetch/not-fetched.js';
import { refusedAnswer } from '../refusals.js';
import { withHeartbeats } from '../watch.js';
import { checkBranch } from './check-branch.js';
import { sendCommitStatus, type StatusDeps } from './commit-status.js';

export interface VcsDeps extends OutboundDeps, StatusDeps {
  gitEgress: OutboundDeps['egress'];
  cluster: ClusterReader;
  sealer: Sealer;
  env: NodeJS.ProcessEnv;
}

export const createVcsActivities = (deps: VcsDeps): TfVcsActivities => ({
  async tfCallGitHost({ task, seal }) {
    const verified = await deps.sealer.verify('vcs', { task }, seal);
    if (verified.kind === 'unknownKey')
      throw new Error(`the task was sealed with key "${verified.keyId}", which is not in the keyring`);
    if (verified.kind === 'wrong')
      throw ApplicationFailure.nonRetryable('the task was not sealed by a bridge', 'NotSealed');
    const result = await withHeartbeats((signal) => runTask(deps, task, signal));
    return { result, seal: deps.sealer.seal('vcs', { id: task.id, result }) };
  },
});

async function runTask(deps: VcsDeps, task: VcsTask, signal: AbortSignal): Promise<VcsResult> {
  try {
    const context = { ...deps, reader: createAccountReader(deps.cluster, task, signal), signal };
    return await (task.kind === 'check'
      ? checkBranch(task, { ...context, egress: deps.gitEgress })
      : sendCommitStatus(task, context));
  } catch (error) {
    if (error instanceof OperationRefused) return refusedAnswer(error.reason, error.message);
    if (error instanceof NotFetched) return refusedAnswer('FetchFailed', error.message);
    throw error;
  }
}
