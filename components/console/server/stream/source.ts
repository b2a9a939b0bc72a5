import { cutText } from '../../../../api/core/text.js';
import type { Topic, TopicMessage } from '../../protocol.js';
import type { Change } from '../cluster/follow.js';
import type { Location } from '../cluster/kinds.js';
import type { UserContext } from '../context.js';

export interface TopicRequest {
  user: UserContext;
  topic: Topic;
  location: Location;
  signal: AbortSignal;
}

/** Yields a snapshot, and then what changes it, until the signal aborts. */
export type TopicSource = (request: TopicRequest) => AsyncIterable<TopicMessage>;

/** Converts a change to a message, for a state whose `rows` are keyed by UID. The server keeps no copy of the rows. */
export function toRowMessage<Row>(change: Change<[uid: string, row: Row]>, rest: object = {}): TopicMessage {
  switch (change.kind) {
    case 'all':
      return { type: 'snapshot', state: { ...rest, rows: Object.fromEntries(change.items.splice(0)) } };
    case 'set':
      return {
        type: 'patch',
        operations: [{ op: 'add', path: `/rows/${change.item[0]}`, value: change.item[1] }],
      };
    case 'deleted':
      return { type: 'patch', operations: [{ op: 'remove', path: `/rows/${change.item[0]}` }] };
    case 'unavailable':
      return { type: 'stale', message: change.message };
  }
}

/** For a row of a list. The object's own page has the whole text. */
export const shorten = (text: string): string => cutText(text, 200, '…');
