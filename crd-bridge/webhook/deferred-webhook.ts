import type { BridgeConfig } from '../config.js';
import { setUpWebhook } from './setup.js';
import type { AdmissionWebhook } from './webhook.js';

/** The bridge's webhook server, which cannot start until the caches are synced. */
export interface DeferredWebhook extends AdmissionWebhook {
  /** Why the webhook is not ready. Undefined if it is ready or disabled. */
  missing: () => string | undefined;
  /** Starts the webhook if one is configured. */
  start(parts: Parameters<typeof setUpWebhook>[1]): Promise<void>;
}

export function deferWebhook(config: BridgeConfig): DeferredWebhook {
  const isConfigured = config['webhook-port'] !== undefined;
  let webhook: AdmissionWebhook | undefined;
  return {
    missing() {
      if (!isConfigured) return undefined;
      return webhook === undefined ? 'admission webhook: not started yet' : webhook.missing();
    },
    async start(parts) {
      webhook = await setUpWebhook(config, parts);
    },
    async drain() {
      await webhook?.drain();
    },
    async stop() {
      await webhook?.stop();
    },
  };
}
