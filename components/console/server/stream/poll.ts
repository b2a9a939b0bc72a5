import { setTimeout as sleep } from 'node:timers/promises';
import { sameJson } from '../../../../api/core/documents/json-diff.js';
import type { TopicMessage } from '../../protocol.js';

/** For a state that cannot be watched: reads it at an interval, and yields it whenever it has changed. */
export async function* pollState<State>(
  read: (previous: State | undefined) => Promise<State>,
  intervalMs: number,
  signal: AbortSignal,
): AsyncGenerator<TopicMessage<State>> {
  for (let sent: State | undefined; ; await sleep(intervalMs, undefined, { signal })) {
    const state = await read(sent);
    if (!sameJson(state, sent)) yield { type: 'snapshot', state };
    sent = state;
  }
}
