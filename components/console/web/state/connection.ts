/** Keeps one event stream open for a set of topics, and reconnects by itself (O10.6). */
import { PING_MS, type Problem, type StreamMessage } from '../../protocol.js';
import { REFRESH_HEADER, REFRESH_NEEDED } from '../../token-refresh.js';
import { isRepairedByRefresh, refreshToken, sleep } from './refresh.js';
import { readProblem, UNREACHABLE } from './request.js';

export interface StreamListener {
  onMessage: (message: StreamMessage) => void;
  /** The stream is down, and will be opened again. */
  onOutage: (problem: Problem) => void;
  onSignedOut: (problem: Problem) => void;
}

/** Why a stream is over. After `replaced`, the page opens the next one at once and keeps its data, so it stays live. */
type StreamEnd = { kind: 'replaced' } | { kind: 'outage' | 'signedOut'; problem: Problem };

const RETRY_MS = 1000;
/** The server pings at once. Over HTTP/1.1, a browser queues the request if six tabs already have a stream. */
const FIRST_MESSAGE_MS = 10_000;
/** Keeps a token that is always due from reopening the stream in a tight loop. */
const MIN_STREAM_MS = 500;
const SLOW_REFRESH_MS = 1000;
const SILENCE_MS = 2.5 * PING_MS;

const NO_CONNECTION: Problem = {
  reason: 'NoConnection',
  message: 'The live connection is silent. Check the network, and close other console windows.',
};

const REFRESH_PENDING: Problem = {
  reason: 'RefreshPending',
  message: 'Your token has expired, and the console is waiting for the identity provider to renew it.',
};

export async function keepStreamOpen(
  topics: readonly string[],
  listener: StreamListener,
  signal: AbortSignal,
): Promise<void> {
  const path = `/api/stream?${new URLSearchParams(topics.map((topic) => ['topic', topic])).toString()}`;
  while (!signal.aborted) {
    const end = await readStreamWithValidToken(path, listener, signal);
    if (signal.aborted) return;
    if (end.kind === 'replaced') continue;
    if (end.kind === 'signedOut') return listener.onSignedOut(end.problem);
    listener.onOutage(end.problem);
    await sleep(RETRY_MS);
  }
}

const toStreamEnd = (status: number, problem: Problem): StreamEnd => ({
  kind: status === 401 && problem.reason !== REFRESH_NEEDED ? 'signedOut' : 'outage',
  problem,
});

/** The token has expired if the tab was hidden, or if the issuer was down. */
async function readStreamWithValidToken(
  path: string,
  listener: StreamListener,
  signal: AbortSignal,
): Promise<StreamEnd> {
  const end = await readStream(path, listener, signal);
  if (end.kind === 'replaced' || !isRepairedByRefresh(end.problem)) return end;
  // An issuer that hangs must not leave the page looking live, or blame the console.
  const slow = setTimeout(() => !signal.aborted && listener.onOutage(REFRESH_PENDING), SLOW_REFRESH_MS);
  const reply = await refreshToken().finally(() => clearTimeout(slow));
  if (!reply.ok) return toStreamEnd(reply.status, reply.problem);
  return signal.aborted ? end : readStream(path, listener, signal);
}

/**
 * A stream keeps the token that it was opened with, so a new token needs a new stream (O10.14).
 *
 * @param ended resolves when the server ends the stream
 */
function refreshWhenDue(
  response: Response,
  ended: Promise<StreamEnd>,
  signal: AbortSignal,
): Promise<StreamEnd> {
  const dueInMs = response.headers.get(REFRESH_HEADER);
  if (dueInMs === null) return ended;
  return new Promise((resolve, reject) => {
    let isDue = false;
    const attempt = async (): Promise<void> => {
      isDue = true;
      const reply = await refreshToken();
      if (reply.ok) resolve({ kind: 'replaced' });
      else if (reply.status === 401) resolve({ kind: 'signedOut', problem: reply.problem });
      // The stream stays live for as long as its token is valid.
      else if (!signal.aborted) timer = setTimeout(() => void attempt(), RETRY_MS);
    };
    let timer = setTimeout(() => void attempt(), Math.max(Number(dueInMs), MIN_STREAM_MS));
    signal.addEventListener('abort', () => clearTimeout(timer));
    // If the token expires before a slow refresh is complete, the next request reports the actual cause.
    ended.then((end) => resolve(isDue ? { kind: 'replaced' } : end), reject);
  });
}

/** Uses `fetch`, because an EventSource does not reveal why a request failed. */
async function readStream(
  path: string,
  { onMessage }: StreamListener,
  outer: AbortSignal,
): Promise<StreamEnd> {
  const request = new AbortController();
  const abort = (): void => request.abort();
  outer.addEventListener('abort', abort);
  let watchdog = setTimeout(abort, FIRST_MESSAGE_MS);
  const onChunk = (): void => {
    clearTimeout(watchdog);
    watchdog = setTimeout(abort, SILENCE_MS);
  };
  try {
    const response = await fetch(path, { signal: request.signal });
    if (!response.ok) return toStreamEnd(response.status, await readProblem(response));
    return await refreshWhenDue(response, readMessages(response, onChunk, onMessage), request.signal);
  } catch {
    return { kind: 'outage', problem: request.signal.aborted ? NO_CONNECTION : UNREACHABLE };
  } finally {
    abort();
    clearTimeout(watchdog);
    outer.removeEventListener('abort', abort);
  }
}

async function readMessages(
  response: Response,
  onChunk: () => void,
  onMessage: StreamListener['onMessage'],
): Promise<StreamEnd> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    onChunk();
    const events = (rest + chunk.value).split('\n\n');
    rest = events.pop() ?? '';
    for (const event of events) {
      const message = JSON.parse(event.slice('data: '.length)) as StreamMessage;
      if (message.type === 'refused' && message.problem.reason === 'SessionEnded')
        return { kind: 'signedOut', problem: message.problem };
      onMessage(message);
    }
  }
  return { kind: 'outage', problem: UNREACHABLE };
}
