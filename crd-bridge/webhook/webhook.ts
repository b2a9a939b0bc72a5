import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import type { Log } from '../core/log.js';
import type { CertificateSource, ServingCertificate } from './certificate-source.js';
import { validityOf } from './certificates.js';
import type { Validity } from './certificates.js';
import type { WebhookRegistration } from './registration.js';
import { serveReviews } from './server.js';
import type { WebhookServerOptions, WebhookServer } from './server.js';

export interface WebhookOptions {
  server: Omit<WebhookServerOptions, 'certificate'>;
  certificates: CertificateSource;
  registration: WebhookRegistration;
  /** Interval between checks of the certificates and webhook configurations. */
  checkMs: number;
  /** How long API servers get to pick up a new CA before a certificate signed by it is served. */
  caPropagationMs: number;
  log: Log;
  /** Called with the validity period of the serving certificate, or undefined if it cannot be parsed. */
  onCertificate?: (validity: Validity | undefined) => void;
}

/** A webhook server that maintains its own certificate and registration. */
export interface AdmissionWebhook {
  /** Why the webhook is not ready. Undefined if it is ready. */
  missing(): string | undefined;
  /** Moves API servers to other replicas. Reviews continue meanwhile, so the caches must outlive this call. */
  drain(): Promise<void>;
  stop(): Promise<void>;
}

const RETRY_MS = 1000;

/**
 * Serves reviews, renews the certificate and keeps the configurations up to date. A failed step is logged and retried,
 * because a bridge without admission still reconciles executions.
 */
export function startWebhook(options: WebhookOptions): AdmissionWebhook {
  const { certificates, registration, log } = options;
  const abort = new AbortController();
  let server: WebhookServer | undefined;
  let served: ServingCertificate | undefined;
  let problem: string | undefined = 'admission webhook: starting';

  async function step(): Promise<void> {
    const wanted = await certificates.read();
    if (server === undefined) {
      server = await serveReviews({ ...options.server, certificate: wanted });
      served = wanted;
      options.onCertificate?.(validityOf(wanted.cert));
    }
    await registration.publish(wanted.caBundle);
    if (served?.cert === wanted.cert && served.key === wanted.key) return;
    const isNewCa = wanted.caBundle !== undefined && wanted.caBundle !== served?.caBundle;
    if (isNewCa && !isExpired(served?.cert))
      await sleep(options.caPropagationMs, undefined, { signal: abort.signal });
    server.setCertificate(wanted);
    served = wanted;
    options.onCertificate?.(validityOf(wanted.cert));
    log.info({ expires: validityOf(wanted.cert)?.until }, 'admission webhook has a new certificate');
  }

  async function run(): Promise<void> {
    while (!abort.signal.aborted) {
      let pause = options.checkMs;
      try {
        await step();
        problem = undefined;
      } catch (error) {
        if (abort.signal.aborted) return;
        const message = errorMessage(error);
        pause = Math.min(RETRY_MS, pause);
        // Once the server is up, only maintenance can fail. Reviews are still served until the certificate expires.
        const isServed = server !== undefined && problem === undefined && !isExpired(served?.cert);
        problem = isServed ? undefined : `admission webhook: ${message}`;
        log.warn({ err: error }, `cannot update the admission webhook: ${message}`);
      }
      await sleepUnlessAborted(pause, abort.signal);
    }
  }

  const running = run();
  return {
    missing: () => problem,
    async drain() {
      await server?.drain();
    },
    async stop() {
      abort.abort();
      await running;
      await server?.close();
    },
  };
}

function isExpired(cert: string | undefined): boolean {
  const expires = cert === undefined ? undefined : validityOf(cert)?.until;
  return expires === undefined || expires <= new Date();
}
