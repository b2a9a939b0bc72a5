/** Verifies that the calling workflow is the one that the bridge started for a run (T2.6). */
import { ApplicationFailure } from '@temporalio/common';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { ObjectRef } from '../../../workflows/core/contract.js';
import { runWorkflowIdForms } from '../../../workflows/terraform/contract.js';
import type { CachedRun, IacDeps } from '../types.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { createFirstRunIdResolver } from '../../../runtime/temporal/first-runs.js';

export interface TfRunCallerVerifier {
  /**
   * @returns the current run, or undefined if it was deleted
   * @throws ApplicationFailure `NotSealed` for any other caller, or a retryable one while the run's start is not
   *   recorded yet
   */
  verify(object: ObjectRef): Promise<CachedRun | undefined>;
}

/** @param deps.caller returns the calling workflow as reported by Temporal, or undefined if there is none */
export function createTfRunCallerVerifier(
  deps: Pick<IacDeps, 'caches' | 'cluster' | 'kube' | 'workflows'> & {
    caller: () => { workflowId: string; runId: string } | undefined;
  },
): TfRunCallerVerifier {
  const { caches, cluster, kube, workflows } = deps;
  const firstRunOf = createFirstRunIdResolver(workflows);

  async function find({ namespace, name, uid }: ObjectRef): Promise<CachedRun | undefined> {
    const cached = caches.runs.get(namespace, name);
    if (cached?.metadata.uid === uid && cached.status?.temporal !== undefined && cached.stub === undefined)
      return cached;
    const key = { apiVersion: TERRAFORM_API, kind: 'TerraformRun', namespace, name };
    const live = await kube.get<CachedRun>(key);
    return live?.metadata.uid === uid ? live : undefined;
  }

  return {
    async verify(object) {
      const refuse = (why: string): never => {
        throw ApplicationFailure.nonRetryable(`run ${object.namespace}/${object.name}: ${why}`, 'NotSealed');
      };
      const caller = deps.caller();
      if (caller === undefined || !runWorkflowIdForms(cluster, object).includes(caller.workflowId))
        return refuse(`the caller "${caller?.workflowId ?? ''}" is not this run's workflow`);
      const run = await find(object);
      if (run === undefined) return undefined;
      const recorded = run.status?.temporal;
      if (recorded === undefined) {
        if (isTerminalRunPhase(run.status?.phase)) return refuse('it ended without starting a workflow');
        throw ApplicationFailure.retryable(
          `the start of run ${object.namespace}/${object.name} is not recorded yet`,
          'NotRecorded',
        );
      }
      if ((await firstRunOf(caller)) !== recorded.runId)
        return refuse(`${caller.runId} does not descend from the workflow run that the bridge started`);
      return run;
    },
  };
}
