/** The planted values, and the search for them. */
import { randomBytes } from 'node:crypto';
import { unzipSync } from 'node:zlib';

/** No definition has these. They come from Secrets, responses and programs. */
const UNTYPED = [
  'header',
  'password',
  'webhook',
  'priorState',
  'awaited',
  'redirected',
  'commandSecret',
  'scriptSecret',
  'unreadBody',
  'passedBody',
  'output',
  'secretOutput',
  'notifyReply',
  'errorField',
  'commandOutput',
  'failedCommandUrl',
  'logUrl',
  'terminationField',
  'logLine',
  'tfVariable',
  'tfEnvironment',
  'tfOutput',
] as const;

/** A user has typed these into a spec, so every reader of that spec can read them. */
export const TYPED = [
  'manifestEnv',
  'manifestSecret',
  'scriptSource',
  'approvalUrl',
  'parameter',
  'tfVarFile',
] as const;

export type PlantedName = (typeof UNTYPED | typeof TYPED)[number];

const CORE_LENGTH = 16;

/** Each is a random core, which no escaping changes, and a character that URLs escape. */
export const planted = Object.fromEntries(
  [...UNTYPED, ...TYPED].map((name) => [name, `${randomBytes(CORE_LENGTH / 2).toString('hex')}+z`]),
) as Record<PlantedName, string>;

export const base64 = (text: string): string => Buffer.from(text).toString('base64');

const BASE64_RUN = /[\w+/-]{20,}/g;
/** The data of a Secret, in its prior state, in a Secret, needs three. */
const MAX_LAYERS = 3;

function decode(run: string): string {
  const bytes = Buffer.from(run, 'base64');
  return (run.startsWith('H4sI') ? unzip(bytes) : bytes).toString('latin1');
}

function unzip(bytes: Buffer): Buffer {
  try {
    return unzipSync(bytes);
  } catch {
    return bytes;
  }
}

/** Returns the text, and what its base64 and gzip decode to. The base64 may begin anywhere in a word. */
export function decodeLayers(text: string, layers = MAX_LAYERS): string {
  if (layers === 0 || text === '') return text;
  const runs = [...new Set(text.match(BASE64_RUN))];
  const decoded = runs.flatMap((run) => [0, 1, 2, 3].map((start) => decode(run.slice(start))));
  return `${text}\n${decodeLayers(decoded.join('\n'), layers - 1)}`;
}

/** Returns the planted values in a text, plain, escaped or in base64, each with what precedes it. */
export function findPlanted(text: string): Partial<Record<PlantedName, string>> {
  const all = decodeLayers(text);
  return Object.fromEntries(
    Object.entries(planted).flatMap(([name, value]) => {
      const at = all.indexOf(value.slice(0, CORE_LENGTH));
      return at < 0 ? [] : [[name, all.slice(Math.max(0, at - 160), at)]];
    }),
  );
}
