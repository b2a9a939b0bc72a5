/** Who is signed in. */
import { createContext, use } from 'react';
import type { ConsoleKind, Problem, SessionInfo } from '../../protocol.js';
import { getJson, postJson } from './api.js';
import { readClock } from './clock.js';
import { withSessionLock } from './refresh.js';
import { shownUser } from './request.js';
import { createStore, useStore } from './store.js';

type SessionState =
  | { kind: 'loading'; problem?: Problem }
  | { kind: 'signedOut'; problem?: Problem | undefined }
  | { kind: 'signedIn'; info: SessionInfo };

const RETRY_MS = 2000;
/** A visible page counts as use, so that the session does not end while someone watches a failover. */
const KEEP_ALIVE_MS = 300_000;

const session = createStore<SessionState>({ kind: 'loading' });
let retry: ReturnType<typeof setTimeout> | undefined;
export const useSessionState = (): SessionState => useStore(session);

export const SessionContext = createContext<SessionInfo | undefined>(undefined);
export const useSession = (): SessionInfo => use(SessionContext)!;

export const useKind = (group: string, plural: string): ConsoleKind | undefined =>
  useSession().kinds.find((kind) => kind.group === group && kind.plural === plural);

const EXPIRED: Problem = {
  reason: 'SessionExpired',
  message: 'Your session or its token has expired. Sign in again.',
};
/** Tabs share their cookies, so each follows when another signs in or out. */
const tabs = new BroadcastChannel('session');

/** Shows the sign-in form in place of the page, which keeps its address. */
export function showSignIn(problem?: Problem): void {
  const before = session.get();
  if (problem?.reason !== 'NotSignedIn') return session.set({ kind: 'signedOut', problem });
  // The browser drops the cookie when the token expires. It goes by its own clock, and that of the server may be a second behind.
  const hasExpired =
    before.kind === 'signedIn' && Math.max(readClock(), Date.now()) + 2000 >= Date.parse(before.info.expires);
  if (before.kind !== 'signedOut')
    session.set({ kind: 'signedOut', problem: hasExpired ? EXPIRED : undefined });
}

function showUser(info: SessionInfo): void {
  const before = shownUser.get();
  // Nothing that the page has read or was told may pass to another user.
  if (before !== undefined && before !== info.user) return location.replace(location.pathname);
  shownUser.set(info.user);
  if (session.get().kind !== 'signedIn') tabs.postMessage(info.user);
  session.set({ kind: 'signedIn', info });
}

/** @param cause why a sign-in has just failed */
export async function refreshSession(cause?: Problem): Promise<void> {
  const reply = await getJson<SessionInfo>('/api/session');
  if (reply.ok) return showUser(reply.value);
  if (reply.status === 401) return showSignIn(cause ?? reply.problem);
  if (session.get().kind === 'signedIn') return;
  // While the issuer is down, the user may sign in another way or wait for the session to resume.
  if (reply.problem.reason === 'RefreshFailed') showSignIn(cause ?? { reason: 'RefreshPaused', message: '' });
  else session.set({ kind: 'loading', problem: reply.problem });
  clearTimeout(retry);
  retry = setTimeout(() => whenVisible(() => void refreshSession(cause)), RETRY_MS);
}

/** A hidden tab must not keep the session alive. */
function whenVisible(action: () => void): void {
  if (document.hidden) document.addEventListener('visibilitychange', action, { once: true });
  else action();
}

/** Uses up the code of a sign-in link or the result of an OIDC sign-in, and removes it from the address. */
async function signInFromAddress(): Promise<void> {
  const code = new URLSearchParams(location.hash.slice(1)).get('code');
  const reason = new URLSearchParams(location.search).get('problem');
  if (code !== null || reason !== null)
    history.replaceState(null, '', location.pathname + (reason === null ? location.search : ''));
  if (code === null) return refreshSession(reason === null ? undefined : { reason, message: '' });
  const reply = await postJson('/api/sign-in/link', { code });
  return refreshSession(reply.ok ? undefined : reply.problem);
}

export function loadSession(): Promise<void> {
  // A link that is pasted into an open tab changes only the fragment.
  addEventListener('hashchange', () => location.hash.includes('code=') && void signInFromAddress());
  tabs.addEventListener('message', ({ data }) => {
    if (data !== shownUser.get() || session.get().kind !== 'signedIn') void refreshSession();
  });
  setInterval(
    () => !document.hidden && session.get().kind === 'signedIn' && void refreshSession(),
    KEEP_ALIVE_MS,
  );
  return signInFromAddress();
}

/** @returns the problem, if the user is still signed in */
export async function signOut(): Promise<Problem | undefined> {
  const reply = await withSessionLock(() => postJson('/api/sign-out', {}));
  if (!reply.ok) return reply.problem;
  showSignIn();
  tabs.postMessage(undefined);
  return undefined;
}
