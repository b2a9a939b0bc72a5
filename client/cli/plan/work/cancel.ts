import { userInfo } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { FORCED_CANCEL } from '../../../../api/plan/steering/request.js';
import { errorMessage } from '../../../../api/core/errors.js';
import type { CancelKind } from '../../../../api/core/cancel.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { UNCANCELABLE_REASONS } from '../../../../api/plan/view/cancel-operations.js';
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

  const annotated = await requestCancel(
    kube,
    { namespace, name },
    { kind: getCancelKind(options), reason: options.reason },
  );
  if (options.reason !== undefined || options.force === true)
    await ensureDelivery(context, cluster, execution, options);
  if (isTermination) return awaitTermination(context, kube, annotated, options.output);
  context.terminal.note(`requested cancellation of ${namespace}/${name}`);
  context.terminal.note(`next: ${context.formatCommand(`watch ${name}`)}`);
  if (options.output !== undefined)
    await printValue(context.terminal, withoutManagedFields(annotated), options.output);
  return EXIT.ok;
}

const getCancelKind = (options: CancelOptions): CancelKind =>
  (['terminate', 'temporalLost', 'force'] as const).find((kind) => options[kind] === true) ?? 'cancel';

/** Nothing can be settled for a run that cannot be reached. */
const TEMPORAL_LOST_WARNINGS = [
  asWarning(
    'TemporalLost',
    'if the recorded Temporal still exists, the run continues there: make sure that it is permanently lost',
  ),
  asWarning(
    'TemporalLost',
    'actions that the run had started are not stopped: check their effects before the plan runs again',
  ),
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

function listTerminationWarnings({ metadata, spec, status }: DRPlanExecution): Warning[] {
  const reason = status?.conditions?.find(({ type }) => type === 'Progressing')?.reason ?? '';
  return [
    ...(UNCANCELABLE_REASONS.has(reason)
      ? []
      : [
          asWarning(
            'Terminated',
            `the status shows that workers are still executing this run: "cancel ${metadata.name}" stops it gracefully`,
          ),
        ]),
    ...(spec.operationType === 'Revert' || spec.mode === 'Rollback'
      ? [asWarning('Terminated', 'changes that are not undone yet remain; you can run the revert again')]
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

const DELIVERY_WAIT_MS = 5_000;
const DELIVERY_POLL_MS = 100;

/** Falls back to Temporal's signal if the bridge does not pass the request on, because it is down. */
async function ensureDelivery(
  context: CommandContext,
  cluster: ClusterConnection,
  execution: DRPlanExecution,
  options: CancelOptions,
): Promise<void> {
  const { note, noteStyle } = context.terminal;
  const key = keyFor('DRPlanExecution', cluster.namespace, execution.metadata.name);
  note('waiting for the run to record the request');
  for (const deadline = Date.now() + DELIVERY_WAIT_MS; Date.now() < deadline; await sleep(DELIVERY_POLL_MS)) {
    const {
      phase,
      cancelRequest,
      interventions = [],
    } = (await cluster.kube.get<DRPlanExecution>(key))?.status ?? {};
    const record =
      options.force === true ? interventions.find(({ id }) => id === FORCED_CANCEL) : cancelRequest;
    if (record === undefined && !isTerminalExecution(phase)) continue;
    if (options.reason !== undefined && (record ?? cancelRequest)?.reason !== options.reason)
      note(
        noteStyle.warn(
          `status has not recorded this reason in full; annotation ${ANNOTATIONS.cancelReason} has it`,
        ),
      );
    return;
  }
  await sendCancelSignal(context, cluster, execution, options);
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
    const message = `the request is stored, but the run has not confirmed it, and it cannot be sent directly: ${errorMessage(error)}`;
    // The user must not believe that a rollback has stopped.
    if (options.force === true)
      throw new CliError(message, {
        hints: [`check the bridge: ${context.formatCommand('doctor')}`],
        cause: error,
      });
    context.terminal.note(context.terminal.noteStyle.warn(message));
  }
}
