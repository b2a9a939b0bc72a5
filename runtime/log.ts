import { pino } from 'pino';
import type { Logger } from 'pino';

/** Maximum number of buffered characters. Further output is dropped. */
const MAX_WAITING = 1 << 20;
/** Maximum length of an error text, in characters. An error may echo the data that was sent to a server. */
const MAX_TEXT = 1000;
/** The end of a truncated text is kept, because it states the error. */
const END = 300;
/** Maximum number of messages logged from an error's cause chain, outermost first. */
const CAUSES = 5;
const FRAMES = 15;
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
  const destination = pino.destination({ dest: fd, sync: true, maxLength: MAX_WAITING });
  destination.on('error', () => undefined);
  return pino(
    {
      level,
      base: { component },
      serializers: { err: errorFields, error: errorFields },
      ...(fields !== undefined && { mixin: fields }),
    },
    destination,
  );
}

/**
 * Serializes an error's truncated message, its causes' messages, its primitive fields and its stack. Attached objects
 * are never logged, because they may contain secrets.
 */
function errorFields(error: unknown): unknown {
  if (typeof error === 'string') return brief(error);
  if (!(error instanceof Error)) return error;
  const messages: string[] = [];
  for (let at: unknown = error; at instanceof Error && messages.length < CAUSES; at = at.cause) {
    messages.push(brief(at.message));
  }
  const plain: [string, string | number | boolean][] = [];
  for (const [key, value] of Object.entries(error) as [string, unknown][]) {
    if (typeof value === 'string') plain.push([key, brief(value)]);
    else if (typeof value === 'number' || typeof value === 'boolean') plain.push([key, value]);
  }
  return {
    ...Object.fromEntries(plain),
    type: error.name,
    message: messages.join('; caused by: '),
    stack: framesOf(error),
  };
}

const brief = (text: string): string =>
  text.length <= MAX_TEXT
    ? text
    : `${text.slice(0, MAX_TEXT - END)}… (${text.length} characters) …${text.slice(-END)}`;

/** Returns the stack frames without the leading message. */
const framesOf = ({ stack = '' }: Error): string =>
  stack
    .split('\n')
    .filter((line) => FRAME.test(line))
    .slice(0, FRAMES)
    .map((line) => line.trim())
    .join('\n');
