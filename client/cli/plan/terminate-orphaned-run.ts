/** Terminates a stuck run whose execution was deleted. Only its plan still refers to the run. */
import { clusterId } from '../../../api/core/cluster-id.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { readClusterUid } from '../../../kube/cluster-id.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { ClusterConnection } from '../core/cluster.js';
import { confirmAction } from '../core/confirm.js';
import type { CommandContext } from '../core/context.js';
import { EXIT } from '../core/exit-codes.js';
import { onInterrupt } from '../core/interrupt.js';
import { printValue, withoutManagedFields } from '../core/output.js';
import type { OutputFormat } from '../core/output-format.js';
import { getObject, listObjects, buildNotFoundError } from './resources.js';
import { openTemporal } from './temporal.js';

const POLL_INTERVAL_MS = 1_000;

/**
 * Terminates the run of a deleted execution and waits until its plan is unlocked. The bridge first settles the run's
 * interrupted actions.
 *
 * @throws CliError if no plan is locked by an execution with that name
 */
export async function terminateOrphanedRun(
  context: CommandContext,
  cluster: ClusterConnection,
  name: string,
  options: { yes?: boolean; output?: OutputFormat },
): Promise<number> {
  const { kube, namespace } = cluster;
  const { terminal, formatCommand } = context;
  const plan = (await listObjects(kube, 'DRPlan', namespace)).find(
    (one) => findHolder(one, name) !== undefined,
  );
  const uid = plan && findHolder(plan, name)?.uid;
  if (plan === undefined || uid === undefined)
    throw await buildNotFoundError(kube, ['DRPlanExecution'], { namespace, name, formatCommand });
  const workflowId = runWorkflowId({
    cluster: clusterId(await readClusterUid(kube)),
    namespace,
    name,
    uid,
  });
  await confirmAction(
    terminal,
    {
      question: `Terminate the run of execution ${name}?`,
      facts: [
        ['context', `${cluster.context} (${kube.server})`],
        ['namespace', namespace],
        ['plan', plan.metadata.name],
        ['execution', `${name} (deleted; its run still locks the plan)`],
        ['ends', `the run "${workflowId}" in Temporal, without graceful cancellation`],
        ['then', 'its interrupted actions are settled, and the plan is unlocked'],
      ],
    },
    options.yes === true,
  );
  const temporal = await openTemporal(context, cluster, buildExecutionStub(plan, name, uid));
  try {
    const sent = await temporal.runs.terminate(workflowId, 'asked for with "drover cancel --terminate"');
    terminal.note(
      `${sent === 'accepted' ? 'terminated' : 'already finished:'} ${workflowId}; settling its interrupted actions`,
    );
  } finally {
    await temporal.close();
  }
  return waitForPlanUnlock(context, cluster, { plan, uid, output: options.output });
}

async function waitForPlanUnlock(
  context: CommandContext,
  { kube, namespace }: ClusterConnection,
  { plan, uid, output }: { plan: DRPlan; uid: string; output: OutputFormat | undefined },
): Promise<number> {
  const { terminal, formatCommand } = context;
  const { name } = plan.metadata;
  const interrupt = onInterrupt();
  try {
    while (!interrupt.interrupted()) {
      const now = await getObject(kube, 'DRPlan', namespace, name, formatCommand);
      if (now.status?.currentExecution?.uid !== uid && now.status?.currentDrill?.uid !== uid) {
        terminal.note(`plan ${namespace}/${name} is unlocked`);
        if (output !== undefined) await printValue(terminal, withoutManagedFields(now), output);
        return EXIT.ok;
      }
      await sleepUnlessAborted(POLL_INTERVAL_MS, interrupt.signal);
    }
  } finally {
    interrupt.dispose();
  }
  terminal.note(`detached; the bridge continues. To check again: ${formatCommand(`describe plan/${name}`)}`);
  return EXIT.interrupted;
}

const findHolder = ({ status }: DRPlan, name: string): { uid?: string | undefined } | undefined =>
  [status?.currentExecution, status?.currentDrill].find((holder) => holder?.name === name);

/** Builds a minimal execution with just enough status to locate its Temporal. */
function buildExecutionStub(plan: DRPlan, name: string, uid: string): DRPlanExecution {
  const { executionHistory = [], drillHistory = [] } = plan.status ?? {};
  const record = [...executionHistory, ...drillHistory].find((one) => one.uid === uid);
  return {
    metadata: { name },
    spec: { planRef: plan.metadata.name, operationType: 'Execute' },
    ...(record?.temporal !== undefined && { status: { phase: 'Running', temporal: record.temporal } }),
  } as DRPlanExecution;
}
