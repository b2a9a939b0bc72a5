/** Reads the CA and the client certificate of an HTTP action (S8.9). */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { HttpTls } from '../../../../api/plan/actions/http-credentials.js';
import { renderString } from '../../../../api/plan/template/render.js';
import { portOf } from '../../../core/addresses.js';
import type { PermanentFailure } from '../../../core/attempt-failure.js';
import type { OutgoingRequest } from '../../../core/http-exchange.js';
import type { OpenedSecret } from '../../../core/secrets.js';
import { refuseAction } from '../../attempt/failure.js';
import type { CredentialContext } from './credential-context.js';
import { invalidCredentials, openCredentialSecret } from './credential-context.js';

type Tls = NonNullable<OutgoingRequest['tls']>;

/** @throws RenderError for bad placeholders; KubeError if the Secret cannot be read */
export async function readTlsOptions(
  { secretRef, serverName }: HttpTls,
  context: CredentialContext,
): Promise<Tls | PermanentFailure> {
  const { url, attempt, secrets } = context;
  if (url.protocol !== 'https:')
    return {
      ...invalidCredentials('http.tls is set, but the URL uses http; use https'),
      reason: 'InvalidURL',
    };
  const servername = serverName === undefined ? undefined : renderString(serverName, attempt.scope);
  const refused =
    servername === undefined || attempt.action.http?.service !== undefined
      ? undefined
      : attempt.policy.refuseHost(servername, portOf(url));
  if (refused !== undefined) return refuseAction('PolicyRefused', `http.tls.serverName: ${refused}`);
  const named = servername === undefined ? {} : { servername };
  if (secretRef === undefined) return named;
  // A proxy that routes by server name passes the connection on to that host.
  const hosts = servername === undefined ? [] : [servername];
  const secret = await openCredentialSecret(secretRef, 'http.tls', context, hosts);
  if ('kind' in secret) return secret;
  const [ca, cert, key] = ['ca.crt', 'tls.crt', 'tls.key'].map((name) => secret.find(name) || undefined);
  if (key !== undefined) secrets.add(key);
  return checkPems(secret, { ca, cert, key }) ?? { ...named, ca, cert, key };
}

/** The messages of the parsers are not shown, because they could quote the key. */
function checkPems(secret: OpenedSecret, { ca, cert, key }: Tls): PermanentFailure | undefined {
  if (cert === undefined && (key !== undefined || ca === undefined))
    return secret.missing(key === undefined ? 'ca.crt' : 'tls.crt');
  if (cert !== undefined && key === undefined) return secret.missing('tls.key');
  const invalid = (name: string, why: string): PermanentFailure =>
    invalidCredentials(`key "${name}" of ${secret.shown} ${why}`);
  if (ca !== undefined && tryParse(() => new X509Certificate(ca)) === undefined)
    return invalid('ca.crt', 'is not a certificate in PEM format');
  if (cert === undefined || key === undefined) return undefined;
  const certificate = tryParse(() => new X509Certificate(cert));
  if (certificate === undefined) return invalid('tls.crt', 'is not a certificate in PEM format');
  const privateKey = tryParse(() => createPrivateKey(key));
  if (privateKey === undefined) return invalid('tls.key', 'is not an unencrypted private key in PEM format');
  return certificate.checkPrivateKey(privateKey)
    ? undefined
    : invalid(
        'tls.key',
        'does not match the certificate in "tls.crt"; store the key with which it was issued',
      );
}

function tryParse<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
