/**
 * The inventory API of `drover-server`, under `/state/v1/<workspace UID>/` (T31).
 *
 * | Request                        | Caller | Body -> response                                                  |
 * | ------------------------------ | ------ | ----------------------------------------------------------------- |
 * | `GET inventory`                | user   | -> {@link WorkspaceInventory}; needs `get` on `workspaces/inventory` |
 * | `PUT outbox`                   | bridge | {@link InventorySettings} -> {@link InventoryOutbox}              |
 * | `GET outbox`                   | worker | -> {@link InventoryOutbox}                                        |
 * | `GET outbox/<sequence>`        | worker | -> the bytes of an {@link InventoryEvent}; 404 once it is delivered |
 * | `POST outbox/<sequence>`       | worker | {@link InventoryAttempt} -> {}                                    |
 */
import { STATES_PATH, type PinnedTarget } from '../run-pin.js';

export const inventoryOutboxPath = (workspace: string, sequence?: number): string =>
  `${STATES_PATH}/${encodeURIComponent(workspace)}/outbox${sequence === undefined ? '' : `/${sequence}`}`;

/** A managed resource instance. */
export interface InventoryResource {
  address: string;
  type: string;
  provider: string;
  /** Null if the resource has no `id` attribute, or if it is withheld. */
  id: string | null;
  /** Set for an object that was replaced and has not been destroyed yet. */
  deposed?: string;
  /** The chosen attributes that the resource has, by path. */
  attributes: Record<string, unknown>;
  /** The chosen attributes, and `id`, that are left out because they are sensitive. */
  withheld: string[];
}

export interface WorkspaceInventory {
  resources: InventoryResource[];
}

/** Identifies a resource in a list of changes. `previous_id` is set if the ID has changed. */
export type InventoryChange = Pick<InventoryResource, 'address' | 'type' | 'id' | 'deposed'> & {
  previous_id?: string | null;
};

export type InventoryChanges = Record<'added' | 'changed' | 'removed', InventoryChange[]>;

/** The body that the webhook receives. */
export interface InventoryEvent extends WorkspaceInventory {
  event: 'inventory';
  /** The same in every attempt. */
  id: string;
  /** Counts the inventories of the workspace, starting at 1. */
  sequence: number;
  timestamp: string;
  workspace: { namespace: string; name: string; uid: string };
  run: { name: string; uid: string; outcome: string; commit: string | null };
  state: { lineage: string; serial: number } | null;
  /** Compared with the previous inventory. */
  changes: InventoryChanges;
}

/** A workspace's current settings. The target is absent unless it can be used. */
export interface InventorySettings {
  attributes: string[];
  target?: PinnedTarget;
}

export interface InventoryOutbox {
  target?: PinnedTarget;
  pending: number;
  /** The oldest inventory that has not been delivered. */
  next?: { id: string; sequence: number; runName: string; at: string; failure?: string };
  delivered?: { sequence: number; at: string };
  /** Why the inventory of the latest run could not be built. */
  unrecorded?: string;
}

/** The result of one request to the webhook. */
export type InventoryAttempt = { kind: 'delivered' } | { kind: 'failed'; message: string };
