/** Runs a command in a container. */
import { errorMessage } from '../../api/core/errors.js';
import { parseJson } from '../../api/core/json.js';
import { printable } from '../../api/core/text.js';
import { abortable } from '../abortable.js';
import type { Channels } from './channels.js';
import type { KubeClient } from '../client.js';
import { KubeError } from '../error.js';
import type { StatusDetails } from '../error.js';

export interface PodCommand {
  pod: { namespace: string; name: string };
  container: string;
  command: readonly string[];
  /** Only SPDY can end the input. */
  input?: { data: Buffer; ends: boolean } | undefined;
}

export interface ExecOptions {
  signal: AbortSignal;
  /** Takes over the connection of a command that is still running when the signal aborts. */
  onGivenUp: (channels: Channels) => void;
}

export interface CommandOutput {
  /** The beginning of the stream. The rest is read too, so that the command can finish. */
  text: string;
  isCut: boolean;
  /** Its end. */
  tail: string;
}

export interface CommandStreams {
  stdout: CommandOutput;
  stderr: CommandOutput;
}

export interface CommandExit extends CommandStreams {
  kind: 'exited';
  exitCode: number;
}

export type CommandEnd =
  | CommandExit
  | { kind: 'notStarted'; error: unknown }
  /** The command may have started, and may still be running. */
  | ({ kind: 'lost'; cause: string } & CommandStreams);

export const MAX_COMMAND_OUTPUT_BYTES = 1024 * 1024;
const TAIL_BYTES = 32 * 1024;

/** The errors of the API server, the kubelet and the runtime that come before the process. They have no codes. */
const NO_PROGRAM = /(unable to start|starting) container process.*(exec:|eaccess) /;
const NO_PROGRAM_IN_CRUN =
  /executable file `.*` not found|the path `.*` (exists but it is not executable|is not a regular file)/;
/** How a line of runc or crun itself begins. A command that relays such an error puts its own words first. */
const RUNTIME_LOG =
  /^(time="[^"]*" level=error msg="|ERRO\[\d+\] |\S+Z: )?(exec failed: |executable file `|the path `)/;
const NO_CONTAINER =
  /error dialing backend|dial tcp \S+ connect: |container not found|pod does not exist|container is not created or running/;

export const commandNotStarted = (
  why: string,
  { code = 400, reason = 'CommandNotStarted' }: { code?: number; reason?: string } = {},
): KubeError => new KubeError(why, { code, reason });

/** Never throws. */
export async function execInPod(
  kube: KubeClient,
  { pod, container, command, input }: PodCommand,
  { signal, onGivenUp }: ExecOptions,
): Promise<CommandEnd> {
  const query = new URLSearchParams({
    container,
    stdout: 'true',
    stderr: 'true',
    stdin: String(input !== undefined),
  });
  for (const argument of command) query.append('command', argument);
  let collectors = [createCollector(), createCollector(), createCollector()] as const;
  const readStreams = (): CommandStreams => ({ stdout: collectors[0].read(), stderr: collectors[1].read() });
  let isSent = false;
  let channels: Channels | undefined;
  try {
    channels = await kube.connect(pod, 'exec', {
      query,
      input: input?.ends === true ? input.data : undefined,
      signal,
      onSent: () => (isSent = true),
      onData: (channel, data) => signal.aborted || collectors[channel - 1]?.add(data),
    });
    if (input?.ends === false) channels.send(0, input.data);
    await abortable(channels.closed, signal);
    channels.close();
    return readExitStatus(collectors[2].read().text, readStreams(), command[0] ?? '');
  } catch (error) {
    const streams = readStreams();
    // A drained connection must not keep the output in memory.
    collectors = [createCollector(), createCollector(), createCollector()];
    if (channels !== undefined) onGivenUp(channels);
    const isRefused =
      error instanceof KubeError &&
      ((error.code >= 400 && error.code < 500) || NO_CONTAINER.test(error.message));
    return !isSent || isRefused
      ? { kind: 'notStarted', error: input?.ends === true ? explainRefusedSpdy(error) : error }
      : { kind: 'lost', cause: errorMessage(error), ...streams };
  }
}

function explainRefusedSpdy(error: unknown): unknown {
  if (!(error instanceof KubeError) || ![400, 403, 426, 501].includes(error.code)) return error;
  if (error.reason !== `HTTP${error.code}` && !/upgrade/i.test(error.message)) return error;
  return commandNotStarted(
    `a proxy in front of the API server refuses SPDY (${error.message}); remove exec.directStdin, so that the command uses a WebSocket`,
  );
}

function readExitStatus(text: string, streams: CommandStreams, program: string): CommandEnd {
  const {
    status,
    message = 'the connection ended without an exit status',
    details,
  } = (parseJson(text) ?? {}) as { status?: string; message?: string; details?: StatusDetails };
  const code =
    status === 'Success' ? '0' : details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
  const hasExited = /^\d+$/.test(code ?? '');
  const refusal = (httpCode: number, why: string): CommandEnd => ({
    kind: 'notStarted',
    error: commandNotStarted(why, { code: httpCode }),
  });
  if (hasExited && (code === '0' || !isRuntimeError(streams, program)))
    return { kind: 'exited', exitCode: Number(code), ...streams };
  const cause = hasExited ? printable(streams.stderr.text) : message;
  if (NO_PROGRAM.test(cause) || NO_PROGRAM_IN_CRUN.test(cause))
    return refusal(400, cause.split(NO_PROGRAM).at(-1) ?? cause);
  return NO_CONTAINER.test(cause) ? refusal(503, cause) : { kind: 'lost', cause, ...streams };
}

/** CRI-O passes on the exit code and stderr of runc or crun as those of the command. Both name the program. */
function isRuntimeError({ stdout, stderr }: CommandStreams, program: string): boolean {
  const line = stderr.text.trimEnd();
  if (stdout.text !== '' || line.length > 1024 || line.includes('\n') || !RUNTIME_LOG.test(line))
    return false;
  return NO_PROGRAM.test(line)
    ? line.replaceAll('\\', '').includes(`"${program}"`) || line.includes(`eaccess ${program}:`)
    : NO_PROGRAM_IN_CRUN.test(line) && line.includes(`\`${program}\``);
}

function createCollector(): { add: (data: Buffer) => void; read: () => CommandOutput } {
  const head: Buffer[] = [];
  let tail: Buffer = Buffer.alloc(0);
  let bytes = 0;
  return {
    add(data) {
      if (bytes < MAX_COMMAND_OUTPUT_BYTES) head.push(data.subarray(0, MAX_COMMAND_OUTPUT_BYTES - bytes));
      tail = (data.length < TAIL_BYTES ? Buffer.concat([tail, data]) : data).subarray(-TAIL_BYTES);
      bytes += data.length;
    },
    read: () => ({
      text: Buffer.concat(head).toString(),
      isCut: bytes > MAX_COMMAND_OUTPUT_BYTES,
      tail: tail.toString(),
    }),
  };
}
