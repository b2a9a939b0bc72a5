import { userInfo } from 'node:os';
import { errorMessage } from '../../../../api/core/errors.js';
import type { CancelKind } from '../../../../api/core/cancel.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { requestCancel } from '../../../shared/executions.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { getObject, keyFor } from '../resources.js';
import type { KubeClient } from '../../../../kube/client.js';
import { terminateOrphanedRun } from '../terminate-orphaned-run.js';
import { watchExecution } from '../watch-execution.js';
import { openTemporal, workflowIdOf } from '../temporal.js';
import { parseExecutionArgument } from '../name-argument.js';

/** Options of `drover cancel`. */
export interface CancelOptions {
  reason?: string;
  force?: boolean;
  terminate?: boolean;
  temporalLost?: boolean;
  yes?: boolean;
  output?: OutputFormat;
}

/** Cancels or terminates a run. */
export async function runCancelCommand(
  context: CommandContext,
  text: string,
  options: CancelOptions,
): Promise<number> {
  const name = parseExecutionArgument(text);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const isTermination = options.terminate === true;
  const key = keyFor('DRPlanExecution', namespace, name);
  if (isTermination && (await kube.get(key)) === undefined)
    return terminateOrphanedRun(context, cluster, name, options);
  const execution = await getObject(kube, 'DRPlanExecution', namespace, name, context.formatCommand);
  const { spec, status } = execution;
  if (isTerminalExecution(status?.phase)) {
    throw new CliError(
      `execution "${name}" has already finished (${status?.phase}); there is nothing to cancel`,
      {
        hints:
          spec.operationType === 'Execute'
            ? [`to revert it: ${context.formatCommand(`revert ${name}`)}`]
            : [],
      },
    );
  }
  await confirmAction(
    context.terminal,
    {
      question: isTermination ? `Terminate execution ${name}?` : `Cancel execution ${name}?`,
      facts: [
        ['context', `${cluster.context} (${kube.server})`],
        ['namespace', namespace],
        ['plan', spec.planRef],
        ['execution', `${name}, ${spec.operationType}, ${status?.phase ?? 'Pending'}`],
        ...(options.reason === undefined ? [] : [['reason', options.reason] as const]),
        ...(isTermination ? TERMINATION_STEPS : []),
      ],
      ...(isTermination && { warnings: listTerminationWarnings(execution) }),
      ...(options.temporalLost === true && { warnings: TEMPORAL_LOST_WARNINGS }),
    },
    options.yes === true,
  );

  // Send the signal first: the annotation carries no reason, and only the first request is recorded.
  if (options.reason !== undefined || options.force === true)
    await sendCancelSignal(context, cluster, execution, options);
  const annotated = await requestCancel(kube, { namespace, name }, getCancelKind(options));
  if (isTermination) return awaitTermination(context, kube, annotated, options.output);
  context.terminal.note(`requested cancellation of ${namespace}/${name}`);
  context.terminal.note(`next: ${context.formatCommand(`watch ${name}`)}`);
  if (options.output !== undefined)
    await printValue(context.terminal, withoutManagedFields(annotated), options.output);
  return EXIT.ok;
}

const getCancelKind = ({ terminate = false, temporalLost = false }: CancelOptions): CancelKind =>
  terminate ? 'terminate' : temporalLost ? 'temporalLost' : 'cancel';

/** Nothing can be settled for a run that cannot be reached. */
const TEMPORAL_LOST_WARNINGS = [
  'if the recorded Temporal still exists, the run continues there: make sure that it is permanently lost',
  'actions that the run had started are not stopped: check their effects before the plan runs again',
];

/** The bridge's termination steps, in order. */
const TERMINATION_STEPS = [
  ['ends', 'the run in Temporal, without graceful cancellation; stages that still respond cancel themselves'],
  [
    'settles',
    'the actions in progress: each is located and stopped; one whose outcome is unknown becomes Interrupted',
  ],
  ['then', 'the execution fails with RunTerminated, and the plan is unlocked'],
] as const;

/** Reasons of the Progressing condition that mean a normal cancel cannot reach the run. */
const UNCANCELABLE_REASONS: ReadonlySet<string> = new Set(['WorkflowTaskFailing', 'NoWorker', 'Settling']);

function listTerminationWarnings({ metadata, spec, status }: DRPlanExecution): string[] {
  const reason = status?.conditions?.find(({ type }) => type === 'Progressing')?.reason ?? '';
  return [
    ...(UNCANCELABLE_REASONS.has(reason)
      ? []
      : [
          `the status shows that workers are still executing this run: "cancel ${metadata.name}" stops it gracefully`,
        ]),
    ...(spec.operationType === 'Revert' || spec.mode === 'Rollback'
      ? ['changes that are not undone yet remain; you can run the revert again']
      : []),
  ];
}

/** Watches the run until its termination is complete. */
async function awaitTermination(
  context: CommandContext,
  kube: KubeClient,
  { metadata }: DRPlanExecution,
  output: OutputFormat | undefined,
): Promise<number> {
  const { name, namespace = '', uid } = metadata;
  context.terminal.note(`requested termination of ${namespace}/${name}; settling its interrupted actions`);
  const key = { namespace, name, ...(uid !== undefined && { uid }) };
  const code = await watchExecution(context, kube, key, output, { isEnding: true });
  // A terminated run is expected to end as Failed.
  return code === EXIT.interrupted ? code : EXIT.ok;
}

async function sendCancelSignal(
  context: CommandContext,
  cluster: ClusterConnection,
  execution: DRPlanExecution,
  options: CancelOptions,
): Promise<void> {
  try {
    const workflowId = workflowIdOf(execution);
    const temporal = await openTemporal(context, cluster, execution);
    try {
      await temporal.runs.signalCancel(workflowId, {
        ...(options.reason !== undefined && { reason: options.reason }),
        ...(options.force === true && { force: true }),
        requestedBy: userInfo().username,
        via: 'Signal',
      });
    } finally {
      await temporal.close();
    }
  } catch (error) {
    // --force needs the signal. Otherwise the annotation still cancels the run, only without the reason.
    if (options.force === true) throw error;
    const why = errorMessage(error);
    context.terminal.note(context.terminal.noteStyle.warn(`the reason was not recorded: ${why}`));
  }
}
