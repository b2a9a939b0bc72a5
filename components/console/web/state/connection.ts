/** Keeps one event stream open for a set of topics, and reconnects by itself (O10.6). */
import { PING_MS, type Problem, type StreamMessage } from '../../protocol.js';
import { readProblem, UNREACHABLE } from './api.js';

export interface StreamListener {
  onMessage: (message: StreamMessage) => void;
  /** The stream is down, and will be opened again. */
  onOutage: (problem: Problem) => void;
  onSignedOut: (problem: Problem) => void;
}

const RETRY_MS = 1000;
/** The server pings at once. Over HTTP/1.1, a browser queues the request if six tabs already have a stream. */
const FIRST_MESSAGE_MS = 10_000;
const SILENCE_MS = 2.5 * PING_MS;

const NO_CONNECTION: Problem = {
  reason: 'NoConnection',
  message: 'The live connection is silent. Check the network, and close other console windows.',
};

export async function keepStreamOpen(
  topics: readonly string[],
  listener: StreamListener,
  signal: AbortSignal,
): Promise<void> {
  const path = `/api/stream?${new URLSearchParams(topics.map((topic) => ['topic', topic])).toString()}`;
  while (!signal.aborted) {
    const end = await readStream(path, listener, signal);
    if (signal.aborted) return;
    if (end.isSignedOut) return listener.onSignedOut(end.problem);
    listener.onOutage(end.problem);
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** Uses `fetch`, because an EventSource does not reveal why a request failed. */
async function readStream(
  path: string,
  { onMessage }: StreamListener,
  outer: AbortSignal,
): Promise<{ problem: Problem; isSignedOut?: boolean }> {
  const request = new AbortController();
  const abort = (): void => request.abort();
  outer.addEventListener('abort', abort);
  let watchdog = setTimeout(abort, FIRST_MESSAGE_MS);
  try {
    const response = await fetch(path, { signal: request.signal });
    if (!response.ok) return { problem: await readProblem(response), isSignedOut: response.status === 401 };
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      clearTimeout(watchdog);
      watchdog = setTimeout(abort, SILENCE_MS);
      const events = (rest + chunk.value).split('\n\n');
      rest = events.pop() ?? '';
      for (const event of events) {
        const message = JSON.parse(event.slice('data: '.length)) as StreamMessage;
        if (message.type === 'refused' && message.problem.reason === 'SessionEnded')
          return { problem: message.problem, isSignedOut: true };
        onMessage(message);
      }
    }
    return { problem: UNREACHABLE };
  } catch {
    return { problem: request.signal.aborted ? NO_CONNECTION : UNREACHABLE };
  } finally {
    abort();
    clearTimeout(watchdog);
    outer.removeEventListener('abort', abort);
  }
}
