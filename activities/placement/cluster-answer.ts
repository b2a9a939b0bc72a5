/** What a managed cluster says of a VRG, read from its view: Found, Absent or Unknown (P3.3). Pure. */
import { compareTokens } from '../../api/placement/token.js';
import type { ManagedCluster, ManagedClusterView, RamenCondition } from '../../api/placement/types.js';
import type { ClusterAnswer } from '../../workflows/placement/contract-activities.js';
import { isVrg, vrgFacts } from './vrg-facts.js';

/** The ends of a message by which an agent says that there is no such object. */
const ABSENT = [/not found$/, /could not find the requested resource$/];
const AVAILABLE = 'ManagedClusterConditionAvailable';

/** What a view's one condition says. */
export type ViewState = 'processing' | 'found' | 'absent' | 'failed' | 'malformed';

/** Reads the one condition of a view. None yet: `processing`. More than one, or another: `malformed`. */
export function viewState({ status }: ManagedClusterView): ViewState {
  const conditions: unknown = status?.conditions ?? [];
  if (!Array.isArray(conditions)) return 'malformed';
  const [condition, ...more] = conditions as RamenCondition[];
  if (condition === undefined) return 'processing';
  if (more.length > 0 || condition.type !== 'Processing') return 'malformed';
  if (condition.status === 'True' && condition.reason === 'GetResourceProcessing') return 'found';
  if (condition.status !== 'False') return 'malformed';
  const isAbsent =
    condition.reason === 'GetResourceFailed' &&
    ABSENT.some((end) => end.test((condition.message ?? '').trim()));
  return isAbsent ? 'absent' : 'failed';
}

/** Whether a managed cluster's agent is heard; what it last said stays in its views when it is not (P3.4). */
export function isHeard(cluster: ManagedCluster | undefined): boolean {
  const conditions = cluster?.status?.conditions ?? [];
  return conditions.some(({ type, status }) => type === AVAILABLE && status === 'True');
}

/**
 * The answer of a cluster.
 *
 * @param options.isNew whether the view was made after the question
 * @param options.awaited token that makes a result fresh
 */
export function answerOf(
  cluster: ManagedCluster | undefined,
  view: ManagedClusterView | undefined,
  options: { isNew: boolean; awaited?: string; isAsync: boolean },
): ClusterAnswer {
  const result = view?.status?.result;
  const vrg = isVrg(result) ? vrgFacts(result, options.isAsync) : undefined;
  const at = view?.status?.conditions?.[0]?.lastTransitionTime;
  const when = at === undefined ? {} : { at };
  const unknown = (
    reason: Extract<ClusterAnswer, { kind: 'Unknown' }>['reason'],
    message: string,
  ): ClusterAnswer => ({
    ...{ kind: 'Unknown', reason, message },
    ...(vrg !== undefined && { last: vrg }),
    ...when,
  });
  if (cluster === undefined) return unknown('NoManagedCluster', 'there is no such ManagedCluster');
  if (!isHeard(cluster)) return unknown('NotAvailable', `${AVAILABLE} is not True: its agent is not heard`);
  if (view === undefined) return unknown('NoAnswer', 'its view was removed');
  const state = viewState(view);
  const message = view.status?.conditions?.[0]?.message ?? '';
  switch (state) {
    case 'processing':
      return unknown('NoAnswer', 'its view has no answer yet');
    case 'failed':
      return unknown('Failed', `its view failed: ${message.slice(0, 300)}`);
    case 'malformed':
      return unknown('Malformed', 'its view has not exactly one condition of type Processing');
    case 'absent':
      return { kind: 'Absent', fresh: options.isNew, ...when };
    case 'found': {
      if (vrg === undefined) return unknown('Malformed', 'its view shows no VolumeReplicationGroup');
      const { awaited } = options;
      const isAwaited = awaited !== undefined && compareTokens(vrg.token, awaited) >= 0;
      return { kind: 'Found', fresh: options.isNew || isAwaited, vrg, ...when };
    }
    default:
      return state satisfies never;
  }
}
