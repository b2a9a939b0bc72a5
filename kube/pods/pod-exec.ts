/** Runs a command in a container. */
import { errorMessage } from '../../api/core/errors.js';
import { parseJson } from '../../api/core/json.js';
import { abortable } from '../abortable.js';
import type { Channels } from './channels.js';
import type { KubeClient } from '../client.js';
import { KubeError } from '../error.js';
import type { StatusDetails } from '../error.js';

export interface PodCommand {
  pod: { namespace: string; name: string };
  container: string;
  command: readonly string[];
  stdin: string | undefined;
}

/** The beginning of a stream. The rest is read and dropped, so that the command can finish. */
export interface CommandOutput {
  text: string;
  isCut: boolean;
}

export interface CommandExit {
  kind: 'exited';
  exitCode: number;
  stdout: CommandOutput;
  stderr: CommandOutput;
}

export type CommandEnd =
  | CommandExit
  | { kind: 'notStarted'; error: unknown }
  /** The command may have started, and may still be running. */
  | { kind: 'lost'; cause: string };

export const MAX_COMMAND_OUTPUT_BYTES = 1024 * 1024;

/** The errors of the API server, the kubelet and the runtime that come before the process. They have no codes. */
const NO_PROGRAM = /(unable to start|starting) container process.*(exec:|eaccess) /;
const NO_CONTAINER = /error dialing backend|dial tcp \S+ connect: |container not found|pod does not exist/;

export const commandNotStarted = (
  why: string,
  { code = 400, reason = 'CommandNotStarted' }: { code?: number; reason?: string } = {},
): KubeError => new KubeError(why, { code, reason });

/** Never throws. */
export async function execInPod(
  kube: KubeClient,
  { pod, container, command, stdin }: PodCommand,
  signal: AbortSignal,
): Promise<CommandEnd> {
  const query = new URLSearchParams({
    container,
    stdout: 'true',
    stderr: 'true',
    stdin: String(stdin !== undefined),
  });
  for (const argument of command) query.append('command', argument);
  const [stdout, stderr, status] = [createCollector(), createCollector(), createCollector()];
  let isSent = false;
  let channels: Channels | undefined;
  try {
    channels = await kube.connect(pod, 'exec', {
      query,
      input: stdin === undefined ? undefined : Buffer.from(stdin),
      signal,
      onSent: () => (isSent = true),
      onData: (channel, data) => [stdout, stderr, status][channel - 1]?.add(data),
    });
    await abortable(channels.closed, signal);
    return readExitStatus(status.read().text, { stdout: stdout.read(), stderr: stderr.read() });
  } catch (error) {
    const isRefused =
      error instanceof KubeError &&
      ((error.code >= 400 && error.code < 500) || NO_CONTAINER.test(error.message));
    return !isSent || isRefused
      ? { kind: 'notStarted', error }
      : { kind: 'lost', cause: errorMessage(error) };
  } finally {
    channels?.close();
  }
}

function readExitStatus(text: string, output: Pick<CommandExit, 'stdout' | 'stderr'>): CommandEnd {
  const {
    status,
    message = 'the connection ended without an exit status',
    details,
  } = (parseJson(text) ?? {}) as { status?: string; message?: string; details?: StatusDetails };
  const code =
    status === 'Success' ? '0' : details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
  if (/^\d+$/.test(code ?? '')) return { kind: 'exited', exitCode: Number(code), ...output };
  const refusal = (httpCode: number, why: string): CommandEnd => ({
    kind: 'notStarted',
    error: commandNotStarted(why, { code: httpCode }),
  });
  if (NO_PROGRAM.test(message)) return refusal(400, message.split(NO_PROGRAM).at(-1) ?? message);
  return NO_CONTAINER.test(message) ? refusal(503, message) : { kind: 'lost', cause: message };
}

function createCollector(): { add: (data: Buffer) => void; read: () => CommandOutput } {
  const chunks: Buffer[] = [];
  let bytes = 0;
  return {
    add(data) {
      if (bytes < MAX_COMMAND_OUTPUT_BYTES) chunks.push(data.subarray(0, MAX_COMMAND_OUTPUT_BYTES - bytes));
      bytes += data.length;
    },
    read: () => ({ text: Buffer.concat(chunks).toString(), isCut: bytes > MAX_COMMAND_OUTPUT_BYTES }),
  };
}
