/** Has the server refresh the session's token. Tabs share the cookies, so they take turns (O10.14). */
import type { Problem } from '../../protocol.js';
import { REFRESH_NEEDED, type RefreshRequest, type RefreshResult } from '../../token-refresh.js';
import { buildPost, sendRequest, type Reply } from './request.js';

const LOCK = 'drover-session';
/** The time of a request whose response no page has seen. */
const STARTED_KEY = 'refresh-started';
/** The server waits 10 seconds for each of its two requests to the issuer. */
const TIMEOUT_MS = 25_000;
/** How long the request of a closed page may still deliver new cookies. */
const ABANDONED_MS = 10_000;
const POLL_MS = 250;
/** How long a failure answers further calls, so that a page does not flood an issuer that is recovering. */
const FAILURE_MS = 2000;

let current: Promise<Reply<RefreshResult>> | undefined;

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** A request that leaves while another tab's new cookies arrive can carry parts of two sessions, which is invalid. */
export const isRepairedByRefresh = ({ reason }: Problem): boolean =>
  reason === REFRESH_NEEDED || reason === 'InvalidSession';

/** Runs a request that replaces the session's cookies, while no other tab does. */
export const withSessionLock = async <T>(send: () => Promise<T>): Promise<T> =>
  // A browser that blocks storage also rejects locks. No request rejects, so none is sent twice.
  'locks' in navigator ? navigator.locks.request(LOCK, send).catch(send) : send();

/** The server does nothing if the refresh is not due, for example because another tab was first. */
export function refreshToken(): Promise<Reply<RefreshResult>> {
  const forget = (): void => void (current = undefined);
  current ??= withSessionLock(refreshAlone).then((reply) => {
    if (reply.ok || reply.status === 401) forget();
    else setTimeout(forget, FAILURE_MS);
    return reply;
  });
  return current;
}

async function refreshAlone(): Promise<Reply<RefreshResult>> {
  // A page that is closed or reloaded releases the lock, but its request continues and uses up the refresh token.
  while (Math.abs(Date.now() - readStarted()) < ABANDONED_MS) {
    const reply = await post({ isDryRun: true });
    if (!reply.ok) return reply;
    if (!reply.value.isDue) break;
    await sleep(POLL_MS);
  }
  writeStarted(Date.now());
  const reply = await post({});
  if (reply.ok || reply.status !== 0) writeStarted(0);
  return reply;
}

/** With `keepalive`, the browser stores the new cookies even if the page is gone. */
const post = (body: RefreshRequest): Promise<Reply<RefreshResult>> =>
  sendRequest('/api/refresh', {
    ...buildPost(body),
    keepalive: true,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });

function readStarted(): number {
  try {
    return Number(localStorage.getItem(STARTED_KEY));
  } catch {
    return 0;
  }
}

function writeStarted(time: number): void {
  try {
    localStorage.setItem(STARTED_KEY, String(time));
  } catch {
    // Without storage, only the lock orders the requests.
  }
}
