/** Turns the end of a command into the result of an attempt (S11.3). */
import { errorMessage } from '../../../../api/core/errors.js';
import { parseJsonForCel } from '../../../../api/core/expressions/cel-json.js';
import { quoteCondition } from '../../../../api/core/expressions/cel.js';
import type { SecretRedactor } from '../../../../api/core/redact.js';
import { EXEC_VARIABLES, isRepeatable } from '../../../../api/plan/actions/exec.js';
import { MAX_SAFE_DIRECT_STDIN_BYTES } from '../../../../api/plan/actions/exec-limits.js';
import type { ExecAction } from '../../../../api/plan/actions/exec.js';
import type { PodStreams } from '../../../../api/plan/actions/failure-streams.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { KubeError, isNotFound } from '../../../../kube/error.js';
import type { CommandEnd, CommandExit, CommandOutput } from '../../../../kube/pods/pod-exec.js';
import { MAX_COMMAND_OUTPUT_BYTES } from '../../../../kube/pods/pod-exec.js';
import { isShellExitCode } from '../../../../kube/pods/whole-input.js';
import { isWorkOfEarlierRelease } from '../../../../workflows/plan/contract.js';
import type { KubeFailure } from '../../../core/kube-errors.js';
import { fromKubeError } from '../../../core/kube-errors.js';
import { evaluateResultCondition } from '../../attempt/declared-outputs.js';
import type { Attempt, AttemptResult, OutputSource } from '../../attempt/handler.js';
import type { FoundContainer } from '../../pods/containers.js';
import { withoutBodyValues } from '../http/http-response.js';

export type CommandResult = Exclude<AttemptResult, { kind: 'skipped' }>;

export interface CommandContext extends Omit<SecretRedactor, 'add'> {
  exec: ExecAction;
  /** Empty without input. */
  stdin: string;
}

export interface PodOutcome {
  pod: string;
  result: CommandResult;
  /** Returns the redacted end of a failure's output. Redacting costs too much to do it in every pass of a poll. */
  readStreams?: () => PodStreams;
}

export const hasEffect = (result: CommandResult): boolean =>
  result.kind === 'succeeded' || (result.effect ?? 'None') !== 'None';

export const withOutputs = (result: CommandResult, more: ActionOutputs): CommandResult =>
  Object.keys(more).length === 0 ? result : { ...result, outputs: { ...result.outputs, ...more } };

type Started = CommandContext & { container: FoundContainer; shown: string };

export function concludeCommand(end: CommandEnd, started: Started, attempt: Attempt): CommandResult {
  switch (end.kind) {
    case 'notStarted':
      return concludeRefusal(end.error, started, attempt);
    case 'lost':
      return concludeLoss(end.cause, started, attempt);
    case 'exited':
      return concludeExit(end, started, attempt);
  }
}

function concludeRefusal(error: unknown, { shown }: Started, { signal, identity }: Attempt): CommandResult {
  const message = `${shown} did not start`;
  if (signal.aborted) return { kind: 'interrupted', effect: 'None', message };
  const failure: KubeFailure =
    error instanceof KubeError && !isNotFound(error)
      ? fromKubeError(error, { identity, effect: 'None' })
      : { kind: 'retry', reason: 'CommandNotStarted', message: errorMessage(error), round: 'Refused' };
  const reason = /^HTTP\d|^InternalError$/.test(failure.reason) ? 'CommandNotStarted' : failure.reason;
  return { ...failure, reason, message: `${message}: ${failure.message}` };
}

export const describeContainerPlace = ({ pod, node }: FoundContainer): string =>
  `pod ${pod.namespace}/${pod.name} on ${node}`;

function concludeLoss(
  cause: string,
  { exec, shown, container, stdin }: Started,
  { signal }: Attempt,
): CommandResult {
  const isTimeout = signal.reason === 'timeout';
  const why = signal.aborted
    ? `had not ended when the action ${isTimeout ? 'timed out' : 'was interrupted'}`
    : `has no result (${cause})`;
  const mayBeCut = exec.directStdin === true && Buffer.byteLength(stdin) > MAX_SAFE_DIRECT_STDIN_BYTES;
  const known = {
    message: `${shown} ${why}, and may still be running${mayBeCut ? ' with only a part of its input' : ''}`,
    ...(exec.readOnly === true
      ? { effect: 'None' as const }
      : { effect: 'Unknown' as const, outputs: { stopUnconfirmed: [describeContainerPlace(container)] } }),
  };
  if (signal.aborted && (isRepeatable(exec) || signal.reason === 'cancelled'))
    return { kind: 'interrupted', ...known };
  const reason = isTimeout ? 'Timeout' : 'CommandResultLost';
  return isRepeatable(exec)
    ? { kind: 'retry', reason, round: 'Unclear', ...known }
    : { kind: 'failed', reason, ...known };
}

function concludeExit(
  exit: CommandExit,
  { exec, shown, container, stdin, ...redactors }: Started,
  { action, scope, task }: Attempt,
): CommandResult {
  const { exitCode } = exit;
  const { until, failWhen, successCodes = [0] } = exec;
  const isSensitive = action.secretOutputs !== undefined;
  const source = toCommandSource(exit, redactors, isSensitive);
  const outputs = { exec: { pod: container.pod.name, exitCode } };
  const message = `${shown} exited with ${exitCode}`;
  const failure = (why = '') =>
    ({
      reason: 'CommandFailed',
      message: message + why,
      outputs,
      effect: exec.readOnly === true ? 'None' : 'Done',
    }) as const;
  const [guard, goal] = [failWhen, until].map((text) =>
    text === undefined ? undefined : evaluateResultCondition(text, EXEC_VARIABLES, source, scope),
  );
  const guardText = `, and exec.failWhen ${quoteCondition(failWhen ?? '')}`;
  if (guard?.holds === true) return { kind: 'failed', ...failure(`${guardText} is true`) };
  const retryOrFail = (why?: string): CommandResult =>
    isRepeatable(exec)
      ? { kind: 'retry', round: 'Unclear', ...failure(why) }
      : { kind: 'failed', ...failure(why) };
  if (!(goal?.holds ?? successCodes.includes(exitCode)))
    return retryOrFail(goal?.error && ` (${goal.error})`);
  if (stdin !== '' && exec.directStdin !== true && isShellExitCode(exitCode))
    return retryOrFail('; with stdin that code is never a success, because the program may not have run');
  // The empty output of a failed command can meet a condition such as `!stdout.contains("lag")`.
  const isUnasked = until !== undefined && exitCode !== 0 && !/\b(exitCode|stderr)\b/.test(until);
  if (isUnasked && !isWorkOfEarlierRelease(task.run))
    return retryOrFail(' (that code counts only if exec.until tests exitCode or stderr)');
  if (guard?.error !== undefined)
    return { kind: 'failed', ...failure(`${guardText} cannot be evaluated: ${guard.error}`) };
  return { kind: 'succeeded', outputs, source, message };
}

const TOO_LARGE = `more than ${MAX_COMMAND_OUTPUT_BYTES / 1024 ** 2} MiB`;

/** A stream that was cut has no variable, so that no expression is decided by a part of it. */
function toCommandSource(
  { exitCode, stdout, stderr }: CommandExit,
  { redact, redactParts }: Omit<SecretRedactor, 'add'>,
  isSensitive: boolean,
): Required<OutputSource> {
  const json = stdout.isCut ? undefined : parseJsonForCel(stdout.text);
  const trim = ({ text }: CommandOutput): string => text.replace(/\r?\n$/, '');
  const variables = {
    exitCode: BigInt(exitCode),
    ...(!stdout.isCut && { stdout: trim(stdout) }),
    ...(!stderr.isCut && { stderr: trim(stderr) }),
    ...(json !== undefined && { json }),
  };
  const explain = (error: string, expression: string): string => {
    const missing = EXEC_VARIABLES.find(
      (name) => !(name in variables) && new RegExp(`\\b${name}\\b`).test(expression),
    );
    if (missing === 'json' && !stdout.isCut) return 'stdout is not JSON';
    if (missing !== undefined) return `the command printed ${TOO_LARGE}; print less`;
    return isSensitive ? withoutBodyValues(error, expression) : redactParts(error);
  };
  return { variables, redact, explain };
}
