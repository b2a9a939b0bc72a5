/** Updates an inventory so that it does not record a disaster (O13.5). The functions are pure. */
import type { InventoryContents } from './inventory.js';
import type { HeldChange } from './schema.js';

/** How long the inventory keeps what the active site has lost. */
export const HOLD_MS = 3_600_000;

/** The lists of what a move starts. */
export const STARTED_LISTS = ['workloads', 'cronJobs', 'autoscalers'] as const;
type Item = InventoryContents[(typeof STARTED_LISTS)[number]][number];

const subjectOf = (item: Item): string =>
  `${item.namespace}/${'kind' in item ? item.kind : 'CronJob'}/${item.name}`;

/** By `namespace/Kind/name`. */
export const indexItems = (contents: InventoryContents): Map<string, Item> =>
  new Map(STARTED_LISTS.flatMap((list): Item[] => contents[list]).map((item) => [subjectOf(item), item]));

export function isLive(item: Item | undefined): boolean {
  if (item === undefined) return false;
  return 'replicas' in item ? item.replicas > 0 : !('suspended' in item ? item.suspended : item.paused);
}

function withItems(contents: InventoryContents, items: ReadonlyMap<string, Item>): InventoryContents {
  const sorted = [...items.keys()].sort().flatMap((subject) => items.get(subject) ?? []);
  return {
    workloads: sorted.filter((item) => 'replicas' in item),
    cronJobs: sorted.filter((item) => 'suspended' in item),
    autoscalers: sorted.filter((item) => 'paused' in item),
    claims: contents.claims,
    entryPoints: contents.entryPoints,
  };
}

/** Start does not wait for an unready workload, so an outage that made all of them unready is a loss too. */
function findLoss(before: Item, now: Item | undefined): HeldChange['change'] | undefined {
  if (!isLive(before)) return undefined;
  if (now === undefined) return 'Deleted';
  if (!isLive(now)) return 'Stopped';
  return 'ready' in before && 'ready' in now && before.ready && !now.ready ? 'Unready' : undefined;
}

/** Whether a site runs all that the inventory does. A workload that has started by itself at a standby is not the application. */
export function runsAllOf(inventory: InventoryContents | undefined, site: InventoryContents): boolean {
  const items = indexItems(site);
  return [...indexItems(inventory ?? site)].every(
    ([subject, item]) => !isLive(item) || isLive(items.get(subject)),
  );
}

/** A release removes a workload from both sites, which no move does. If it has removed all, it is a disaster. */
export function dropRemoved(
  inventory: InventoryContents,
  sites: readonly InventoryContents[],
): InventoryContents {
  const deployed = new Set(sites.flatMap((site) => [...indexItems(site).keys()]));
  const kept = [...indexItems(inventory)].filter(([subject]) => deployed.has(subject));
  return kept.some(([, item]) => isLive(item)) ? withItems(inventory, new Map(kept)) : inventory;
}

/**
 * Records at once what is new or has changed, and each loss only after it has lasted for an hour.
 *
 * @param now RFC 3339
 */
export function mergeInventory(
  known: { inventory?: InventoryContents | undefined; held?: readonly HeldChange[] | undefined },
  active: InventoryContents,
  now: string,
): { contents: InventoryContents; held: HeldChange[] } {
  const [before, items] = [indexItems(known.inventory ?? active), indexItems(active)];
  const earlier = new Map(known.held?.map((one) => [one.subject, one]));
  const held: HeldChange[] = [];
  for (const [subject, item] of before) {
    const current = items.get(subject);
    const change = findLoss(item, current);
    if (change === undefined) continue;
    const seen = earlier.get(subject);
    const since = seen?.change === change ? seen.since : now;
    if (Date.parse(now) - Date.parse(since) >= HOLD_MS) continue;
    held.push({ subject, change, since });
    items.set(
      subject,
      change === 'Unready' && current !== undefined && 'ready' in current
        ? { ...current, ready: true }
        : item,
    );
  }
  return { contents: withItems(active, items), held };
}

/**
 * A release with the counts of before a move stops a workload at the active site and starts it at the other. That is no loss.
 * If the workload is new, nothing shows whether it is meant to run, so it is left out.
 */
export function withRunningElsewhere(
  active: InventoryContents,
  other: InventoryContents,
  inventory: InventoryContents | undefined,
): InventoryContents {
  const [items, known] = [indexItems(active), inventory && indexItems(inventory)];
  for (const [subject, item] of indexItems(other)) {
    const before = known?.get(subject);
    if (!isLive(item) || !items.has(subject) || isLive(items.get(subject))) continue;
    if (before === undefined) items.delete(subject);
    else if (isLive(before)) items.set(subject, before);
  }
  return withItems(active, items);
}

/** For a site that shows only a part of the application. A release or an autoscaler may still add to it. */
export function extendInventory(inventory: InventoryContents, active: InventoryContents): InventoryContents {
  const items = indexItems(inventory);
  for (const [subject, item] of indexItems(active)) {
    const known = items.get(subject);
    if (!isLive(item)) continue;
    if (known === undefined || !isLive(known)) items.set(subject, item);
    else if ('replicas' in known && 'replicas' in item)
      items.set(subject, { ...known, replicas: Math.max(known.replicas, item.replicas) });
  }
  return withItems(inventory, items);
}

/** Returns the contents as the site has them, which a Planned run uses. */
export function applyLosses(inventory: InventoryContents, held: readonly HeldChange[]): InventoryContents {
  const items = indexItems(inventory);
  for (const { subject, change } of held) {
    const item = items.get(subject);
    if (item === undefined || change === 'Deleted') items.delete(subject);
    else if ('replicas' in item)
      items.set(subject, { ...item, ready: false, replicas: change === 'Stopped' ? 0 : item.replicas });
    else items.set(subject, 'suspended' in item ? { ...item, suspended: true } : { ...item, paused: true });
  }
  return withItems(inventory, items);
}
