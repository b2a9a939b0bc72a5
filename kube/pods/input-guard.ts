/**
 * Protects the input of a command (S11.1). containerd ends the input when the command closes stdout or stderr, as
 * `dd of=FILE` does, and reports no error. A parent shell keeps both open until the command exits.
 */
import { printable, truncateWithEllipsis } from '../../api/core/text.js';
import type { KubeClient } from '../client.js';
import { KubeError } from '../error.js';
import { FIND_PROGRAM, NO_PROGRAM_EXIT_CODE } from './find-program.js';
import { RUN_AS_CHILD } from './parent-shell.js';
import type { CommandEnd, CommandExit, PodCommand } from './pod-exec.js';
import { commandNotStarted, execInPod } from './pod-exec.js';

type InputGuard = { kind: 'ready'; command: readonly string[] } | Extract<CommandEnd, { kind: 'notStarted' }>;

/** The runtime has no such program, or an admission policy does not allow it. */
const LASTING_REFUSALS = new Set([400, 403, 422]);
const NO_SHELL_EXIT_CODES = new Set([1, 126, 127, 255]);
const RBAC_REFUSAL = /cannot \w+ resource/;

/** Returns the command to start instead, or why there is none. It changes nothing in the container, and never throws. */
export async function guardInput(
  kube: KubeClient,
  request: Omit<PodCommand, 'stdin'>,
  signal: AbortSignal,
): Promise<InputGuard> {
  const { command } = request;
  const search = ['sh', '-c', FIND_PROGRAM, 'sh', ...command.slice(0, 1)];
  const found = await execInPod(kube, { ...request, command: search, stdin: undefined }, signal);
  const printed = found.kind === 'exited' && found.exitCode === 0 ? found.stdout.text : '';
  if (!printed.endsWith('\0')) return { kind: 'notStarted', error: explainSearch(found) };
  if (printed.includes('\uFFFD'))
    return {
      kind: 'notStarted',
      error: noParentShell('the path of the program or its interpreter is not UTF-8'),
    };
  const program = printed.slice(0, -1).split('\0');
  return { kind: 'ready', command: ['sh', '-c', RUN_AS_CHILD, 'sh', ...program, ...command.slice(1)] };
}

function explainSearch(search: CommandEnd): unknown {
  switch (search.kind) {
    case 'exited':
      return explainExit(search);
    case 'notStarted':
      return isShellRefused(search.error)
        ? noParentShell(search.error.message, search.error.reason)
        : search.error;
    case 'lost':
      return /executable.*(not found|no such file)/i.test(search.cause)
        ? noParentShell(search.cause)
        : noResult(search.cause);
  }
}

function explainExit({ exitCode, stdout }: CommandExit): Error {
  const cause = truncateWithEllipsis(printable(stdout.text), 300) || `sh exited with ${exitCode}`;
  if (exitCode === NO_PROGRAM_EXIT_CODE) return commandNotStarted(cause);
  return NO_SHELL_EXIT_CODES.has(exitCode) ? noParentShell(cause) : noResult(cause);
}

const isShellRefused = (error: unknown): error is KubeError =>
  error instanceof KubeError && LASTING_REFUSALS.has(error.code) && !RBAC_REFUSAL.test(error.message);

const noParentShell = (cause: string, reason?: string): KubeError =>
  commandNotStarted(
    `no parent shell can keep stdin from being cut (${cause}); if only the shell is affected, and the command reads all input before it closes an output, set exec.directStdin for new runs`,
    { reason },
  );

const noResult = (cause: string): Error =>
  new Error(`the search for a shell to pass stdin has no result (${cause})`);
