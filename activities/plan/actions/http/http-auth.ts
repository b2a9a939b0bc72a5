/** Creates the authorizer for `http.auth` from a Secret (S8.10) or the plan's cloud identity (S13). */
import type { HttpAuth } from '../../../../api/plan/actions/http-credentials.js';
import { renderUrl } from '../../../../api/plan/template/render.js';
import type { PermanentFailure } from '../../../core/attempt-failure.js';
import { signAwsRequest } from './aws-signature.js';
import { invalidCredentials, openCredentialSecret, requireKeys } from './credential-context.js';
import type { CredentialContext } from './credential-context.js';
import { checkRequestAllowed } from './http-send.js';
import type { Authorizer, HttpRequest } from './http-send.js';
import { buildTokenRequest, renderTokenParams } from './oauth2.js';
import type { TokenCache } from './oauth2.js';
import { findTokenUse } from '../../../../api/plan/cloud/token-uses.js';
import { createAccessTokenAuthorizer, createRoleAuthorizer } from '../../cloud/authorizers.js';
import { renderAwsFields } from '../../cloud/aws-role.js';
import { checkHostIsFixed } from '../../secrets/given-hosts.js';

type Created = Promise<Authorizer | PermanentFailure>;

/** @throws RenderError for bad placeholders; KubeError if the Secret cannot be read */
export async function createAuthorizer(
  { basic, oauth2, awsSigV4 }: HttpAuth,
  request: HttpRequest,
  context: CredentialContext,
  tokens: TokenCache,
): Created {
  if (basic !== undefined) return createBasic(basic, context);
  if (oauth2 !== undefined) return createOAuth2(oauth2, request, context, tokens);
  if (awsSigV4 !== undefined) return createAwsSigV4(awsSigV4, context);
  return invalidCredentials('http.auth has no method; set one of basic, oauth2 and awsSigV4');
}

const checkIdentityHost = ({ url, attempt }: CredentialContext): ReturnType<typeof checkHostIsFixed> =>
  checkHostIsFixed("the plan's cloud identity", url.hostname, attempt);

async function createBasic(
  { secretRef }: NonNullable<HttpAuth['basic']>,
  context: CredentialContext,
): Created {
  const secret = await openCredentialSecret(secretRef, 'http.auth.basic', context);
  if ('kind' in secret) return secret;
  const read = requireKeys(secret, ['username', 'password']);
  if ('kind' in read) return read;
  const { username, password } = read.values;
  if (username.includes(':'))
    return invalidCredentials(
      `key "username" of ${secret.shown} contains ":", which basic authentication does not allow`,
    );
  context.secrets.add(password);
  context.secrets.add(`${username}:${password}`);
  const headers = { authorization: `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}` };
  return { authorize: () => Promise.resolve({ headers }) };
}

async function createOAuth2(
  oauth2: NonNullable<HttpAuth['oauth2']>,
  request: HttpRequest,
  context: CredentialContext,
  tokens: TokenCache,
): Created {
  const use = findTokenUse({ oauth2 }, 'http.auth');
  if (use?.kind === 'oauth2')
    return (await checkIdentityHost(context)) ?? createAccessTokenAuthorizer(use, context);
  const { tokenUrl, secretRef } = oauth2;
  if (secretRef === undefined)
    return invalidCredentials(
      'http.auth.oauth2 has no method; set secretRef, clientAssertion or tokenExchange',
    );
  const { attempt, secrets } = context;
  const url = new URL(renderUrl(tokenUrl, attempt.scope));
  const secret = await openCredentialSecret(secretRef, 'http.auth.oauth2', context, [url.hostname]);
  if ('kind' in secret) return secret;
  const read = requireKeys(secret, ['clientId', 'clientSecret']);
  if ('kind' in read) return read;
  secrets.add(read.values.clientSecret);
  const grant = {
    ...read.values,
    request: buildTokenRequest(url, request),
    secretVersion: secret.version,
    params: renderTokenParams(oauth2, attempt.scope),
  };
  // A cached token must not get a plan past the policy of its namespace.
  const refused = checkRequestAllowed(
    { request: grant.request, redact: secrets.redact },
    attempt.policy,
    tokens.egress,
  );
  if (refused !== undefined) return { ...refused, message: `http.auth.oauth2.tokenUrl: ${refused.message}` };
  let token = '';
  return {
    async authorize(_, signal) {
      const endCall = attempt.beginCall?.({ kind: 'Host', name: url.host });
      const found = await tokens.get(grant, { policy: attempt.policy, signal });
      if ('kind' in found && found.kind === 'retry') endCall?.({ kind: 'failed', cause: found.message });
      else endCall?.({ kind: signal.aborted ? 'abandoned' : 'cached' });
      if ('kind' in found) return found;
      if (found.token !== token) secrets.add(found.token);
      ({ token } = found);
      return { headers: { authorization: `Bearer ${token}` } };
    },
    discard: () => tokens.discard(grant, token),
  };
}

async function createAwsSigV4(
  signing: NonNullable<HttpAuth['awsSigV4']>,
  context: CredentialContext,
): Created {
  const names = { region: signing.region, service: signing.service };
  const rendered = renderAwsFields(names, 'http.auth.awsSigV4', context.attempt.scope);
  if ('kind' in rendered) return rendered;
  const use = findTokenUse({ awsSigV4: signing }, 'http.auth');
  if (use?.kind === 'aws')
    return (await checkIdentityHost(context)) ?? createRoleAuthorizer(use, rendered.values, context);
  if (signing.secretRef === undefined)
    return invalidCredentials('http.auth.awsSigV4 has no method; set secretRef or roleArn');
  const secret = await openCredentialSecret(signing.secretRef, 'http.auth.awsSigV4', context);
  if ('kind' in secret) return secret;
  const read = requireKeys(secret, ['accessKeyId', 'secretAccessKey']);
  if ('kind' in read) return read;
  const credentials = { ...read.values, sessionToken: secret.find('sessionToken') || undefined };
  for (const value of Object.values(credentials)) context.secrets.add(value ?? '');
  return {
    authorize: async (request) => ({
      headers: await signAwsRequest(request, { ...rendered.values, credentials, time: new Date() }),
    }),
  };
}
