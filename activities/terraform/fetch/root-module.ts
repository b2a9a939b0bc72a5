/** Inspects the workdir as the user wrote it, before Drover adds files of its own (T5.7, T19.2). */
import { posix } from 'node:path';
import { isEngineGenerated, mapSymlinks, resolveSymlink } from '../../../api/terraform/source/archive.js';
import { validateConfigFiles, type ConfigFile } from '../../../api/terraform/source/config-scan.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import { IGNORE_FILE } from '../../../api/terraform/source/terraformignore.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { createModuleReader, isWithin } from './references.js';
import type { SourceEntry } from './source.js';

export interface RootFiles {
  /** The workdir, with its links resolved. */
  folder: string;
  files: ConfigFile[];
}

export const invalidConfiguration = (message: string): OperationRefused =>
  new OperationRefused({ reason: 'InvalidConfiguration', message });

/** @throws OperationRefused `InvalidConfiguration`, `BackendConflict`, `EncryptionUnsupported` */
export async function readRootModule(
  entries: readonly SourceEntry[],
  { workdir, engine, isDestroy, options }: RunPin,
): Promise<RootFiles> {
  const links = mapSymlinks(entries);
  const folder = resolveSymlink(workdir, links) ?? workdir;
  const shown = `workdir is ${JSON.stringify(workdir)}`;
  if (folder !== '' && !entries.some(({ path }) => isWithin(path, folder)))
    throw invalidConfiguration(
      `${shown}, but the configuration has no such directory, or ${IGNORE_FILE} excludes it`,
    );
  const all = await createModuleReader(entries, links)(folder);
  const refusal = validateConfigFiles(all, options);
  if (refusal !== undefined) throw new OperationRefused(refusal);
  const files = all.filter(({ name }) => engine.name === 'opentofu' || /\.tf(\.json)?$/.test(name));
  // The engines, too, destroy without a configuration only when they are asked to.
  if (files.length > 0 || isDestroy) return { folder, files };
  const isTerragrunt = entries.some(({ path }) => path === posix.join(folder, 'terragrunt.hcl'));
  const fix = isTerragrunt
    ? 'Drover does not run Terragrunt, so set spec.workdir to the module that terragrunt.hcl names, and pass its inputs as variables'
    : all.length > 0
      ? 'only OpenTofu reads its .tofu files, so set spec.engine to opentofu'
      : `correct spec.workdir or ${IGNORE_FILE}, or use a run with isDestroy to remove all resources`;
  throw invalidConfiguration(`No configuration files: ${shown}, which has no .tf file; ${fix}`);
}

/** Returns the state file that the engine would use in a checkout, if the source has one. */
export function findStateFile(paths: readonly string[], folder: string): string | undefined {
  return paths.find(
    (path) =>
      isEngineGenerated(path) &&
      /^(terraform\.tfstate\.d\/[^/]+\/)?terraform\.tfstate$/.test(posix.relative(`/${folder}`, `/${path}`)),
  );
}
