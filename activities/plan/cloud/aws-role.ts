/** Assumes an IAM role with STS AssumeRoleWithWebIdentity (S13.4). */
import type { Redactor } from '../../../api/core/redact.js';
import { cutText, printable } from '../../../api/core/text.js';
import type { TokenUse } from '../../../api/plan/cloud/token-uses.js';
import { renderString, renderUrl } from '../../../api/plan/template/render.js';
import type { RenderScope } from '../../../api/plan/template/render.js';
import { findAwsFormatProblem } from '../../../api/plan/validate/cloud-auth.js';
import type { AwsField } from '../../../api/plan/validate/cloud-auth.js';
import type { PermanentFailure } from '../../core/attempt-failure.js';
import { findAwsError } from '../actions/http/aws-errors.js';
import { invalidCredentials } from '../actions/http/credential-context.js';
import { isRetryableStatus, retryAfterOf } from '../actions/http/http-response.js';
import { refuseAction } from '../attempt/failure.js';
import { openCredentials } from './broker.js';
import type { CloudAccess, CredentialSource, Expiring, TokenFailure, TokenResponse } from './identity.js';

interface RoleSession extends Expiring {
  credentials: { accessKeyId: string; secretAccessKey: string; sessionToken: string };
}

/** The shortest session that STS grants. */
const SESSION_SECONDS = 900;
const MAX_SESSION_NAME = 64;
const QUOTED_CHARACTERS = 200;
/** STS returns these with status 400 when it could not fetch the issuer's keys. */
const TRANSIENT_CODES: ReadonlySet<string | undefined> = new Set([
  'IDPCommunicationError',
  'InvalidIdentityToken',
]);

/** @throws RenderError for bad placeholders */
export function renderAwsFields<Field extends AwsField>(
  fields: Record<Field, string>,
  path: string,
  scope: RenderScope,
): { values: Record<Field, string> } | PermanentFailure {
  const values = { ...fields };
  for (const field of Object.keys(fields) as Field[]) {
    values[field] = renderString(fields[field], scope);
    const problem = findAwsFormatProblem(field, values[field]);
    if (problem !== undefined) return invalidCredentials(`${path}.${field} ${problem}`);
  }
  return { values };
}

/** @throws RenderError for bad placeholders */
export function openRoleSession(
  { path, audience, tokenUrl, role }: Extract<TokenUse, { kind: 'aws' }>,
  scope: RenderScope,
  access: CloudAccess,
): CredentialSource<RoleSession> | PermanentFailure {
  const rendered = renderAwsFields({ region: role.region, roleArn: role.roleArn }, path, scope);
  if ('kind' in rendered) return rendered;
  const { roleArn } = rendered.values;
  return openCredentials<RoleSession>(
    {
      path,
      audience,
      url: new URL(renderUrl(tokenUrl, scope)),
      accept: 'text/xml',
      buildForm: (token, { namespace, name }) => ({
        Action: 'AssumeRoleWithWebIdentity',
        Version: '2011-06-15',
        RoleArn: roleArn,
        RoleSessionName: `drover.${namespace}.${name}`.slice(0, MAX_SESSION_NAME),
        DurationSeconds: String(SESSION_SECONDS),
        WebIdentityToken: token,
      }),
      readResponse: (answer, redact) => readSession(answer) ?? toRoleFailure(answer, roleArn, redact),
    },
    access,
  );
}

const readElement = (xml: string, name: string): string | undefined =>
  new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml)?.[1]?.trim();

function readSession({ response: { status, text } }: TokenResponse): RoleSession | undefined {
  const [accessKeyId, secretAccessKey, sessionToken] = ['AccessKeyId', 'SecretAccessKey', 'SessionToken'].map(
    (name) => /^[\w+/=.-]+$/.exec(readElement(text, name) ?? '')?.[0],
  );
  if (status !== 200 || !accessKeyId || !secretAccessKey || !sessionToken) return undefined;
  // Unlike the response's Expiration, the requested duration does not depend on two clocks agreeing.
  return {
    credentials: { accessKeyId, secretAccessKey, sessionToken },
    staleAt: Date.now() + SESSION_SECONDS * 1000,
  };
}

/** Only the code and the message of an error are quoted, because any other part could be a credential. */
function toRoleFailure({ response, shown }: TokenResponse, roleArn: string, redact: Redactor): TokenFailure {
  const error = findAwsError(response);
  const stated = [error?.code, readElement(response.text, 'Message')].filter(Boolean).join(': ');
  const why =
    error === undefined
      ? 'without credentials'
      : `(${cutText(printable(redact(stated)), QUOTED_CHARACTERS, '…')})`;
  const message = `cannot assume role ${roleArn}: ${shown} returned ${response.status} ${why}`;
  return isRetryableStatus(response.status) ||
    error?.isThrottling === true ||
    TRANSIENT_CODES.has(error?.code)
    ? { kind: 'retry', reason: 'TokenFailed', message, round: 'Refused', afterMs: retryAfterOf(response) }
    : refuseAction(
        'TokenFailed',
        `${message}; check that the role's trust policy allows the plan's ServiceAccount`,
      );
}
