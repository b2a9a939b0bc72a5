/** The engines accept a target that matches nothing, and report that there is nothing to change (T14.9). */
import { posix } from 'node:path';
import { findJsonBlocks } from '../../../api/terraform/json/blocks.js';
import { mapSymlinks, resolveSymlink } from '../../../api/terraform/source/archive.js';
import type { ConfigFile } from '../../../api/terraform/source/config-scan.js';
import { findTargetableBlocks } from '../../../api/terraform/source/hcl-blocks.js';
import type { EarlierRuns } from '../../../api/terraform/source/notes.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import { createModuleReader } from './references.js';
import { invalidConfiguration, type RootFiles } from './root-module.js';
import type { SourceEntry } from './source.js';

const INSTANCE_KEY = /\[(?:"(?:[^"\\]|\\.)*"|[^\]]*)\]/g;
const LOCAL_SOURCE = /^\s*source\s*=\s*"(\.\.?\/[^"]*)"/m;

/**
 * A user may target a resource that only the state has, to destroy it. An action must build what it names, unless it
 * destroys, which a second attempt finds done. So may the repair of a lost apply.
 */
export function listTargetsToCheck(
  { targets, isDestroy, specs }: RunPin,
  { targetsInState = [] }: EarlierRuns,
): readonly string[] {
  if (specs?.recovery !== undefined) return isDestroy ? [] : targets;
  return specs?.run.reconcile === true ? [] : targets.filter((target) => !targetsInState.includes(target));
}

/** @throws OperationRefused if the configuration does not declare a target. Remote modules are not inspected. */
export async function assertTargetsDeclared(
  targets: readonly string[],
  root: RootFiles,
  entries: readonly SourceEntry[],
): Promise<void> {
  const links = mapSymlinks(entries);
  const readModule = createModuleReader(entries, links);
  async function mayBeDeclared(steps: readonly string[], { folder, files }: RootFiles): Promise<boolean> {
    if (steps[0] === 'data' || files.length === 0) return true;
    const block = files.flatMap(listBlocks).find(({ address }) => address === steps.slice(0, 2).join('.'));
    const [, source] = LOCAL_SOURCE.exec(block?.body ?? '') ?? [];
    if (block === undefined || source === undefined || steps.length <= 2) return block !== undefined;
    const path = posix.join(folder, source).replace(/\/$/, '');
    const inner = resolveSymlink(path, links) ?? path;
    return mayBeDeclared(steps.slice(2), { folder: inner, files: await readModule(inner) });
  }
  for (const target of targets)
    if (
      !(await mayBeDeclared(
        target
          .replaceAll(INSTANCE_KEY, '')
          .replace(/^resource\.(?=[^.]+\.)/, '')
          .split('.'),
        root,
      ))
    )
      throw invalidConfiguration(
        `the target ${JSON.stringify(target)} is not in the configuration, so the run would not change it; correct it in --target, spec.targets or terraform.targets of the action`,
      );
}

function listBlocks({ name, text }: ConfigFile): { address: string; body?: string }[] {
  if (!name.endsWith('.json')) return findTargetableBlocks(text);
  const namesIn = (body: unknown): string[] => [body].flat().flatMap((one) => Object.keys(one ?? {}));
  return [
    ...namesIn(findJsonBlocks(text, 'module')).map((module) => `module.${module}`),
    ...findJsonBlocks(text, 'resource')
      .flatMap((types) => Object.entries(types))
      .flatMap(([type, resources]) => namesIn(resources).map((resource) => `${type}.${resource}`)),
  ].map((address) => ({ address }));
}
