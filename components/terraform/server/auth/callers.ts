/** Authenticates and authorizes the callers of the state server (T2.3, T2.6). */
import type { IncomingMessage } from 'node:http';
import { TERRAFORM_GROUP } from '../../../../api/terraform/kind-names.js';
import { SERVER_AUDIENCE, type RunPin } from '../../../../api/terraform/run-pin.js';
import type { CallerPermission, CallerReview } from '../../../../kube/caller.js';
import type { Keyring } from '../../../../runtime/encryption/keyring.js';
import {
  isServerToken,
  verifyServerToken,
  type TokenBearer,
} from '../../../../runtime/terraform/server-tokens.js';
import { RequestRefused } from '../http/refusal.js';

export type ServerCaller =
  | TokenBearer
  /** The bearer of a Kubernetes token. Its identity and permissions are reviewed only when a route needs them. */
  | { purpose: 'person'; token: string };

/** The access that a user requests. */
export interface UserAccess {
  verb: string;
  resource: 'workspaces' | 'terraformruns';
  subresource?: string;
  namespace: string;
  name: string;
}

/** Asks the API server whether the bearer of a token has the given access. */
export type ReviewUser = (token: string, access: UserAccess) => Promise<CallerReview>;

/**
 * Builds a {@link ReviewUser} on a TokenReview and a SubjectAccessReview.
 *
 * @param issuedFor the audience that a token must have: this server's, or the API server's own
 */
export const createUserReviewer =
  (
    review: (
      token: string,
      options: { access: CallerPermission; action: string; audience?: string },
    ) => Promise<CallerReview>,
    issuedFor: 'stateServer' | 'apiServer' = 'stateServer',
  ): ReviewUser =>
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
      action: `${verb} ${resource}.${TERRAFORM_GROUP}${subresource === undefined ? '' : `/${subresource}`} ${namespace}/${name}`,
      ...(issuedFor === 'stateServer' && { audience: SERVER_AUDIENCE }),
    });

/**
 * Identifies the caller from a bearer token or, as engines send it, from the basic auth password with any user name.
 *
 * @throws RequestRefused `Unauthenticated`
 */
export async function authenticateCaller(request: IncomingMessage, keyring: Keyring): Promise<ServerCaller> {
  const token = tokenOf(request.headers.authorization);
  if (token === undefined)
    throw new RequestRefused(
      'Unauthenticated',
      'missing token; send it as Authorization: Bearer TOKEN, or as the basic auth password',
    );
  if (!isServerToken(token)) return { purpose: 'person', token };
  const bearer = await verifyServerToken(keyring, token);
  if (bearer === undefined)
    throw new RequestRefused('Unauthenticated', 'the token was not issued by this server');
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
export function requirePurpose(caller: ServerCaller, ...purposes: TokenBearer['purpose'][]): void {
  if (!purposes.some((purpose) => purpose === caller.purpose))
    throw new RequestRefused(
      'Forbidden',
      `this request is allowed only for ${purposes.join(' and ')}, not for ${caller.purpose}`,
    );
}

/** @throws RequestRefused `Forbidden` unless the caller is a worker or the workspace's agent pool */
export function requireWorker(caller: ServerCaller, pin: Pick<RunPin, 'executionMode' | 'agentPool'>): void {
  if (caller.purpose === 'worker') return;
  const isOfPool = caller.purpose === 'pool' && pin.executionMode === 'agent' && pin.agentPool === caller.id;
  if (!isOfPool)
    throw new RequestRefused(
      'Forbidden',
      'this request is allowed only for a worker or the agent pool of the workspace',
    );
}

/** @throws RequestRefused `Forbidden` unless the caller has the operation's token */
export function requireOperationToken(caller: ServerCaller, operation: string): void {
  if (caller.purpose === 'operation' && caller.id === operation) return;
  throw new RequestRefused('Forbidden', 'the token does not belong to this operation');
}
