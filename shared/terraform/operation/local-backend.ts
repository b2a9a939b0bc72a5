/** Makes the engine keep its state in a local file, and determines where that file is (T8.3, T19.1, T19.4). */
import { readdir, writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { isConfigFile } from '../../../api/terraform/source/config-scan.js';
import type { EngineOptions } from '../../../api/terraform/engine/options.js';

const STATE_FILE = 'terraform.tfstate';
const DEFAULT_BACKEND = { path: STATE_FILE, workspaceDir: 'terraform.tfstate.d' };
/** `init` would offer to migrate a state that it finds in the default location. */
const OVERRIDE_BACKEND = { path: `.terraform/state/${STATE_FILE}`, workspaceDir: '.terraform/state' };
const OVERRIDE_FILE = 'drover_override.tf';

/** Returns the path of the state file, relative to the engine's working directory. */
export function relativeStatePath({ overrideBackend, terraformWorkspace }: EngineOptions = {}): string {
  const { path, workspaceDir } = overrideBackend === true ? OVERRIDE_BACKEND : DEFAULT_BACKEND;
  return terraformWorkspace === undefined ? path : posix.join(workspaceDir, terraformWorkspace, STATE_FILE);
}

/** The state file, and the fallback file that the engine uses if it cannot write the state file. */
export const statePaths = (
  folder: string,
  options: EngineOptions | undefined,
): { file: string; erroredFile: string } => ({
  file: join(folder, relativeStatePath(options)),
  erroredFile: join(folder, 'errored.tfstate'),
});

/** Adds an override file, whose `backend` block replaces both a `backend` and a `cloud` block. */
export async function writeBackendOverride(folder: string): Promise<void> {
  const { path, workspaceDir } = OVERRIDE_BACKEND;
  await writeFile(
    join(folder, chooseOverrideName(await readdir(folder))),
    `terraform {\n  backend "local" {\n    path          = "${path}"\n    workspace_dir = "${workspaceDir}"\n  }\n}\n`,
    { flag: 'wx', mode: 0o644 },
  );
}

/** Engines merge override files in the byte order of their names, and the configuration may have some of its own. */
export function chooseOverrideName(names: readonly string[], own = OVERRIDE_FILE): string {
  const last = names
    .filter((name) => isConfigFile(name) && name.includes('override.'))
    .toSorted(compareBytes)
    .at(-1);
  return last === undefined || compareBytes(last, own) < 0 ? own : `${last}_${own}`;
}

const compareBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));
