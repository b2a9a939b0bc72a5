/** Stores the variables that a workspace keeps from recoveries (T14.5). `api/terraform/kept-variables.ts` has the rules. */
import { z } from 'zod';
import { isObject } from '../../../../api/core/json.js';
import {
  keepAfterRun,
  keptEntryIdOf,
  listOwnVariables,
  withoutEnded,
  type AppliedRun,
  type KeptVariable,
  type KeptVariables,
  type Recovery,
} from '../../../../api/terraform/kept-variables.js';
import type { OperationRecord } from '../../../../api/terraform/operation/operation.js';
import { evaluateApplyRecord } from '../../../../api/terraform/operation/verdict.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { OperationRow, WorkspaceRow } from '../../store/rows.js';
import type { StateStore } from '../../store/state-store.js';
import { requirePurpose } from '../auth/callers.js';
import type { ServerContext } from '../context.js';
import { readJsonBody } from '../http/bodies.js';
import { jsonResponse, type Route } from '../http/route.js';
import { findStoredPlan, readPinnedRun, readRunSnapshot } from '../runs/plans.js';
import { planHasNoChanges } from '../runs/slot-end.js';
import { createWorkspaceRouter } from './workspace-route.js';

interface KeptNote {
  variables: KeptVariable[];
  /** The run that was recorded last, and the workspace's last apply at that time. */
  run?: string;
  lastApply?: string | undefined;
}

const MAX_BODY_BYTES = 1024 ** 2;
const recordBody = z.object({ recovery: z.custom<Recovery>(isObject).optional() });
const endBody = z.object({
  entries: z.array(z.string()),
  add: z.array(z.custom<KeptVariable>(isObject)).default([]),
});

export function keptVariableRoutes(context: ServerContext): Route[] {
  const { store } = context;
  const route = createWorkspaceRouter(context);
  return [
    route('GET', 'kept', async ({ workspace, caller }) => {
      requirePurpose(caller, 'bridge');
      return jsonResponse(await readKept(store, workspace));
    }),
    // Only the bridge can find out whether an apply of an earlier release belonged to a recovery.
    route(
      'POST',
      'kept/record/([0-9a-f-]{36})',
      async ({ workspace, caller, request, parts: [run = ''] }) => {
        requirePurpose(caller, 'bridge');
        const { recovery } = await readJsonBody(request, { schema: recordBody, maxBytes: MAX_BODY_BYTES });
        const { pin } = await readPinnedRun(store, run);
        await record(store, pin, recovery, (note, row) => findUnrecorded(note, row) === run);
        return jsonResponse(await readKept(store, workspace));
      },
    ),
    route('POST', 'kept/end', async ({ workspace, caller, request }) => {
      requirePurpose(caller, 'bridge');
      const { entries, add } = await readJsonBody(request, { schema: endBody, maxBytes: MAX_BODY_BYTES });
      const stays = (entry: KeptVariable): boolean => !entries.includes(keptEntryIdOf(entry));
      await store.notes.update<KeptNote>(workspace, 'kept', (note, { lastApply }) =>
        note === undefined && add.length === 0
          ? undefined
          : { ...(note ?? { lastApply }), variables: [...(note?.variables ?? []).filter(stays), ...add] },
      );
      return jsonResponse(await readKept(store, workspace));
    }),
  ];
}

async function readKept({ notes, slots }: StateStore, workspace: string): Promise<KeptVariables> {
  // The note is written before the slot is released, so it is read after the slot.
  const row = await slots.slot(workspace);
  const note = await notes.read<KeptNote>(workspace, 'kept');
  return { variables: withoutEnded(note?.variables ?? []), unrecorded: findUnrecorded(note, row) };
}

const holds = ({ held }: WorkspaceRow, run: string | undefined): boolean =>
  held?.kind === 'run' && held.holder === run;

const findUnrecorded = (note: KeptNote | undefined, row: WorkspaceRow): string | undefined =>
  note?.lastApply === row.lastApply || holds(row, row.lastApply) ? undefined : row.lastApply;

/** Call it before the run's slot is released. */
export async function recordKeptVariables(store: StateStore, pin: RunPin): Promise<void> {
  if (pin.specs?.kept === undefined) return;
  await record(store, pin, pin.specs.recovery, (note, row) => holds(row, pin.run) && note?.run !== pin.run);
}

async function record(
  store: StateStore,
  pin: RunPin,
  recovery: Recovery | undefined,
  isDue: (note: KeptNote | undefined, row: WorkspaceRow) => boolean,
): Promise<void> {
  const operations = await store.operations.ofRun(pin.run);
  if (operations.some(({ kind, record: { state } }) => kind === 'apply' && state === 'started')) return;
  const applied = await describeAppliedRun(store, pin, operations);
  await store.notes.update<KeptNote>(pin.workspace, 'kept', (note, row) => {
    if (!isDue(note, row)) return undefined;
    const kept = note?.variables ?? [];
    const variables = applied === undefined ? kept : keepAfterRun(kept, { ...applied, recovery });
    return { variables, run: pin.run, lastApply: row.lastApply };
  });
}

async function describeAppliedRun(
  store: StateStore,
  { run, runName, specs, isDestroy, targets, options }: RunPin,
  operations: readonly OperationRow[],
): Promise<Omit<AppliedRun, 'recovery'> | undefined> {
  const outcome = findOutcome(operations);
  if (outcome === undefined || specs === undefined || options?.refreshOnly === true) return undefined;
  const { undeclared = [] } = (await readRunSnapshot(store, run))?.notes ?? {};
  return {
    name: runName,
    at: operations.map(({ record: { at } }) => at).reduce((one, other) => (one > other ? one : other)),
    outcome,
    isDestroy,
    hasTargets:
      targets.length > 0 ||
      (isDestroy && (await findStoredPlan(store, run))?.facts.isPartialDestroy === true),
    variables: listOwnVariables(specs).filter(({ key }) => !undeclared.includes(key)),
    workspaceVariables: specs.workspace.variables ?? [],
  };
}

/** Returns undefined if the run has had no effect, and does not show that the state matches its variables. */
export function findOutcome(operations: readonly OperationRow[]): AppliedRun['outcome'] | undefined {
  const apply = operations.find(({ kind }) => kind === 'apply');
  if (apply === undefined) return planHasNoChanges(operations) ? 'unchanged' : undefined;
  const verdict =
    apply.nonce === undefined ? undefined : evaluateApplyRecord(apply.record as OperationRecord);
  if (verdict === undefined || 'hasNoEffect' in verdict) return undefined;
  return verdict.phase === 'applied' ? 'applied' : 'partial';
}

/** The variables describe the resources in a state, so they move with it. */
export async function adoptKeptVariables(
  { notes }: StateStore,
  workspace: string,
  from: string,
): Promise<void> {
  const former = await notes.read<KeptNote>(from, 'kept');
  await notes.update<KeptNote>(workspace, 'kept', (_, { lastApply }) => ({
    variables: former?.variables ?? [],
    lastApply,
  }));
}
