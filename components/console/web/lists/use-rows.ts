import type { ConsoleKind, Problem, Topic } from '../../protocol.js';
import { useLiveTopics } from '../state/live.js';
import { useNamespace } from '../state/namespace.js';
import { toRows, type Row } from './rows.js';

export interface CombinedRows {
  rows: Row[];
  kinds: readonly ConsoleKind[];
  loading: ConsoleKind[];
  refused: { kind: ConsoleKind; problem: Problem }[];
}

export const listTopic = (
  { group, plural, isNamespaced }: ConsoleKind,
  namespace: string | undefined,
): Topic<'list'> => ({
  type: 'list',
  group,
  plural,
  namespace: isNamespaced ? namespace : undefined,
  name: '',
});

/** Returns the rows of several kinds in the selected namespace. An application speaks for its own plans. */
export function useCombinedRows(kinds: readonly ConsoleKind[]): CombinedRows {
  const namespace = useNamespace();
  const lists = useLiveTopics(
    kinds.map((kind) => ({
      ...listTopic(kind, namespace),
      type: kind.kind === 'DRPlan' ? ('unowned' as const) : ('list' as const),
    })),
  );
  const runKinds = kinds.filter(({ kind }) => kind === 'DRPlanExecution');
  const [runs] = useLiveTopics<'runs'>(
    runKinds.map((kind) => ({ ...listTopic(kind, namespace), type: 'runs' })),
  );
  const summaries = runs?.status === 'ready' ? runs.state.rows : {};
  // The executions are known only if both of their topics are.
  const states = lists.map((live, index) =>
    live.status === 'ready' && runKinds.includes(kinds[index]!) ? runs : live,
  );
  return {
    rows: lists.flatMap((live, index) =>
      live.status === 'ready' && states[index]?.status !== 'loading'
        ? toRows(kinds[index]!, live.state, summaries)
        : [],
    ),
    kinds,
    loading: kinds.filter((_, index) => states[index]?.status === 'loading'),
    refused: states.flatMap((live, index) =>
      live?.status === 'refused' ? { kind: kinds[index]!, problem: live.problem } : [],
    ),
  };
}
