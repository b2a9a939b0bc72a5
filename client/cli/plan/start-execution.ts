import { isTerminalExecution } from '../../../api/core/phase.js';
import { toAdmissionWarning } from '../../../api/plan/effects/attempts.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { isAlreadyExists, KubeError } from '../../../kube/error.js';
import { submitExecution } from '../../shared/executions.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { EXIT } from '../core/exit-codes.js';
import { printValue, withoutManagedFields } from '../core/output.js';
import type { OutputFormat } from '../core/output-format.js';
import { followExecution } from '../../shared/follow.js';
import { outcomeLines } from './render/outcome.js';
import { watchExecution } from './watch-execution.js';
import { printable } from '../../../api/core/text.js';
import { relayWarning } from '../../../api/core/warning.js';
import { confirmAction, type ConfirmationPrompt } from '../core/confirm.js';

type WantedExecution = { namespace: string; name: string; spec: DRPlanExecutionSpec };

/** Asks for confirmation and creates an execution. A dry run gets admission's warnings before the question. */
export async function confirmAndCreateExecution(
  { terminal }: CommandContext,
  kube: KubeClient,
  { wanted, prompt, yes }: { wanted: WantedExecution; prompt: ConfirmationPrompt; yes: boolean },
): Promise<DRPlanExecution> {
  const warnings = [...(prompt.warnings ?? [])];
  if (!yes && terminal.interactive)
    await createExecution(kube, wanted, {
      dryRun: true,
      onWarning: (text) => warnings.push(relayWarning(printable(text))),
    });
  await confirmAction(terminal, { ...prompt, warnings }, yes);
  return createExecution(kube, wanted, {
    onWarning(text) {
      if (!warnings.includes(relayWarning(printable(text))))
        terminal.note(`  ${terminal.noteStyle.warn(`warning: ${printable(text)}`)}`);
    },
  });
}

/**
 * Creates an execution.
 *
 * @throws CliError if an execution with that name already exists
 */
export async function createExecution(
  kube: KubeClient,
  wanted: WantedExecution,
  options: Parameters<typeof submitExecution>[2] = {},
): Promise<DRPlanExecution> {
  try {
    // The confirmation has these warnings itself, because a cluster may have no admission webhook.
    const onWarning = (text: string): void => {
      if (!text.startsWith(toAdmissionWarning(''))) options.onWarning?.(text);
    };
    return await submitExecution(kube, wanted, options.onWarning ? { ...options, onWarning } : options);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    throw new CliError(`execution "${wanted.name}" already exists in namespace ${wanted.namespace}`, {
      hints: ['pass a different --name, or omit it to generate one'],
      cause: error,
    });
  }
}

/** Longer than the bridge waits for the targets that it asks before a revert. */
const MAX_START_WAIT_MS = 20_000;
/** Longer than the check before the first write of a Planned run. */
export const MAX_CHECK_WAIT_MS = 40_000;

/** A proposal starts only after its approval. */
export const isCheckedFirst = (spec: DRPlanExecutionSpec): boolean =>
  spec.operationType === 'Execute' &&
  (spec.runMode ?? 'Planned') === 'Planned' &&
  spec.continueExecutionRef === undefined &&
  spec.approval === undefined;

export const isPastCheck = ({ status = {} }: DRPlanExecution): boolean =>
  isTerminalExecution(status.phase) ||
  status.waitingFor !== undefined ||
  status.stageStatuses?.some(({ phase }) => phase === 'Running') === true;

/**
 * The bridge checks a revert or a continuation after admission, and a Planned run checks itself, so this waits for that decision.
 *
 * @returns the execution, if it has been refused
 */
async function waitForRefusal(
  { terminal }: CommandContext,
  { kube, namespace }: ClusterConnection,
  { metadata: { name, uid }, spec }: DRPlanExecution,
): Promise<DRPlanExecution | undefined> {
  const checksItself = isCheckedFirst(spec);
  const isChecked =
    spec.operationType === 'Revert' || (spec.continueExecutionRef && spec.accept) !== undefined;
  if (!isChecked && !checksItself) return undefined;
  const signal = AbortSignal.timeout(checksItself ? MAX_CHECK_WAIT_MS : MAX_START_WAIT_MS);
  try {
    for await (const event of followExecution(kube, { namespace, name, uid }, signal)) {
      if (event.kind !== 'state') break;
      const { phase, reason, temporal } = event.execution.status ?? {};
      if (phase === 'Failed' && (temporal === undefined || reason === 'Refused')) return event.execution;
      if (checksItself ? isPastCheck(event.execution) : phase !== undefined) return undefined;
    }
  } catch (error) {
    // The execution exists, also for a user who may not watch it.
    if (!(error instanceof KubeError)) throw error;
  }
  terminal.note('it is not known to have passed its checks, and may still be refused');
  return undefined;
}

/** Reports that an execution was created, and watches it if requested. */
export async function reportCreatedExecution(
  context: CommandContext,
  cluster: ClusterConnection,
  execution: DRPlanExecution,
  options: { watch?: boolean; output?: OutputFormat; strict?: boolean },
): Promise<number> {
  const { metadata } = execution;
  context.terminal.note(`created execution ${metadata.namespace}/${metadata.name}`);
  if (execution.spec.approval !== undefined)
    context.terminal.note(
      `it starts after an approver runs: ${context.formatCommand(`approve ${metadata.name}`)}`,
    );
  if (options.watch === true) {
    return watchExecution(
      context,
      cluster.kube,
      {
        namespace: cluster.namespace,
        name: metadata.name,
        ...(metadata.uid !== undefined && { uid: metadata.uid }),
      },
      options.output,
      { strict: options.strict },
    );
  }
  const refused = await waitForRefusal(context, cluster, execution);
  if (refused !== undefined) {
    const { terminal, formatCommand, now } = context;
    for (const line of outcomeLines(refused, { style: terminal.noteStyle, formatCommand, now: now() }))
      terminal.note(line);
    if (options.output !== undefined)
      await printValue(terminal, withoutManagedFields(refused), options.output);
    return EXIT.runFailed;
  }
  context.terminal.note(`next: ${context.formatCommand(`watch ${metadata.name}`)}`);
  if (options.output !== undefined)
    await printValue(context.terminal, withoutManagedFields(execution), options.output);
  return EXIT.ok;
}
