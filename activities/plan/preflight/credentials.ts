/** Warns about the certificates and tokens of a step that have expired, or soon will. */
import { X509Certificate } from 'node:crypto';
import { renderString } from '../../../api/plan/template/render.js';
import { warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import { readSecretKey } from '../../core/secrets.js';
import type { Attempt } from '../attempt/handler.js';
import { secretReaderOf } from '../secrets/action-secrets.js';
import { DEFAULT_KUBECONFIG_KEY, readTargetKubeconfig } from '../../../kube/target-kubeconfig.js';
import { isObject } from '../../../api/core/json.js';

const NOTICE_MS = 14 * 24 * 3_600_000;
/** A short-lived certificate is always close to its end, so the notice is at most this part of its life. */
const NOTICE_SHARE = 0.1;

export async function checkCredentials(attempt: Attempt): Promise<PreflightFinding[]> {
  const { action, scope } = attempt;
  const { kube, signal, namespace } = secretReaderOf(attempt);
  const read = async (name: string, key: string): Promise<string | undefined> => {
    const found = await readSecretKey({ name, key }, 'with a certificate', { kube, signal, namespace });
    return 'kind' in found ? undefined : found.text;
  };
  const { target, http } = action;
  const findings: PreflightFinding[] = [];
  if (http?.tls?.secretRef !== undefined) {
    const name = renderString(http.tls.secretRef.name, scope);
    const pems = { cert: await read(name, 'tls.crt'), ca: await read(name, 'ca.crt') };
    findings.push(...judgeCertificates(pems, name, kube.now()));
  }
  if (target !== undefined) {
    const name = renderString(target.kubeconfigSecretRef.name, scope);
    const text = await read(name, target.kubeconfigSecretRef.key ?? DEFAULT_KUBECONFIG_KEY);
    const config = readTargetKubeconfig(text ?? '', target);
    if (config.ok)
      findings.push(
        ...judgeCertificates(config.cluster.tls, name, kube.now()),
        ...judgeToken(config.cluster.token, name, kube.now()),
      );
  }
  return findings;
}

/** @param now Unix milliseconds */
function judgeCertificates(
  pems: { cert?: string | undefined; ca?: string | undefined },
  secret: string,
  now: number,
): PreflightFinding[] {
  // A bundle serves as long as one of its authorities does.
  const [authority] = readValidity(pems.ca).sort((a, b) => b.to - a.to);
  const [client] = readValidity(pems.cert);
  return Object.entries({ client, CA: authority }).flatMap(([role, valid]) => {
    if (valid === undefined || valid.to - now > Math.min(NOTICE_MS, NOTICE_SHARE * (valid.to - valid.from)))
      return [];
    const [what, when] = [`the ${role} certificate in Secret ${secret}`, new Date(valid.to).toISOString()];
    return valid.to <= now
      ? warningFinding('failed', 'CertificateExpired', `${what} expired at ${when}; renew it`)
      : warningFinding('passed', 'CertificateExpiring', `${what} expires at ${when}; renew it`);
  });
}

export const TOKEN_EXPIRING = 'TokenExpiring';

/** Unlike a certificate, a token in a Secret is rarely renewed by a controller, so a short life is the usual mistake. */
function judgeToken(token: string | undefined, secret: string, now: number): PreflightFinding[] {
  const expiry = readExpiry(token);
  if (expiry === undefined || expiry - now > NOTICE_MS) return [];
  const when = `${expiry <= now ? 'expired' : 'expires'} at ${new Date(expiry).toISOString()}`;
  const message = `the token in Secret ${secret} ${when}; "drover join" stores one that lasts`;
  return [warningFinding('passed', TOKEN_EXPIRING, message)];
}

/** @returns undefined unless the token is a JWT with an end */
function readExpiry(token = ''): number | undefined {
  try {
    const claims: unknown = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
    return isObject(claims) && typeof claims.exp === 'number' ? claims.exp * 1000 : undefined;
  } catch {
    return undefined;
  }
}

const readValidity = (bundle = ''): { from: number; to: number }[] =>
  (bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).flatMap((pem) => {
    try {
      const { validFrom, validTo } = new X509Certificate(pem);
      return { from: Date.parse(validFrom), to: Date.parse(validTo) };
    } catch {
      // The check of the request reports a certificate that it cannot use.
      return [];
    }
  });
