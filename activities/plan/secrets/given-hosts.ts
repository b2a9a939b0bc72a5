/** Finds the hosts of an attempt that the plan's author has not fixed (S8.12). */
import { SHARED_REVISION } from '../../../api/core/release.js';
import { describeGivenHost } from '../../../api/core/allowed-hosts.js';
import { sendsCredentialsToVariableHost } from '../../../api/plan/hosts/credential-routes.js';
import { listGivenHosts, type WorkflowUse } from '../../../api/plan/hosts/given-hosts.js';
import type { PermanentFailure } from '../../core/attempt-failure.js';
import { refuseAction } from '../attempt/failure.js';
import type { Attempt } from '../attempt/handler.js';

/** @throws SnapshotError, KubeError */
export async function readWorkflowUse({ task, snapshots }: Attempt): Promise<WorkflowUse | undefined> {
  const { run, at } = task;
  // A run of an earlier release finishes, and is undone, with the changes that it has accepted.
  const overrides = ((run.target ?? run).revision ?? 0) > SHARED_REVISION ? task.overrides : undefined;
  return snapshots && { snapshot: await snapshots.read(run.snapshot), at, overrides };
}

/** @throws SnapshotError, KubeError */
export async function readGivenHosts(attempt: Attempt): Promise<string[]> {
  const { action, scope } = attempt;
  const use = sendsCredentialsToVariableHost(action) ? await readWorkflowUse(attempt) : undefined;
  return use === undefined ? [] : listGivenHosts(use, action, scope).map(({ host }) => host);
}

/** Checks a credential that has no `allowed-hosts`. A policy that lists hosts is enforced when the request is sent. */
export async function checkHostIsFixed(
  shown: string,
  host: string,
  attempt: Attempt,
): Promise<PermanentFailure | undefined> {
  if (attempt.policy.listsHosts === true || !(await readGivenHosts(attempt)).includes(host)) return undefined;
  return refuseAction('SecretHostRefused', describeGivenHost(shown, host));
}
