/** Warns about the certificates of a step that have expired, or soon will. */
import { X509Certificate } from 'node:crypto';
import { renderString } from '../../../api/plan/template/render.js';
import { warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import { readSecretKey } from '../../core/secrets.js';
import type { Attempt } from '../attempt/handler.js';
import { DEFAULT_KUBECONFIG_KEY } from '../attempt/target.js';
import { readTargetKubeconfig } from '../attempt/target-kubeconfig.js';

const NOTICE_MS = 14 * 24 * 3_600_000;
/** A short-lived certificate is always close to its end, so the notice is at most this part of its life. */
const NOTICE_SHARE = 0.1;

export async function checkCertificates({
  action,
  scope,
  management: kube,
  signal,
  task,
}: Attempt): Promise<PreflightFinding[]> {
  const read = async (name: string, key: string): Promise<string | undefined> => {
    const found = await readSecretKey({ name, key }, 'with a certificate', {
      kube,
      signal,
      namespace: task.run.plan.namespace,
    });
    return 'kind' in found ? undefined : found.text;
  };
  const ref = action.target?.kubeconfigSecretRef ?? action.http?.tls?.secretRef;
  if (ref === undefined) return [];
  const name = renderString(ref.name, scope);
  if (action.target === undefined)
    return judgeCertificates(
      { cert: await read(name, 'tls.crt'), ca: await read(name, 'ca.crt') },
      name,
      kube.now(),
    );
  const config = readTargetKubeconfig(
    (await read(name, action.target.kubeconfigSecretRef.key ?? DEFAULT_KUBECONFIG_KEY)) ?? '',
  );
  return config.ok ? judgeCertificates(config.cluster.tls, name, kube.now()) : [];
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
