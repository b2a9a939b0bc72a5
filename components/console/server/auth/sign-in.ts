/** Signs a user in with a token or a link (O10.1). */
import { KubeError } from '../../../../kube/error.js';
import type { SignInMethod } from '../../protocol.js';
import { reviewIdentity } from '../cluster/identity.js';
import type { ConsoleContext } from '../context.js';
import { HttpError, notFound, readJsonBody, type Exchange } from '../http.js';
import type { Credential, Grant } from './sessions.js';

const LINK_PROBLEMS = {
  invalid: ['InvalidLink', 'The sign-in link is incomplete or belongs to another console.'],
  expired: ['LinkExpired', 'The sign-in link has expired.'],
  used: ['LinkUsed', 'The sign-in link has been used already.'],
} as const;

/** Starts a session if the API server accepts the credential. */
export async function startSession(
  context: ConsoleContext,
  exchange: Exchange,
  credential: Credential,
  grant?: Grant,
): Promise<void> {
  // An expired or oversized token gets its own message, which the API server's would not be.
  context.sessions.prepare(credential, '', grant);
  const { user } = await reviewIdentity(context.connect(credential)).catch((error: unknown) => {
    if (!(error instanceof KubeError) || error.code !== 401) throw error;
    const advice = 'Check that it is for this cluster, and that its audience is the API server.';
    throw new HttpError(401, 'TokenRejected', `The API server does not accept the token. ${advice}`);
  });
  const session = context.sessions.prepare(credential, user, grant);
  context.sessions.store(exchange, session);
  const canRefresh = session.refresh !== undefined;
  context.log.info({ user, method: credential.method, canRefresh }, 'a user signed in');
}

function requireMethod({ methods }: ConsoleContext, method: SignInMethod): void {
  if (!methods.includes(method))
    throw notFound(`This console does not offer the sign-in method "${method}".`);
}

export async function signInWithToken(context: ConsoleContext, exchange: Exchange): Promise<object> {
  requireMethod(context, 'token');
  const { token } = await readJsonBody(exchange);
  if (typeof token !== 'string' || !/^[!-~]+$/.test(token))
    throw new HttpError(400, 'InvalidToken', 'A token is one word without spaces. Paste only the token.');
  await startSession(context, exchange, { method: 'token', token });
  return {};
}

export async function signInWithLink(context: ConsoleContext, exchange: Exchange): Promise<object> {
  requireMethod(context, 'link');
  const { code } = await readJsonBody(exchange);
  const result = context.redeemCode(typeof code === 'string' ? code : '');
  if (result !== 'accepted') {
    const [reason, cause] = LINK_PROBLEMS[result];
    throw new HttpError(401, reason, `${cause} Run "drover console" for a new one.`);
  }
  await startSession(context, exchange, { method: 'link' });
  return {};
}
