/**
 * Records a run's inventory before its slot is released (T31.3). Every run releases its slot, also when it is settled,
 * and the state cannot change before that. So no apply is missed, and inventories are in the order of their applies.
 *
 * | The server dies            | What is left            | Repaired by                                      |
 * | -------------------------- | ----------------------- | ------------------------------------------------ |
 * | before the entry is stored | unreferenced blobs      | the repeated release; the sweep removes the blobs |
 * | before the slot is free    | the entry               | the repeated release, which finds the entry      |
 */
import { randomUUID } from 'node:crypto';
import { errorMessage } from '../../../../api/core/errors.js';
import type { InventoryEvent } from '../../../../api/terraform/state/inventory.js';
import {
  compareInventories,
  type InventoryEntry,
} from '../../../../api/terraform/state/inventory-entries.js';
import type { OperationRecord } from '../../../../api/terraform/operation/operation.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import { evaluateApplyRecord } from '../../../../api/terraform/operation/verdict.js';
import { StoreUnavailable } from '../../store/backend.js';
import { StoreRefused } from '../../store/refused.js';
import type { OperationRow } from '../../store/rows.js';
import type { ServerContext } from '../context.js';
import { readJsonContent, storeJsonContent } from '../json-contents.js';
import { readRunSnapshot } from '../runs/plans.js';
import { planHasNoChanges } from '../runs/slot-end.js';
import { readInventoryEntries } from './entries.js';

const NO_CHANGES = 'planned_and_finished';

/** Does nothing unless the run's workspace has an inventory target and the run holds the slot. */
export async function recordInventory(context: ServerContext, pin: RunPin): Promise<void> {
  if (pin.specs?.workspace.inventory?.target === undefined) return;
  const { store, log } = context;
  const { held } = await store.slots.slot(pin.workspace);
  if (held?.kind !== 'run' || held.holder !== pin.run) return;
  const outcome = findRunOutcome(await store.operations.ofRun(pin.run));
  if (outcome === undefined) return;
  try {
    await appendInventory(context, pin, outcome);
  } catch (error) {
    if (error instanceof StoreUnavailable) throw error;
    // A repetition of this request was overtaken, so the inventory is already recorded.
    if (error instanceof StoreRefused && error.reason === 'OtherTurn') return;
    // Retrying would hold the slot forever. The next inventory includes this run's changes.
    log.error({ err: error, run: pin.run }, 'cannot build the inventory');
    const message = `the inventory of run "${pin.runName}" could not be built: ${errorMessage(error)}`;
    await store.inventory.noteUnrecorded(pin.workspace, pin.run, message);
  }
}

/** Returns undefined if the run neither finished an apply that it had started, nor found that there are no changes. */
export function findRunOutcome(operations: readonly OperationRow[]): string | undefined {
  const apply = operations.find(({ kind }) => kind === 'apply');
  if (apply === undefined) return planHasNoChanges(operations) ? NO_CHANGES : undefined;
  if (apply.nonce === undefined || apply.record.state === 'started') return undefined;
  return evaluateApplyRecord(apply.record as OperationRecord)?.phase;
}

async function appendInventory(
  { store, now = () => new Date() }: ServerContext,
  { run, runName, workspace, workspaceName, namespace, specs }: RunPin,
  outcome: string,
): Promise<void> {
  const { contents, inventory } = store;
  const { latest, unrecorded } = await inventory.read(workspace);
  if (latest?.run === run) return;
  const chosen = specs?.workspace.inventory?.attributes ?? [];
  const entries = await readInventoryEntries(store, workspace, { run, chosen });
  const before = latest && (await readJsonContent<InventoryEntry[]>(contents, workspace, latest.entries));
  const changes = compareInventories(before ?? [], entries);
  const isKnown =
    latest !== undefined && unrecorded === undefined && Object.values(changes).flat().length === 0;
  if (outcome === NO_CHANGES && isKnown) return;
  const facts = (await store.versions.newest(workspace))?.facts;
  const event: InventoryEvent = {
    event: 'inventory',
    id: randomUUID(),
    sequence: (latest?.sequence ?? 0) + 1,
    timestamp: now().toISOString(),
    workspace: { namespace, name: workspaceName, uid: workspace },
    run: { name: runName, uid: run, outcome, commit: (await readRunSnapshot(store, run))?.commit ?? null },
    state: facts === undefined ? null : { lineage: facts.lineage, serial: facts.serial },
    changes,
    resources: entries.map(({ resource }) => resource),
  };
  const { id, sequence, timestamp: at } = event;
  await inventory.append(
    workspace,
    { id, sequence, runName, at, body: await storeJsonContent(contents, workspace, event) },
    { run, entries: await storeJsonContent(contents, workspace, entries) },
  );
}
