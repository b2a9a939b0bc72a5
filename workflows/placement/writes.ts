/** Writes to the hub, and what the state remembers of them (P3.2). */
import { compareFencingTokens, formatFencingToken } from '../../api/placement/token.js';
import type { PlacementContext } from './context-types.js';
import type { WriteToken } from './contract.js';
import type { PlacementMutation, Promotion } from './contract/activities.js';
import type { PlacementObservation } from './contract/observation.js';
import { EpochOver } from './epoch-over.js';
import type { StuckReason } from './terms.js';
import { noteVolSyncWrite } from './volsync.js';

/**
 * Returns the next token. Each write attempt has its own, so that a write whose response was lost can be recognized
 * (P3.2).
 */
export function nextToken({ state }: PlacementContext): WriteToken {
  state.writes += 1;
  return formatFencingToken({ fence: state.fence, plan: state.plan, write: state.writes });
}

const KINDS_WITH_TOKEN: ReadonlySet<PlacementMutation['kind']> = new Set([
  'vrg',
  'volSync',
  'vrgSettings',
  'decision',
  'adopt',
]);

export type PlacementWriteOutcome =
  /** For a write of decisions, `decision` is the hub's response. */
  | {
      kind: 'done';
      isChanged: boolean;
      decision?: PlacementObservation['hub']['decision'] | undefined;
      isPromoted?: true;
    }
  | { kind: 'adopt' }
  | { kind: 'failed'; reason: StuckReason; message: string };

/**
 * Performs a write and, if it succeeds, records the written value in the state.
 *
 * @param following a promotion that may follow a write of decisions in the same activity
 */
export async function writePlacementObject(
  placement: PlacementContext,
  mutation: PlacementMutation,
  summary: string,
  following?: Omit<Promotion, 'token'>,
): Promise<PlacementWriteOutcome> {
  const token = KINDS_WITH_TOKEN.has(mutation.kind) ? nextToken(placement) : undefined;
  placement.hasWritten = true;
  delete placement.observedPosition;
  const promotion = following && { ...following, token: nextToken(placement) };
  if (promotion !== undefined && mutation.kind === 'decision') {
    const decision = { current: mutation.current, retained: mutation.retained, token: token ?? '' };
    placement.state.unconfirmed = { plan: placement.state.plan, decision, promotion };
  }
  const result = await placement.effects.write(mutation, token, summary, promotion);
  if (result.kind === 'Written' && result.isPromoted) confirmPromotion(placement);
  switch (result.kind) {
    case 'Written':
    case 'Unchanged':
      remember(placement, mutation, token ?? '');
      return result.kind === 'Written'
        ? { kind: 'done', isChanged: true, decision: result.decision, isPromoted: result.isPromoted }
        : { kind: 'done', isChanged: false };
    case 'Superseded':
    case 'OtherOwner':
      return { kind: 'adopt' };
    case 'Conflict':
    case 'Deleting':
    case 'Missing':
      return { kind: 'failed', reason: 'WorkConflict', message: result.message };
    case 'Forbidden':
    case 'Invalid':
      return { kind: 'failed', reason: 'Forbidden', message: result.message };
    case 'Rejected':
      return { kind: 'failed', reason: 'Rejected', message: result.message };
    case 'LeaseHeld':
      return { kind: 'failed', reason: 'Superseded', message: result.message };
    case 'NotSealed':
      throw new EpochOver('NotSealed', result.message);
  }
}

function remember(
  { state, effects }: PlacementContext,
  mutation: PlacementMutation,
  token: WriteToken,
): void {
  if (mutation.kind === 'vrg') {
    if (state.unconfirmed?.promotion.cluster === mutation.cluster) delete state.unconfirmed;
    noteVolSyncWrite(state, mutation.cluster, mutation.want, effects.now());
    state.written[mutation.cluster] = { ...mutation.want, token };
  } else if (mutation.kind === 'volSync' || mutation.kind === 'vrgSettings') {
    const written = state.written[mutation.cluster];
    if (written !== undefined) state.written[mutation.cluster] = { ...written, token };
    // A cluster that receives a claim deletes its stopped ReplicationSource.
    if (
      mutation.kind === 'volSync' &&
      written?.replicationState === 'secondary' &&
      state.volSync?.stopped?.cluster === mutation.cluster
    )
      delete state.volSync.stopped;
  } else if (mutation.kind === 'decision') {
    const { current, retained } = mutation;
    state.decision = { current, retained, token };
    for (const cluster of [current, ...retained]) if (cluster !== null) state.placed[cluster] = true;
  }
}

function confirmPromotion(placement: PlacementContext): void {
  const { unconfirmed, running } = placement.state;
  if (unconfirmed === undefined || running === undefined) return;
  placement.state.running = { ...running, isPromoted: true };
  const { decision, promotion } = unconfirmed;
  if (compareFencingTokens(placement.state.decision?.token, decision.token) < 0)
    remember(placement, { kind: 'decision', ...decision }, decision.token);
  remember(placement, { kind: 'vrg', ...promotion }, promotion.token);
}

/** Recognizes a promotion whose response was lost (P6.2). */
export function observePromotion(placement: PlacementContext, { hub }: PlacementObservation): void {
  const { unconfirmed, running } = placement.state;
  if (unconfirmed === undefined || running?.record.plan !== unconfirmed.plan) return;
  const { cluster, token } = unconfirmed.promotion;
  if (hub.clusters[cluster]?.work?.token === token) confirmPromotion(placement);
}
