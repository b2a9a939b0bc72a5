import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreEnoent } from '../../../../runtime/missing-file.js';
import type { LogEntry } from './entry.js';

/** Log files can be weeks old, and the lines of a run are usually near the end. */
const TAIL_BYTES = 16 << 20;

/** Reads the bridge and worker log lines that contain one of the markers: a run's UID or workflow ID. */
export async function readLogFiles(folder: string, markers: readonly string[]): Promise<LogEntry[]> {
  const sources = ['bridge', 'worker'] as const;
  const entries = await Promise.all(
    sources.map(async (source) => {
      const text = await readTail(join(folder, `${source}.log`));
      return text
        .split('\n')
        .filter((line) => markers.some((marker) => line.includes(marker)))
        .flatMap((line) => logLineEntry(line, source));
    }),
  );
  return entries.flat();
}

async function readTail(path: string): Promise<string> {
  const file = await open(path, 'r').catch(ignoreEnoent);
  if (file === undefined) return '';
  try {
    const { size } = await file.stat();
    const start = Math.max(0, size - TAIL_BYTES);
    const buffer = Buffer.alloc(size - start);
    const { bytesRead } = await file.read(buffer, 0, buffer.length, start);
    return buffer.toString('utf8', 0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Fields that are on every line, or that only repeat the markers. */
const OMITTED_FIELDS = new Set(
  'level time msg pid hostname name component object uid runId workflowId'.split(' '),
);

/** Converts a structured log line to an entry. Other lines are dropped. */
export function logLineEntry(line: string, source: 'bridge' | 'worker'): LogEntry[] {
  let fields: Record<string, unknown>;
  try {
    fields = JSON.parse(line) as Record<string, unknown>;
  } catch {
    return [];
  }
  const when = new Date(fields['time'] as string | number);
  if (Number.isNaN(when.getTime())) return [];
  const message = typeof fields['msg'] === 'string' ? fields['msg'] : '';
  const rest = Object.entries(fields)
    .filter(([key, value]) => !OMITTED_FIELDS.has(key) && value !== undefined && value !== null)
    .map(([key, value]) => `${key}=${key === 'err' ? messageOf(value) : truncateValue(value)}`);
  return [
    {
      time: when.toISOString(),
      source,
      level: parseLevel(fields['level']),
      subject: typeof fields['object'] === 'string' ? fields['object'] : source,
      text: [message, ...rest].join(' ').trim(),
    },
  ];
}

function parseLevel(level: unknown): LogEntry['level'] {
  const WARN = 40;
  const ERROR = 50;
  if (typeof level === 'number') return level >= ERROR ? 'error' : level >= WARN ? 'warn' : 'info';
  const word = String(level).toLowerCase();
  return word === 'error' || word === 'fatal' ? 'error' : word.startsWith('warn') ? 'warn' : 'info';
}

const truncateValue = (value: unknown): string => {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  const MAX = 200;
  return text.length > MAX ? `${text.slice(0, MAX)}…` : text;
};

function messageOf(error: unknown): string {
  const message = (error as { message?: unknown }).message;
  return typeof message === 'string' ? message : truncateValue(error);
}
