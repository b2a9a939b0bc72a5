/** Finds where an action sends a token of its plan's ServiceAccount. */
import type { AwsRole, OAuth2, TargetAuth } from '../schema/actions/cloud-auth.js';

/** The audience and the URL may contain placeholders. */
export type TokenUse = { path: string; audience: string; tokenUrl: string } & (
  | { kind: 'aws'; role: AwsRole }
  | { kind: 'oauth2'; oauth2: OAuth2 }
);

/** The `auth` of a request or of a target. */
type Auth = TargetAuth & {
  awsSigV4?: (Omit<AwsRole, 'roleArn'> & { roleArn?: string | undefined }) | undefined;
};

const AWS_AUDIENCE = 'sts.amazonaws.com';
const ENTRA_AUDIENCE = 'api://AzureADTokenExchange';

/** Returns undefined for a method that takes its credentials from a Secret. */
export function findTokenUse(auth: Auth | undefined, path: string): TokenUse | undefined {
  const { eks, awsSigV4, oauth2 } = auth ?? {};
  const aws = eks ?? awsSigV4;
  if (aws?.roleArn !== undefined)
    return {
      kind: 'aws',
      role: { ...aws, roleArn: aws.roleArn },
      path: `${path}.${eks === undefined ? 'awsSigV4' : 'eks'}`,
      audience: aws.tokenAudience ?? AWS_AUDIENCE,
      tokenUrl: aws.stsUrl ?? `https://sts.${aws.region}.amazonaws.com`,
    };
  const audience = oauth2 && findTokenAudience(oauth2);
  return oauth2 === undefined || audience === undefined
    ? undefined
    : { kind: 'oauth2', oauth2, path: `${path}.oauth2`, audience, tokenUrl: oauth2.tokenUrl };
}

function findTokenAudience({ clientAssertion, tokenExchange, audience }: OAuth2): string | undefined {
  if (clientAssertion !== undefined) return clientAssertion.tokenAudience ?? ENTRA_AUDIENCE;
  return tokenExchange && (tokenExchange.tokenAudience ?? audience);
}

type Authenticated = { auth?: Auth | undefined } | undefined;

/** If there are any, the worker needs `create` on `serviceaccounts/token` for the plan's ServiceAccount. */
export const listTokenUses = ({
  type,
  http,
  target,
}: {
  type: string;
  http?: Authenticated;
  target?: Authenticated;
}): TokenUse[] =>
  [
    findTokenUse(target?.auth, 'target.auth'),
    type === 'HTTP' ? findTokenUse(http?.auth, 'http.auth') : undefined,
  ].filter((use) => use !== undefined);

/** Names the identity that the token is exchanged for. */
export function describePrincipal(use: TokenUse): string {
  if (use.kind === 'aws') return `role ${use.role.roleArn}`;
  const { clientAssertion } = use.oauth2;
  return clientAssertion === undefined
    ? `a principal of ${use.audience}`
    : `client ${clientAssertion.clientId}`;
}
