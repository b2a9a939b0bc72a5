import { pino } from 'pino';
import type { Logger } from 'pino';

/** Maximum number of buffered characters. Further output is dropped. */
const MAX_BUFFERED = 1 << 20;
/** Maximum length of an error text, in characters. An error may echo the data that was sent to a server. */
const MAX_TEXT = 1000;
/** The end of a truncated text is kept, because it states the error. */
const TAIL_LENGTH = 300;
/** Maximum number of messages logged from an error's cause chain, outermost first. */
const MAX_CAUSES = 5;
const MAX_FRAMES = 15;
const FRAME = /^\s+at .{1,500}$/;

export interface LogOptions {
  /** Default `info`. */
  level?: string;
  component: string;
  /** The file descriptor to write to (default: standard output). */
  fd?: number;
  /** Returns extra fields. Called for every line. */
  fields?: () => object;
}

/**
 * Creates a process's logger, which writes one JSON line per entry. If writing fails, for example on a full disk, the
 * process keeps running and lines are lost until writing succeeds again.
 */
export function createLog({ level = 'info', component, fd = 1, fields }: LogOptions): Logger {
  const destination = pino.destination({ dest: fd, sync: true, maxLength: MAX_BUFFERED });
  destination.on('error', () => undefined);
  return pino(
    {
      level,
      base: { component },
      serializers: { err: serializeError, error: serializeError },
      ...(fields !== undefined && { mixin: fields }),
    },
    destination,
  );
}

/**
 * Serializes an error's truncated message, its causes' messages, its primitive fields and its stack. Attached objects
 * are never logged, because they may contain secrets.
 */
function serializeError(error: unknown): unknown {
  if (typeof error === 'string') return truncate(error);
  if (!(error instanceof Error)) return error;
  const messages: string[] = [];
  for (let at: unknown = error; at instanceof Error && messages.length < MAX_CAUSES; at = at.cause) {
    messages.push(truncate(at.message));
  }
  const plain: [string, string | number | boolean][] = [];
  for (const [key, value] of Object.entries(error) as [string, unknown][]) {
    if (typeof value === 'string') plain.push([key, truncate(value)]);
    else if (typeof value === 'number' || typeof value === 'boolean') plain.push([key, value]);
  }
  return {
    ...Object.fromEntries(plain),
    type: error.name,
    message: messages.join('; caused by: '),
    stack: framesOf(error),
  };
}

const truncate = (text: string): string =>
  text.length <= MAX_TEXT
    ? text
    : `${text.slice(0, MAX_TEXT - TAIL_LENGTH)}… (${text.length} characters) …${text.slice(-TAIL_LENGTH)}`;

/** Returns the stack frames without the leading message. */
const framesOf = ({ stack = '' }: Error): string =>
  stack
    .split('\n')
    .filter((line) => FRAME.test(line))
    .slice(0, MAX_FRAMES)
    .map((line) => line.trim())
    .join('\n');
