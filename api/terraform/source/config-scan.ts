/** Rejects configurations that set where or in what form their state is stored (T5.3). */
import type { Refusal } from '../../core/refusal.js';
import { findTerraformBlocks, type FoundBlock } from './hcl-blocks.js';
import { createJsonPathReader } from '../json/paths.js';

/** A file in the directory that the engine reads. */
export interface ConfigFile {
  /** The base name. */
  name: string;
  text: string;
}

const BACKEND_CONFLICT: Refusal = {
  reason: 'BackendConflict',
  message:
    "Drover stores the workspace's state itself; set spec.overrideBackend in the workspace, or remove the block",
};

const REASONS: Readonly<Record<string, Refusal>> = {
  backend: BACKEND_CONFLICT,
  cloud: BACKEND_CONFLICT,
  encryption: {
    reason: 'EncryptionUnsupported',
    message: 'Drover encrypts plans and state itself, and must be able to read them; remove the block',
  },
};

/** Whether Terraform or OpenTofu reads a file with this name as configuration. */
export function isConfigFile(name: string): boolean {
  // Like the engines, ignore hidden files and editor backups.
  if (name.startsWith('.') || name.endsWith('~') || (name.startsWith('#') && name.endsWith('#')))
    return false;
  return /\.(tf|tofu)(\.json)?$/.test(name);
}

/**
 * Returns a refusal if a top-level `terraform` block contains a `backend` or `cloud` block (`BackendConflict`) or an
 * `encryption` block (`EncryptionUnsupported`). Child modules are not checked, because engines ignore such blocks
 * there.
 *
 * @param options.overrideBackend allows `backend` and `cloud` blocks (T19.1)
 */
export function validateConfigFiles(
  files: readonly ConfigFile[],
  { overrideBackend = false }: { overrideBackend?: boolean } = {},
): Refusal | undefined {
  for (const { name, text } of files) {
    if (!isConfigFile(name)) continue;
    const blocks = name.endsWith('.json') ? findTerraformBlocksInJson(text) : findTerraformBlocks(text);
    if (blocks === undefined) {
      return {
        reason: 'InvalidConfiguration',
        message: `${name}: brackets are nested too deeply to be checked`,
      };
    }
    for (const { type, line } of blocks) {
      const known = REASONS[type];
      if (known === undefined || (overrideBackend && known === BACKEND_CONFLICT)) continue;
      const message = `${name}, line ${line}: the terraform block contains "${type}": ${known.message}`;
      return { reason: known.reason, message };
    }
  }
  return undefined;
}

/** Finds the same blocks in JSON syntax, where a block at any level may be an object or a list of objects. */
function findTerraformBlocksInJson(text: string): FoundBlock[] {
  const found: FoundBlock[] = [];
  const bytes = Buffer.from(text.replace(/^\uFEFF/, ''));
  const reader = createJsonPathReader(
    {
      inObject: ['terraform', '{}'],
      inList: ['terraform', '[]', '{}'],
      listed: ['[]', 'terraform', '{}'],
      listedInList: ['[]', 'terraform', '[]', '{}'],
    },
    ({ at, start, text: scalar }) => {
      const type = at.at(-1);
      // A null value is not a block.
      if (typeof type !== 'string' || scalar === 'null') return;
      found.push({ type, line: bytes.subarray(0, start).toString('utf8').split('\n').length });
    },
  );
  reader.push(bytes);
  return found;
}
