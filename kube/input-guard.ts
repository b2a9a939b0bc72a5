/**
 * Protects the input of a command (S11.1). containerd ends the input when the command closes stdout or stderr, as
 * `dd of=FILE` does, and reports no error. A parent shell keeps both open until the command exits.
 */
import type { KubeClient } from './client.js';
import { KubeError } from './error.js';
import { FIND_PROGRAM, RUN_AS_CHILD } from './parent-shell.js';
import type { CommandEnd, PodCommand } from './pod-exec.js';
import { execInPod } from './pod-exec.js';

type Refusal = Extract<CommandEnd, { kind: 'notStarted' }>;
type InputGuard = { kind: 'noInput' | 'guarded' | 'unguarded'; command: readonly string[] } | Refusal;

/** The runtime has no such program, or an admission policy does not allow it. */
const LASTING_REFUSALS = new Set([400, 403, 422]);
const NO_SHELL_EXIT_CODES = new Set([1, 126, 127, 255]);

/** Returns the command to start instead. It changes nothing in the container, and never throws. */
export async function guardInput(
  kube: KubeClient,
  request: PodCommand,
  signal: AbortSignal,
): Promise<InputGuard> {
  const { command, stdin } = request;
  if (!stdin) return { kind: 'noInput', command };
  const search = ['sh', '-c', FIND_PROGRAM, 'sh', ...command.slice(0, 1)];
  const found = await execInPod(kube, { ...request, command: search, stdin: undefined }, signal);
  const file = found.kind === 'exited' && found.exitCode === 0 ? found.stdout.text : '';
  if (file !== '')
    return { kind: 'guarded', command: ['sh', '-c', RUN_AS_CHILD, 'sh', file, ...command.slice(1)] };
  return rulesOutShell(found) ? { kind: 'unguarded', command } : toRefusal(found);
}

function rulesOutShell(search: CommandEnd): boolean {
  switch (search.kind) {
    case 'exited':
      return NO_SHELL_EXIT_CODES.has(search.exitCode);
    case 'notStarted':
      return search.error instanceof KubeError && LASTING_REFUSALS.has(search.error.code);
    case 'lost':
      return /executable.*(not found|no such file)/i.test(search.cause);
  }
}

function toRefusal(search: CommandEnd): Refusal {
  if (search.kind === 'notStarted') return search;
  const cause = search.kind === 'lost' ? search.cause : `sh exited with ${search.exitCode}`;
  return {
    kind: 'notStarted',
    error: new Error(`the search for a shell to pass stdin has no result (${cause})`),
  };
}
