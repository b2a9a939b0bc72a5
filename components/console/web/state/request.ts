/** One request to the console's server. */
import { USER_HEADER, WRITE_HEADER, type Problem } from '../../protocol.js';
import { createStore } from './store.js';

export type Reply<T> = { ok: true; value: T } | { ok: false; status: number; problem: Problem };

export const UNREACHABLE: Problem = {
  reason: 'ConsoleUnreachable',
  message: "The console's server does not respond.",
};

/** A proxy in front of the console responds in its own format. */
export async function readProblem(response: Response): Promise<Problem> {
  const { reason, message, fields } = (await response.json().catch(() => ({}))) as Partial<Problem>;
  return reason === undefined || message === undefined ? UNREACHABLE : { reason, message, fields };
}

export async function sendRequest<T>(path: string, init?: RequestInit): Promise<Reply<T>> {
  try {
    const response = await fetch(path, init);
    if (response.ok) return { ok: true, value: (await response.json()) as T };
    return { ok: false, status: response.status, problem: await readProblem(response) };
  } catch {
    return { ok: false, status: 0, problem: UNREACHABLE };
  }
}

/** The user for whom the page was loaded. */
export const shownUser = createStore<string | undefined>(undefined);

export const buildPost = (body: object): RequestInit => ({
  method: 'POST',
  headers: {
    'content-type': 'application/json',
    [WRITE_HEADER]: '1',
    [USER_HEADER]: encodeURIComponent(shownUser.get() ?? ''),
  },
  body: JSON.stringify(body),
});
