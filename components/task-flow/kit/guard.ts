import { setTimeout as sleep } from 'node:timers/promises';
import { Context } from '@temporalio/activity';
import { parseEpochAnnotation } from '../../../api/core/epoch-annotation.js';
import type { ActivityGuard } from '../../../api/task-flow/guard.js';
import type { FlowObject } from '../../../api/task-flow/kind.js';
import { isAbandoned } from '../../../api/task-flow/annotations.js';
import { TaskError } from '../../../api/task-flow/outcomes.js';
import type { Lease } from '../../../kube/previous-controller.js';
import { createFirstRunIdResolver } from '../../../runtime/temporal/first-runs.js';
import type { KubeClient } from '../../../kube/client.js';
import type { OperatorDependencies } from './component.js';

/**
 * Delays between reads, in milliseconds. A workflow's first call can arrive before the annotation that names it is
 * written.
 */
const ANNOTATION_WAITS = [0, 50, 200];
/** Half of the heartbeat timeout. A response that takes longer may be stale. */
const MAX_FENCE_MS = 4000;
const MAX_LEASE_AGE_MS = 5000;

export function createActivityGuard(
  {
    kube,
    operator,
    temporal: { client },
    workflows,
  }: Pick<OperatorDependencies, 'kube' | 'operator' | 'workflows'> & {
    temporal: Pick<OperatorDependencies['temporal'], 'client'>;
  },
  leaseNamespace?: string,
): ActivityGuard {
  const lease = operator.replaces?.lease;
  const firstRunOf = createFirstRunIdResolver(workflows);
  return {
    async admit(kind, { namespace, name, uid }) {
      const caller = Context.current().info.workflowExecution;
      if (caller === undefined) return { kind: 'foreign' };
      for (const ms of ANNOTATION_WAITS) {
        if (ms > 0) await sleep(ms);
        const object = await kube.get<FlowObject>({
          apiVersion: kind.apiVersion,
          kind: kind.kind,
          namespace,
          name,
        });
        if (object === undefined || object.metadata.uid !== uid || isAbandoned(kind, object))
          return { kind: 'gone' };
        const recorded = parseEpochAnnotation(object.metadata);
        if (recorded?.workflowId !== caller.workflowId) continue;
        if (recorded.firstRunId === caller.runId || recorded.firstRunId === (await firstRunOf(caller)))
          return { kind: 'own', object };
      }
      return { kind: 'foreign' };
    },
    async fence() {
      const deadline = Date.now() + MAX_FENCE_MS;
      const { taskToken } = Context.current().info;
      const isAwaited = await client
        .withDeadline(deadline, () => client.activity.heartbeat(taskToken))
        .then(
          () => true,
          () => false,
        );
      if (!isAwaited || Date.now() > deadline)
        throw new TaskError(
          'stalled',
          'TemporalUnreachable',
          'Temporal did not confirm that this attempt is still current',
        );
    },
    checkReplacedController: createReplacedControllerCheck(
      kube,
      lease && { ...lease, namespace: leaseNamespace ?? lease.namespace },
    ),
  };
}

/** Reads one Lease in one namespace. Anyone who can write that Lease can stop the operator. */
function createReplacedControllerCheck(
  kube: KubeClient,
  lease: { namespace: string; name: string } | undefined,
): ActivityGuard['checkReplacedController'] {
  let last = { at: -Infinity, isHeld: false };
  return async () => {
    if (lease === undefined) return undefined;
    const at = Date.now();
    if (at - last.at >= MAX_LEASE_AGE_MS) {
      const found = await kube.get<Lease>({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', ...lease });
      const { holderIdentity = '', renewTime = '', leaseDurationSeconds = 15 } = found?.spec ?? {};
      last = {
        at,
        isHeld: holderIdentity !== '' && Date.parse(renewTime) + leaseDurationSeconds * 1000 > kube.now(),
      };
    }
    return last.isHeld
      ? `OriginalControllerRunning: another controller holds the Lease ${lease.namespace}/${lease.name}; stop it first`
      : undefined;
  };
}
