import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { KubeClient } from '../../../../kube/client.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { followObject } from '../../../shared/follow.js';
import { oneLine } from '../../core/render/text.js';
import { limitWatch } from '../../core/watch-limit.js';
import { printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { RUN_TYPE } from '../objects.js';
import { hasTfRunEnded } from '../plan-summary.js';
import { transitionLines } from './transitions.js';
import { findRequiredUserAction } from './waits.js';
import type { ClusterConnection } from '../../core/cluster.js';

export interface WatchOptions {
  output?: OutputFormat;
  /** Whether to keep watching while the run waits for user action. */
  throughWaits?: boolean;
  /** Whether the run has yet to process the answer that the user has just sent. */
  isAnswerPending?: (run: TerraformRun) => boolean;
}

/** How long to keep watching a run that needs user action, in case it is about to continue on its own. */
const USER_ACTION_GRACE_MS = 1500;
/** An answer that is refused after admission never appears in status, so the wait for it must end. */
const ANSWER_GRACE_MS = 60_000;

/**
 * Prints a line for every change to a run until it finishes or needs user action. Ctrl-C does not affect the run.
 *
 * @returns 0 if the run succeeded, 1 if it failed, 2 if it was cancelled, 5 if it needs user action, 124 after --timeout, 130 after Ctrl-C
 */
export async function watchTfRun(
  context: CommandContext,
  kube: KubeClient,
  key: { namespace: string; name: string; uid?: string },
  { output, throughWaits = false, isAnswerPending }: WatchOptions,
): Promise<number> {
  const { terminal } = context;
  const limit = limitWatch(context);
  const stop = new AbortController();
  limit.signal.addEventListener('abort', () => stop.abort(), { once: true });
  let timer: NodeJS.Timeout | undefined;
  let last: TerraformRun | undefined;
  try {
    for await (const event of followObject<TerraformRun>(kube, { ...key, type: RUN_TYPE }, stop.signal)) {
      if (event.kind === 'deleted')
        throw new CliError(`run ${key.namespace}/${key.name} was deleted while it was being watched`);
      if (event.kind === 'unreachable') {
        terminal.note(`${event.message}; trying again`);
        continue;
      }
      for (const line of transitionLines(last, event.object, terminal.outStyle)) {
        if (output === undefined) terminal.out(line);
        else terminal.note(line);
      }
      last = event.object;
      if (hasTfRunEnded(last)) break;
      clearTimeout(timer);
      if (!throughWaits && findRequiredUserAction(last) !== undefined)
        timer = setTimeout(
          () => stop.abort(),
          isAnswerPending?.(last) === true ? ANSWER_GRACE_MS : USER_ACTION_GRACE_MS,
        );
    }
  } finally {
    clearTimeout(timer);
    limit.dispose();
  }
  if (limit.wasReached() || last === undefined) {
    const code = limit.reportStop();
    terminal.note(
      `detached; the run continues. To watch it again: ${context.formatCommand(`tf watch ${key.name}`)}`,
    );
    return code;
  }
  if (output !== undefined) await printValue(terminal, withoutManagedFields(last), output);
  return reportOutcome(context, last);
}

/** Ends a command that has sent a request for a run. With `--watch`, the wait that the request answers is not a result. */
export async function watchAfterTfRequest(
  context: CommandContext,
  { kube, namespace }: ClusterConnection,
  before: TerraformRun,
  { watch = false }: { watch?: boolean },
): Promise<number> {
  const { name, uid } = before.metadata;
  if (!watch) {
    context.terminal.note(`next: ${context.formatCommand(`tf watch ${name}`)}`);
    return EXIT.ok;
  }
  const answered = findRequiredUserAction(before);
  const isAnswerPending = (now: TerraformRun): boolean => {
    const wait = findRequiredUserAction(now);
    return wait?.reason === answered?.reason && wait?.subjects?.[0] === answered?.subjects?.[0];
  };
  return watchTfRun(context, kube, { namespace, name, uid }, { isAnswerPending });
}

function reportOutcome(context: CommandContext, run: TerraformRun): number {
  const wait = findRequiredUserAction(run);
  if (wait !== undefined) {
    context.terminal.note(`the run needs user action: ${oneLine(wait.message ?? wait.reason)}`);
    for (const next of wait.next) context.terminal.note(`next: ${context.formatCommand(next)}`);
    return EXIT.waits;
  }
  const { phase } = run.status ?? {};
  if (phase === 'apply_unknown')
    context.terminal.note(
      `to list the resources in doubt: ${context.formatCommand(`tf describe ${run.metadata.name}`)}`,
    );
  return exitCodeOf(phase);
}

function exitCodeOf(phase: string | undefined): number {
  switch (phase) {
    case 'success':
    case 'planned_and_finished':
    case 'applied':
      return EXIT.ok;
    case 'cancelled':
      return EXIT.runCancelled;
    default:
      return EXIT.runFailed;
  }
}
