/** Authenticates and authorizes the callers of the state server (T2.3, T2.6). */
import type { IncomingMessage } from 'node:http';
import { TERRAFORM_GROUP } from '../../../../api/terraform/kind-names.js';
import { SERVER_AUDIENCE, type RunPin } from '../../../../api/terraform/run-pin.js';
import type { Access, CallerReview } from '../../../../kube/caller.js';
import type { KeyRing } from '../../../../runtime/encryption/key-ring.js';
import { isServerToken, readToken, type TokenBearer } from '../../shared/server-tokens.js';
import { Refusal } from '../http/refusal.js';

export type Caller =
  | TokenBearer
  /** The bearer of a Kubernetes token. Its identity and permissions are reviewed only when a route needs them. */
  | { purpose: 'person'; token: string };

/** The access that a user requests. */
export interface PersonAccess {
  verb: string;
  resource: 'workspaces' | 'terraformruns';
  subresource?: string;
  namespace: string;
  name: string;
}

/** Asks the API server whether the bearer of a token has the given access. */
export type ReviewPerson = (token: string, access: PersonAccess) => Promise<CallerReview>;

/** Builds a {@link ReviewPerson} on a TokenReview and a SubjectAccessReview. */
export const reviewPersonBy =
  (
    review: (
      token: string,
      options: { access: Access; words: string; audience: string },
    ) => Promise<CallerReview>,
  ): ReviewPerson =>
  (token, { verb, resource, subresource, namespace, name }) =>
    review(token, {
      access: {
        resourceAttributes: {
          group: TERRAFORM_GROUP,
          resource,
          verb,
          namespace,
          name,
          ...(subresource !== undefined && { subresource }),
        },
      },
      words: `${verb} ${resource}.${TERRAFORM_GROUP}${subresource === undefined ? '' : `/${subresource}`} ${namespace}/${name}`,
      audience: SERVER_AUDIENCE,
    });

/**
 * Identifies the caller from a bearer token or, as engines send it, from the basic auth password with any user name.
 *
 * @throws RequestRefused `Unauthenticated`
 */
export async function callerOf(request: IncomingMessage, ring: KeyRing): Promise<Caller> {
  const token = tokenOf(request.headers.authorization);
  if (token === undefined)
    throw new Refusal(
      'Unauthenticated',
      'missing token; send it as Authorization: Bearer TOKEN, or as the basic auth password',
    );
  if (!isServerToken(token)) return { purpose: 'person', token };
  const bearer = await readToken(ring, token);
  if (bearer === undefined) throw new Refusal('Unauthenticated', 'the token was not issued by this server');
  return bearer;
}

function tokenOf(header: string | undefined): string | undefined {
  const [, scheme = '', text = ''] = /^(\w+) +(\S+)$/.exec(header ?? '') ?? [];
  switch (scheme.toLowerCase()) {
    case 'bearer':
      return text;
    case 'basic': {
      const pair = Buffer.from(text, 'base64').toString('utf8');
      return pair.includes(':') ? pair.slice(pair.indexOf(':') + 1) : undefined;
    }
    default:
      return undefined;
  }
}

/** @throws RequestRefused `Forbidden` unless the caller's token has one of these purposes */
export function allow(caller: Caller, ...purposes: TokenBearer['purpose'][]): void {
  if (!purposes.some((purpose) => purpose === caller.purpose))
    throw new Refusal(
      'Forbidden',
      `this request is allowed only for ${purposes.join(' and ')}, not for ${caller.purpose}`,
    );
}

/** @throws RequestRefused `Forbidden` unless the caller is a worker or the workspace's agent pool */
export function allowWorker(caller: Caller, pin: Pick<RunPin, 'executionMode' | 'agentPool'>): void {
  if (caller.purpose === 'worker') return;
  const isOfPool = caller.purpose === 'pool' && pin.executionMode === 'agent' && pin.agentPool === caller.id;
  if (!isOfPool)
    throw new Refusal(
      'Forbidden',
      'this request is allowed only for a worker or the agent pool of the workspace',
    );
}

/** @throws RequestRefused `Forbidden` unless the caller has the operation's token */
export function allowOperation(caller: Caller, operation: string): void {
  if (caller.purpose === 'operation' && caller.id === operation) return;
  throw new Refusal('Forbidden', 'the token does not belong to this operation');
}
