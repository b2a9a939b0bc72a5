/** Foresees what the automatic undo would do with one object (S14.5). */
import type { Comparison } from '../../../api/plan/read-back/types.js';
import { acceptRecreated, hasRecordedContent } from '../actions/objects/undo/recreate.js';
import { findRenamingController } from '../actions/objects/recreated.js';
import { replicasOf, describeFields } from './compare.js';
import { isSame, isTerminating, listChanges, REPLICAS } from './recorded-write.js';
import type { LiveObject, RecordedWrite, WriteOf } from './recorded-write.js';
import { MAX_ACCEPT_ENTRIES } from '../../../api/plan/consent.js';
import { FIELD_MANAGER } from '../../../api/core/group.js';
import { isMarkWrittenBy } from '../actions/objects/managed-fields.js';
import type { KubeObject } from '../../../kube/object.js';
import {
  checkDeletion,
  checkScaleDown,
  decideUndo,
  describeCauses,
  listEntries,
  mayKeepRunning,
  toReplacementLoss,
} from '../actions/objects/losses/check.js';
import type { LossCheck } from '../actions/objects/losses/check.js';
import { listDrillClaimRisks } from '../actions/objects/drill-set-claims.js';
import { readReplicas } from '../actions/objects/losses/stateful-set.js';

/** A person decides by this list, so its limit only keeps the status small. */
const MAX_FIELDS = 30;

type Forecast = Comparison['undo'];

/** The object as the undos of the later writes would leave it. */
interface State {
  live: LiveObject | undefined;
  restored: Map<string, unknown>;
  isDrill: boolean;
}

/**
 * @param writes oldest first
 * @returns undefined for a write that the automatic undo does not handle
 */
export function forecastUndos(
  writes: readonly RecordedWrite[],
  live: LiveObject | undefined,
  { isDrill = false } = {},
): Forecast[] {
  const state: State = { live, restored: new Map(), isDrill };
  const forecast = (write: RecordedWrite): Forecast => {
    const { source, action } = write;
    if ((source.isUndone ?? source.isEarlierAttempt ?? action.rollback) !== undefined) return undefined;
    if (source.staysInEffect === true) return { forecast: 'Leave', detail: 'a finally stage is not undone' };
    if (write.kind === 'Changed') return forecastRestore(write, state);
    return write.kind === 'Created' ? forecastDelete(write, state) : forecastRecreate(write, state);
  };
  return writes.toReversed().map(forecast).reverse();
}

function conflict({ action }: RecordedWrite, detail: string, canOverwrite?: true): NonNullable<Forecast> {
  return action.resource?.onConflict === 'Skip'
    ? { forecast: 'Leave', detail: `${detail}, and onConflict is Skip` }
    : { forecast: 'Conflict', detail, canOverwrite };
}

function forecastDelete(write: WriteOf<'Created'>, state: State): Forecast {
  if (state.live === undefined) return { forecast: 'Nothing', detail: 'it is gone' };
  const { object } = state.live;
  // An undo writes the mark when it creates the action's object again.
  if (object.metadata.uid !== write.uid && !isMarkWrittenBy(object, FIELD_MANAGER)) {
    if (state.isDrill || !mayKeepRunning(object))
      return { forecast: 'Leave', detail: 'another object has its name' };
    const { cause, entry } = toReplacementLoss(object);
    return { ...conflict(write, cause), unaccepted: [entry] };
  }
  state.live = undefined;
  return { forecast: 'Delete' };
}

function forecastRecreate(write: WriteOf<'Deleted'>, state: State): Forecast {
  const { prior } = write;
  if (findRenamingController(prior.object) !== undefined)
    return { forecast: 'Nothing', detail: 'its controller replaces it' };
  if (state.live !== undefined && !isTerminating(state.live))
    return hasRecordedContent(prior, state.live.object) ||
      acceptRecreated(prior, state.live.object) !== undefined
      ? { forecast: 'Nothing', detail: 'it exists again' }
      : conflict(write, 'another client has created it again with other content');
  state.live = { object: prior.object };
  state.restored.clear();
  return {
    forecast: 'Recreate',
    detail: prior.key.kind === 'Namespace' ? 'without its contents' : undefined,
  };
}

function forecastRestore(write: WriteOf<'Changed'>, { live, restored, isDrill }: State): Forecast {
  const { prior, action } = write;
  const isSameObject = live?.object.metadata.uid === prior.object.metadata.uid;
  if (!isSameObject && prior.selectedBy !== undefined) return { forecast: 'Nothing', detail: 'it is gone' };
  if (live === undefined) return conflict(write, 'another client has deleted it');
  if (prior.startsOnDemand === true && (replicasOf(live.scale ?? live.object) ?? 0) !== 0)
    return { forecast: 'Restore', detail: REPLICAS };
  const open = listChanges(write, live)
    .map((one) => (restored.has(one.field) ? { ...one, found: restored.get(one.field) } : one))
    .filter((one) => !isSame(one.found, one.prior));
  for (const one of open) restored.set(one.field, one.prior);
  const stopsAnyCount = isSameObject && !isDrill && action.resource?.onConflict !== 'Skip';
  const changed = open.filter(
    (one) => !isSame(one.found, one.written) && !(stopsAnyCount && one.field === REPLICAS && one.prior === 0),
  );
  if (changed.length > 0 && !(isSameObject && action.resource?.onConflict === 'Overwrite'))
    return conflict(
      write,
      `another client has changed ${describeFields(changed, MAX_FIELDS)}`,
      isSameObject || undefined,
    );
  return open.length === 0
    ? { forecast: 'Nothing', detail: 'it has its prior values' }
    : { forecast: 'Restore', detail: describeFields(open, MAX_FIELDS) };
}

/** Corrects the forecast of a deletion or a restore by what the undo's check would find now. */
export async function forecastLosses(
  write: RecordedWrite,
  foreseen: Forecast,
  live: LiveObject,
  check: LossCheck,
): Promise<Forecast> {
  // The plan may accept the deletion of a replacement, and that can cause further losses.
  const isReplacement = write.kind === 'Created' && foreseen?.unaccepted !== undefined;
  const forecast: Forecast = isReplacement ? { forecast: 'Delete' } : foreseen;
  const { object } = live;
  const scalesBack =
    forecast?.forecast === 'Restore' &&
    write.kind === 'Changed' &&
    listChanges(write, live).some(({ field }) => field === REPLICAS);
  if (forecast === undefined || (forecast.forecast !== 'Delete' && !scalesBack)) return forecast;
  const { losses, note } = await (write.kind === 'Changed'
    ? checkScaleDown(object, predictScaleBack(write, object), check)
    : checkDeletion(object, { ...check, isReplacement }));
  if (losses.length === 0) {
    const kept = write.kind === 'Changed' ? await listDrillClaimRisks(write.prior, check) : [];
    const left = kept.length > 0 && "the drill's bound claims stay, because a real run may have used them";
    const detail = [forecast.detail, note, left].filter(Boolean).join('; ') || undefined;
    return { ...forecast, detail, ...(left && { unaccepted: kept.slice(0, MAX_ACCEPT_ENTRIES) }) };
  }
  const [detail, unaccepted] = [describeCauses(losses), listEntries(losses).slice(0, MAX_ACCEPT_ENTRIES)];
  if (decideUndo(object, losses) !== 'conflict') return { forecast: 'Leave', detail, unaccepted };
  return { ...conflict(write, detail, losses.every(({ kind }) => kind === 'edit') || undefined), unaccepted };
}

const predictScaleBack = (
  { prior }: WriteOf<'Changed'>,
  object: KubeObject,
): Parameters<typeof checkScaleDown>[1] => ({
  next: { ...object, spec: { ...(object.spec as object), replicas: readReplicas(prior.object) } },
  setsPolicy: prior.part === undefined,
});
