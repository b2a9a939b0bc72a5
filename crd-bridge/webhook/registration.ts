import type { KindDescriptor } from '../../api/core/kind-descriptor.js';
import type { KubeClient } from '../../kube/client.js';
import { webhookConfigurations } from './configuration.js';
import type { WebhookConfigurationOptions, WebhookConfiguration } from './configuration.js';

/** Registers the webhooks with the API server. */
export interface WebhookRegistration {
  /**
   * Updates the webhook configurations.
   *
   * @throws Error if the update fails
   */
  publish(caBundle: string | undefined): Promise<void>;
}

export interface RegistrationOptions {
  reach: WebhookConfigurationOptions['reach'];
  kinds: readonly KindDescriptor[];
  /** Resolves the bridge's own user name. */
  account: () => Promise<string>;
  /** Defaults to the configurations of Drover's bridge. */
  configurations?: typeof webhookConfigurations;
}

const FIELD_MANAGER = 'drover-webhook';

/** Manages the whole configurations with server-side apply, which reverts any external change or deletion. */
export function createManagedRegistration(
  kube: KubeClient,
  options: RegistrationOptions,
): WebhookRegistration {
  return {
    async publish(caBundle) {
      const account = await options.account();
      const wanted = (options.configurations ?? webhookConfigurations)(
        { ...options, account, ...(caBundle !== undefined && { caBundle }) },
        options.kinds,
      );
      await Promise.all(
        wanted.map((configuration) =>
          kube.patch(keyOf(configuration), configuration, {
            kind: 'apply',
            force: true,
            fieldManager: FIELD_MANAGER,
          }),
        ),
      );
    },
  };
}

/** Injects the CA bundle into externally managed configurations, and changes nothing else. */
export function createCaInjectingRegistration(
  kube: KubeClient,
  options: RegistrationOptions,
): WebhookRegistration {
  return {
    async publish(caBundle) {
      for (const wanted of (options.configurations ?? webhookConfigurations)(
        { ...options, account: await options.account() },
        options.kinds,
      )) {
        const key = keyOf(wanted);
        const present = await kube.get<WebhookConfiguration>(key);
        if (present === undefined) {
          throw new Error(
            `${key.kind} "${key.name}" does not exist; apply deploy/webhook from the Drover package, or let the bridge manage it (webhook-register: true)`,
          );
        }
        if (caBundle === undefined) continue;
        const encoded = Buffer.from(caBundle).toString('base64');
        const operations = present.webhooks.flatMap(({ name, clientConfig }, index) =>
          clientConfig.caBundle === encoded
            ? []
            : [
                // The list of webhooks may have changed since it was read.
                { op: 'test', path: `/webhooks/${index}/name`, value: name },
                { op: 'add', path: `/webhooks/${index}/clientConfig/caBundle`, value: encoded },
              ],
        );
        if (operations.length === 0) continue;
        await kube.patch(key, operations, { kind: 'json', fieldManager: FIELD_MANAGER });
      }
    },
  };
}

const keyOf = ({ apiVersion = '', kind = '', metadata }: WebhookConfiguration) => ({
  apiVersion,
  kind,
  name: metadata.name,
});
