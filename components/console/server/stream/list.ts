/** A list in the API server's Table format, so that its columns are those of `kubectl get` (O10.6). */
import { LABELS } from '../../../../api/core/group.js';
import { cutText } from '../../../../api/core/text.js';
import type { KubeMeta } from '../../../../kube/object.js';
import type { ListRow, ListState, TopicMessage } from '../../protocol.js';
import { followCollection } from '../cluster/follow.js';
import { toRowMessage, type TopicRequest } from './source.js';

interface Table {
  /** In a watch, only the first event has them. */
  columnDefinitions?: { name: string; type: string; priority: number }[] | null;
  rows: { cells: (string | number | boolean | null)[]; object: { metadata: KubeMeta } }[] | null;
}

const TABLE = 'application/json;as=Table;g=meta.k8s.io;v=v1';
/** The object's own page has the whole text. */
const MAX_CELL_CHARACTERS = 253;

export async function* streamList({
  user,
  topic,
  location,
  signal,
}: TopicRequest): AsyncGenerator<TopicMessage> {
  let columns: (ListState['columns'][number] & { index: number })[] = [];

  function readRows({ columnDefinitions, rows }: Table): [string, ListRow][] {
    if (columnDefinitions?.length)
      // The API server formats a date as an age, which would not advance on the page.
      columns = columnDefinitions.flatMap(({ name, type, priority }, index) =>
        index === 0 || type === 'date' ? [] : [{ name, isWide: priority > 0, index }],
      );
    return (rows ?? []).map(({ cells, object: { metadata } }) => {
      const texts = columns.map(
        ({ name, index }) => [name, cutText(String(cells[index] ?? ''), MAX_CELL_CHARACTERS, '…')] as const,
      );
      const { uid = '', name, namespace, creationTimestamp: created } = metadata;
      return [
        uid,
        { name, namespace, created, cells: Object.fromEntries(texts.filter(([, text]) => text !== '')) },
      ];
    });
  }

  const labelSelector = topic.type === 'unowned' ? `!${LABELS.application}` : undefined;
  const collection = {
    path: location.collection,
    labelSelector,
    accept: TABLE,
    fromPage: readRows,
    fromEvent: readRows,
  };
  for await (const change of followCollection(user.api, collection, signal))
    yield toRowMessage(change, { columns: columns.map(({ name, isWide }) => ({ name, isWide })) });
}
