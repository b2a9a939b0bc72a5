import type { KindDescriptor } from '../../api/core/kind-descriptor.js';
import type { Log } from '../core/log.js';
import type { KubeClient } from '../../kube/client.js';
import { ownNamespace } from '../../kube/own-namespace.js';
import type { Tracing } from '../../runtime/tracing/tracing.js';
import type { BridgeConfig } from '../config.js';
import type { BridgeMetrics } from '../core/metrics.js';
import { createFileCertificateSource, createSelfSignedCertificateSource } from './certificate-source.js';
import type { CertificateSource } from './certificate-source.js';
import type { WebhookEndpoint } from './configuration.js';
import { createCaInjectingRegistration, createManagedRegistration } from './registration.js';
import type { RegistrationOptions } from './registration.js';
import type { AdmissionRules } from '../core/admission/review.js';
import { startWebhook } from './webhook.js';
import type { AdmissionWebhook } from './webhook.js';

type WebhookConfig = Pick<BridgeConfig, 'namespace' | Extract<keyof BridgeConfig, `webhook-${string}`>>;

/** The CA's lifetime as a multiple of the serving certificate's: about ten years by default. */
const CA_LIFETIME_FACTOR = 40;
const MAX_CA_PROPAGATION_MS = 5000;
/** The longest interval between checks of the certificates and the webhook configurations. */
const MAX_CHECK_INTERVAL_MS = 60_000;
/** How long a replica behind a Service keeps serving after it is asked to stop. */
const DRAIN_MS = 5000;

/**
 * Starts the webhook server according to the settings.
 *
 * @param parts.rules called only if the webhooks are enabled
 * @returns undefined if the webhooks are disabled
 */
export async function setUpWebhook(
  config: WebhookConfig,
  parts: {
    kube: KubeClient;
    log: Log;
    kinds: readonly KindDescriptor[];
    rules: () => AdmissionRules;
    metrics: BridgeMetrics;
    tracing: Tracing;
    /** For an operator: the name of its certificate Secret, and its own webhook configurations. */
    secret?: string;
    configurations?: RegistrationOptions['configurations'];
  },
): Promise<AdmissionWebhook | undefined> {
  const port = config['webhook-port'];
  if (port === undefined) return undefined;
  const { kube, log, metrics, tracing } = parts;
  const namespace = await ownNamespace(config.namespace);
  const endpoint = endpointOf(config, namespace);
  const servingMs = config['webhook-certificate-life'];
  const options = {
    reach: endpoint,
    kinds: parts.kinds,
    configurations: parts.configurations,
    account: memoize(() => whoAmI(kube)),
  };
  return startWebhook({
    server: {
      host: config['webhook-host'],
      port,
      drainMs: endpoint.kind === 'service' ? DRAIN_MS : 0,
      rules: parts.rules(),
      kinds: new Set(parts.kinds.map(({ kind }) => kind)),
      log,
      tracing,
      reviews: metrics.reviews,
      onFailure: (reason) => {
        metrics.reviewFailures.inc({ reason });
      },
    },
    certificates:
      certificatesOf(config, endpoint) ??
      createSelfSignedCertificateSource({
        kube,
        namespace,
        secret: parts.secret,
        hosts: hostsOf(endpoint),
        lifetimes: { servingMs, authorityMs: servingMs * CA_LIFETIME_FACTOR },
      }),
    registration: config['webhook-register']
      ? createManagedRegistration(kube, options)
      : createCaInjectingRegistration(kube, options),
    checkMs: Math.min(MAX_CHECK_INTERVAL_MS, servingMs / 20),
    caPropagationMs: Math.min(MAX_CA_PROPAGATION_MS, servingMs / 10),
    log,
    onCertificate: (validity) => {
      if (validity === undefined) return;
      metrics.certificateStart.set(validity.from.getTime() / 1000);
      metrics.certificateExpiry.set(validity.until.getTime() / 1000);
    },
  });
}

function certificatesOf(config: WebhookConfig, endpoint: WebhookEndpoint): CertificateSource | undefined {
  const { 'webhook-cert': cert, 'webhook-key': key, 'webhook-ca': ca } = config;
  if (cert === undefined || key === undefined) return undefined;
  const [host = ''] = hostsOf(endpoint);
  return createFileCertificateSource({ cert, key, ...(ca !== undefined && { ca }) }, { host });
}

function endpointOf(config: WebhookConfig, namespace: string): WebhookEndpoint {
  const url = config['webhook-url'];
  if (url !== undefined) return { kind: 'url', url };
  const [name = '', port = '443'] = config['webhook-service'].split(':');
  return { kind: 'service', namespace, name, port: Number(port) };
}

/** Names that the API server may expect in the certificate. */
function hostsOf(endpoint: WebhookEndpoint): string[] {
  if (endpoint.kind === 'url') return [new URL(endpoint.url).hostname.replace(/^\[|\]$/g, '')];
  const host = `${endpoint.name}.${endpoint.namespace}.svc`;
  return [host, `${host}.cluster.local`, `${endpoint.name}.${endpoint.namespace}`];
}

/** Resolves the bridge's user name with a SelfSubjectReview. */
async function whoAmI(kube: KubeClient): Promise<string> {
  const review = await kube.raw<{ status?: { userInfo?: { username?: string } } }>({
    method: 'POST',
    path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
  });
  const name = review.status?.userInfo?.username;
  if (name === undefined || name === '')
    throw new Error("the API server did not return the bridge's user name");
  return name;
}

/** Caches the first successful result. A failure is retried on the next call. */
function memoize<T>(load: () => Promise<T>): () => Promise<T> {
  let cached: Promise<T> | undefined;
  return () => {
    cached ??= load().catch((error: unknown) => {
      cached = undefined;
      throw error;
    });
    return cached;
  };
}
