/** Selects the engine of an operation, and downloads it if the host allows that (T2.4, T2.7). */
import { appendFile, readdir, realpath } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { errorMessage } from '../../../../api/core/errors.js';
import type { ConfigFile } from '../../../../api/terraform/source/config-scan.js';
import {
  chooseEngine,
  ENGINE_NAMES,
  EXACT_VERSION,
  requestVersion,
} from '../../../../api/terraform/engine/engine.js';
import type { EngineIdentity, FoundEngine, VersionRequest } from '../../../../api/terraform/engine/engine.js';
import { deriveVersionRequest, VERSION_FILES } from '../../../../api/terraform/engine/version-request.js';
import { PRIVATE_FILE } from '../../../../runtime/terraform/durable-files.js';
import { fileDigest, findEngines } from '../../../../runtime/terraform/engines.js';
import type { OperationContext } from '../context.js';
import { readTextIfExists } from '../../../../shared/terraform/operation/folder.js';
import { OperationRefused, throwIfRefusal } from '../../../../shared/terraform/operation/refused.js';
import { readConfigFiles } from '../work-folder.js';

export interface SelectedEngine {
  identity: EngineIdentity;
  program: string;
}

/**
 * @param folder the working directory of a plan. An apply needs none, because it uses the binary that created its plan.
 * @throws OperationRefused `EngineNotFound`, `EngineDownloadFailed`, `InvalidConfiguration`
 */
export async function selectEngine(context: OperationContext, folder?: string): Promise<SelectedEngine> {
  const wanted = context.order.operation.engine;
  const request =
    wanted.version === 'latest' && folder !== undefined
      ? await readVersionRequest(context, folder)
      : requestVersion(wanted.version);
  const { name, version, path } = await findOrDownload(context, { ...request, proven: wanted.proven });
  const digest = await fileDigest(path).catch((error: unknown) => {
    throw new OperationRefused({ reason: 'EngineNotFound', message: `${path}: ${errorMessage(error)}` });
  });
  if (wanted.digest !== undefined && wanted.digest !== digest) {
    throw new OperationRefused({
      reason: 'EngineNotFound',
      message: `${path} is ${name} ${version} with digest ${digest}; the plan can be applied only by the binary that created it, which has digest ${wanted.digest}`,
    });
  }
  return { identity: { name, version, digest }, program: path };
}

async function readVersionRequest(
  { order, paths }: OperationContext,
  folder: string,
): Promise<VersionRequest> {
  const { name } = order.operation.engine;
  const version = await findUpwards(VERSION_FILES[name], folder, await realpath(paths.work));
  return throwIfRefusal(deriveVersionRequest(name, { root: await readConfigFiles(folder), version }));
}

/** Reads the nearest file of this name, from `folder` up to the configuration's root. */
async function findUpwards(name: string, folder: string, root: string): Promise<ConfigFile | undefined> {
  const path = join(folder, name);
  const text = await readTextIfExists(path);
  if (text !== undefined) return { name: relative(root, path), text };
  return folder.startsWith(`${root}/`) ? findUpwards(name, dirname(folder), root) : undefined;
}

async function findOrDownload(context: OperationContext, request: VersionRequest): Promise<FoundEngine> {
  const { order, env, paths, interruption } = context;
  const { engineDownloads: downloads, operation } = order;
  const given = order.engines ?? (order.engine && [order.engine]);
  const { engines, passedOver } = given === undefined ? await findEngines(env) : { engines: given };
  const downloaded = downloads === undefined ? [] : await listDownloadedEngines(downloads.folder);
  const chosen = chooseEngine([...engines, ...downloaded], operation.engine.name, request, passedOver);
  if ('engine' in chosen || downloads === undefined) return throwIfRefusal(chosen).engine;
  // Loaded only now, because the HTTP client would add to the memory of every runner.
  const { downloadEngine } = await import('./download.js');
  return downloadEngine(operation.engine.name, request, {
    ...downloads,
    env,
    isInterrupted: () => interruption.cause() !== undefined,
    report: (message) =>
      appendFile(paths.out, `${JSON.stringify({ '@level': 'info', '@message': message, type: 'log' })}\n`, {
        mode: PRIVATE_FILE,
      }),
  });
}

/** A file gets its name, such as `terraform_1.11.4`, only after it has been verified and written completely. */
async function listDownloadedEngines(folder: string): Promise<FoundEngine[]> {
  return (await readdir(folder).catch(() => [])).flatMap((file) => {
    const [prefix, version = ''] = file.split('_');
    const name = ENGINE_NAMES.find((each) => each === prefix);
    return name !== undefined && EXACT_VERSION.test(version)
      ? [{ name, version, path: join(folder, file) }]
      : [];
  });
}
