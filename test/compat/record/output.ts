/** Where recorders write. `npm run compat:record` sets the folder; without it, tests record nothing. */
import { mkdir, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import type { WorkflowHandle } from '@temporalio/client';
import { historyToJSON } from '@temporalio/common/proto-utils';

export type FetchedHistory = Awaited<ReturnType<WorkflowHandle['fetchHistory']>>;

export const isRecording = (): boolean => process.env.DROVER_RECORD_DIR !== undefined;

export function outputPath(...path: string[]): string {
  const folder = process.env.DROVER_RECORD_DIR;
  if (folder === undefined) throw new Error('DROVER_RECORD_DIR is not set; run "npm run compat:record"');
  return join(folder, ...path);
}

/** Writes a new file. A recording never replaces one. */
export async function writeNewFile(file: string, text: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, text, { flag: 'wx' });
}

export const writeJson = (file: string, value: unknown): Promise<void> =>
  writeNewFile(file, `${JSON.stringify(value, undefined, 2)}\n`);

/** Saves a history without the host name and paths of this machine. Does nothing unless a release is being recorded. */
export async function recordHistory(name: string, history: FetchedHistory): Promise<void> {
  if (!isRecording()) return;
  const json = JSON.stringify(JSON.parse(historyToJSON(history)), (key, value: unknown) =>
    key === 'identity' || key === 'stackTrace' ? undefined : value,
  );
  // Sticky task queues are named after the worker's host.
  await writeNewFile(
    outputPath('histories', `${name}.json`),
    `${json.replaceAll(`@${hostname()}`, '@host')}\n`,
  );
}
