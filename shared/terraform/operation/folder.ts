/**
 * The operation folder holds everything that the host knows about an operation. Files are written so that a crash
 * leaves none half-written (T7.2).
 */
import { readFile, realpath, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { parseJson } from '../../../api/core/json.js';
import type { InterruptCause, OperationResult } from '../../../api/terraform/operation/result.js';
import type { RunnerIdentity } from '../../../api/terraform/operation/terms.js';
import { FOLDER_FILES, type RunnerOrder } from '../../../api/terraform/operation/runner-order.js';
import { ignoreEnoent } from '../../../runtime/missing-file.js';
import { statePaths } from './local-backend.js';
import { OperationRefused } from './refused.js';
import type { StateCandidate } from './choose-state.js';

export type FolderPaths = Record<
  | keyof typeof FOLDER_FILES
  | 'root'
  | 'work'
  | 'made'
  | 'plan'
  | 'planJson'
  | 'home'
  | 'temp'
  | 'cliConfig'
  | 'variablesJson',
  string
>;

/** Returns the paths in an operation folder without creating anything. */
export function folderPaths(root: string): FolderPaths {
  const files = Object.fromEntries(
    Object.entries(FOLDER_FILES).map(([name, file]) => [name, join(root, file)]),
  ) as Record<keyof typeof FOLDER_FILES, string>;
  return {
    ...files,
    root,
    /** The configuration and the files that the engine creates next to it. */
    work: join(root, 'work'),
    /** Records the inputs that `work` was created from. */
    made: join(root, 'work.json'),
    plan: join(root, 'plan.bin'),
    planJson: join(root, 'plan.json'),
    home: join(root, 'home'),
    temp: join(root, 'tmp'),
    cliConfig: join(root, 'engine.tfrc'),
    variablesJson: join(root, 'variables.json'),
  };
}

/** The runner has validated the working directory. If it has not survived, its state files count as missing. */
export const locateStateFiles = ({
  paths,
  order,
}: {
  paths: FolderPaths;
  order: RunnerOrder;
}): ReturnType<typeof statePaths> =>
  statePaths(join(paths.work, order.operation.workdir), order.operation.options);

/** What the folder alone reveals about an operation. */
export interface FolderContent {
  runner?: RunnerIdentity;
  isSpawning: boolean;
  engine?: { pid: number; startTime: string };
  interrupted?: InterruptCause;
  result?: OperationResult;
}

/** Reads what a runner has written so far. */
export async function readOperationFolder(paths: FolderPaths): Promise<FolderContent> {
  const [runner, spawning, engine, interrupted, result] = await Promise.all(
    [paths.lock, paths.spawning, paths.engine, paths.interrupted, paths.result].map(readTextIfExists),
  );
  const json = <T>(text: string | undefined): T | undefined =>
    text === undefined ? undefined : (parseJson(text) as T | undefined);
  return {
    runner: json(runner),
    isSpawning: spawning !== undefined,
    engine: json(engine),
    interrupted: json(interrupted),
    result: json(result),
  };
}

/** @throws Error that names the file but never includes its content */
export async function readRunnerOrder(paths: FolderPaths): Promise<RunnerOrder> {
  const value = parseJson(await readFile(paths.order, 'utf8'));
  if (value === undefined) throw new Error(`${paths.order} is not valid JSON`);
  return value as RunnerOrder;
}

/** Reads a text file. Returns undefined if it does not exist. @throws Error on any other failure */
export async function readTextIfExists(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch(ignoreEnoent);
}

/** Resolves the requested working directory inside the configuration. */
export async function resolveWorkdir(work: string, workdir: string): Promise<string> {
  const folder = join(work, workdir);
  const isThere = await stat(folder).then(
    (found) => found.isDirectory(),
    () => false,
  );
  const root = await realpath(work);
  const real = isThere ? await realpath(folder) : undefined;
  if (real === undefined || relative(root, real).startsWith('..')) {
    throw new OperationRefused({
      reason: 'InvalidConfiguration',
      message: `workdir is ${JSON.stringify(workdir)}, but the configuration has no such folder`,
    });
  }
  return real;
}

/** The files in which an apply may have left its state. */
export function listStatePaths(
  operation: Parameters<typeof locateStateFiles>[0],
): Omit<StateCandidate, 'file'>[] {
  const { file, erroredFile } = locateStateFiles(operation);
  return [
    { role: 'main', path: file },
    { role: 'fallback', path: erroredFile },
    { role: 'copy', path: operation.paths.state },
  ];
}
