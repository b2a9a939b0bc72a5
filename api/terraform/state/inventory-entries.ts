/** Builds the inventory of a state, and compares two inventories (T31.1, T31.2, T31.3). */
import { createHash } from 'node:crypto';
import { canonicalJson } from '../../core/json.js';
import { replaceEmptyWithNull } from '../plans/drift.js';
import type { InventoryChange, InventoryChanges, InventoryResource } from './inventory.js';
import { listScalarTexts } from '../json/values.js';
import type { SecretMask } from '../secret-mask.js';
import { instanceKey } from './state.js';
import { listKeysAndStrings } from './outputs.js';
import { getAttribute, listSensitiveTexts, type AttributePath, type StateResource } from './resources.js';

/** A resource with the data needed to compare it. Secrets could be guessed from that data, so it is never shown. */
export interface InventoryEntry {
  /** Unique even if masking makes two addresses equal. */
  key: string;
  /** A digest of all attributes, including those that are not chosen. */
  fingerprint: string;
  resource: InventoryResource;
}

/** Shorter sensitive values would match by accident. */
const MIN_COPY_LENGTH = 4;

/** @param chosen attribute paths with dots */
export function toInventoryEntry(
  found: StateResource,
  { chosen, mask }: { chosen: readonly string[]; mask: Pick<SecretMask, 'mask'> },
): InventoryEntry {
  const { address, type, provider, deposed, attributes, sensitive } = found;
  const ownSecrets = listSensitiveTexts(found).filter((text) => text.length >= MIN_COPY_LENGTH);
  const isSecret = (text: string): boolean =>
    mask.mask(text) !== text || ownSecrets.some((secret) => text.includes(secret));
  const shown = new Map<string, unknown>();
  const withheld: string[] = [];
  for (const name of new Set(['id', ...chosen])) {
    const path = name.split('.');
    const value = getAttribute(attributes, path);
    if (value === undefined || value === null) continue;
    const isWithheld =
      sensitive.some((marked) => overlaps(marked, path)) ||
      [...listKeysAndStrings(value), ...listScalarTexts(value)].some(isSecret);
    if (isWithheld) withheld.push(name);
    else shown.set(name, value);
  }
  const [id = null] = listScalarTexts(shown.get('id'));
  shown.delete('id');
  return {
    key: `${instanceKey(found)}${deposed ?? ''}`,
    fingerprint: createHash('sha256')
      .update(replaceEmptyWithNull(canonicalJson(attributes)))
      .digest('hex'),
    resource: {
      address: address.replace(/\[.*\]/s, (keys) => mask.mask(keys)),
      type,
      provider,
      id,
      ...(deposed !== undefined && { deposed }),
      attributes: Object.fromEntries(shown),
      withheld,
    },
  };
}

/** Whether one path leads into the other. Any two indexes match, because the elements of a set have no fixed order. */
const overlaps = (one: AttributePath, other: AttributePath): boolean =>
  one.slice(0, other.length).every((key, at) => key === other[at] || (isIndex(key) && isIndex(other[at])));

const isIndex = (key = ''): boolean => /^\d+$/.test(key);

export function compareInventories(
  before: readonly InventoryEntry[],
  after: readonly InventoryEntry[],
): InventoryChanges {
  const remaining = new Map(before.map((entry) => [entry.key, entry]));
  const added: InventoryChange[] = [];
  const changed: InventoryChange[] = [];
  for (const entry of after) {
    const old = remaining.get(entry.key);
    remaining.delete(entry.key);
    if (old === undefined) added.push(toChange(entry));
    else if (canonicalJson(old) !== canonicalJson(entry)) {
      const { id } = old.resource;
      changed.push({ ...toChange(entry), ...(id !== entry.resource.id && { previous_id: id }) });
    }
  }
  return { added, changed, removed: [...remaining.values()].map(toChange) };
}

const toChange = ({ resource: { address, type, id, deposed } }: InventoryEntry): InventoryChange => ({
  address,
  type,
  id,
  ...(deposed !== undefined && { deposed }),
});
