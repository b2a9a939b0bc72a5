import { toInventoryEntry, type InventoryEntry } from '../../../../api/terraform/state/inventory-entries.js';
import { instanceKey } from '../../../../api/terraform/state/state.js';
import {
  readPlannedSensitivePaths,
  readStateResources,
  type AttributePath,
} from '../../../../api/terraform/state/resources.js';
import type { StateStore } from '../../store/state-store.js';
import { buildSecretMask } from '../review/secrets.js';
import { findRunArtefact } from '../runs/plans.js';

/**
 * Builds the inventory of a workspace's latest state (T31.1, T31.2).
 *
 * @param options.run the run whose plan describes that state
 */
export async function readInventoryEntries(
  store: StateStore,
  workspace: string,
  { run, chosen }: { run: string | undefined; chosen: readonly string[] },
): Promise<InventoryEntry[]> {
  const newest = await store.versions.newest(workspace);
  if (newest === undefined) return [];
  const mask = await buildSecretMask(store, workspace, run);
  const plan =
    run === undefined || chosen.length === 0 ? undefined : await findRunArtefact(store, run, 'planJson');
  const planned =
    plan === undefined
      ? new Map<string, AttributePath[]>()
      : await readPlannedSensitivePaths(store.contents.read(workspace, plan));
  const entries: InventoryEntry[] = [];
  await readStateResources(store.versions.read(workspace, newest), (resource) => {
    const sensitive = [...resource.sensitive, ...(planned.get(instanceKey(resource)) ?? [])];
    entries.push(toInventoryEntry({ ...resource, sensitive }, { chosen, mask }));
  });
  return entries;
}
