/** Calls to the console's server. Nothing here repeats a write. */
import { isRepairedByRefresh, refreshToken } from './refresh.js';
import { buildPost, sendRequest, UNREACHABLE, type Reply } from './request.js';

export { UNREACHABLE, type Reply } from './request.js';

export async function getJson<T>(path: string): Promise<Reply<T>> {
  const reply = await sendRequest<T>(path);
  if (reply.ok || !isRepairedByRefresh(reply.problem)) return reply;
  const refreshed = await refreshToken();
  return refreshed.ok ? sendRequest(path) : refreshed;
}

/** A live page keeps its token valid. If it has expired all the same, the user sends the write again. */
export async function postJson<T>(path: string, body: object): Promise<Reply<T>> {
  const reply = await sendRequest<T>(path, buildPost(body));
  if (reply.ok || !isRepairedByRefresh(reply.problem)) return reply;
  const refreshed = await refreshToken();
  // To the caller, UNREACHABLE would mean that the write may have taken effect.
  return refreshed.ok || refreshed.problem === UNREACHABLE ? reply : refreshed;
}
