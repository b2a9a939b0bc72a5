import type { ConsoleKind, Problem, Topic } from '../../protocol.js';
import { useLiveTopics } from '../state/live.js';
import { useNamespace } from '../state/session.js';
import { toRows, type Row } from './rows.js';

export interface CombinedRows {
  rows: Row[];
  isLoading: boolean;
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

/** Returns the rows of several kinds in the selected namespace. */
export function useCombinedRows(kinds: readonly ConsoleKind[]): CombinedRows {
  const namespace = useNamespace();
  const lists = useLiveTopics(kinds.map((kind) => listTopic(kind, namespace)));
  return {
    rows: lists.flatMap((live, index) => (live.status === 'ready' ? toRows(kinds[index]!, live.state) : [])),
    isLoading: lists.some(({ status }) => status === 'loading'),
    refused: lists.flatMap((live, index) =>
      live.status === 'refused' ? { kind: kinds[index]!, problem: live.problem } : [],
    ),
  };
}
