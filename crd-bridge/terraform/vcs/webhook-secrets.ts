/** Reads the webhook secret of a workspace, as its service account (T24.4). */
import { LRUCache } from 'lru-cache';
import { accountUser, isAccountName } from '../../../api/core/service-account.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { resolveWorkspaceAccount } from '../kinds/account.js';
import type { IacDeps } from '../types.js';

export type WebhookSecret = { kind: 'value'; text: string } | { kind: 'unreadable'; message: string };

/** @throws KubeError if the API server is unavailable */
export type WebhookSecretReader = (workspace: Workspace) => Promise<WebhookSecret>;

/** Unauthenticated requests must not cause one API request each. */
const CACHE = { max: 1000, ttl: 5000 };

export function createWebhookSecretReader({
  kube,
  settings,
}: Pick<IacDeps, 'kube' | 'settings'>): WebhookSecretReader {
  const cache = new LRUCache<string, Promise<WebhookSecret>>(CACHE);
  return ({ metadata: { namespace = '' }, spec }) => {
    const { name = '', key = '' } = spec.vcs?.webhookSecretRef ?? {};
    const account = resolveWorkspaceAccount(spec, settings) ?? '';
    const id = JSON.stringify([namespace, account, name, key]);
    const known = cache.get(id);
    if (known !== undefined) return known;
    const reading = readSecret(kube, { namespace, account, name, key });
    cache.set(id, reading);
    return reading;
  };
}

async function readSecret(
  kube: IacDeps['kube'],
  { namespace, account, name, key }: Record<'namespace' | 'account' | 'name' | 'key', string>,
): Promise<WebhookSecret> {
  const unreadable = (why: string): WebhookSecret => ({
    kind: 'unreadable',
    message: `spec.vcs.webhookSecretRef: Secret ${namespace}/${name} ${why}`,
  });
  // The bridge never reads it as itself, because it can read the seal keys.
  if (!isAccountName(account)) return unreadable('is read as a service account; set spec.serviceAccountName');
  try {
    const secret = await kube
      .as({ user: accountUser(namespace, account) })
      .get<KubeObject & { data?: Record<string, string> }>({
        apiVersion: 'v1',
        kind: 'Secret',
        namespace,
        name,
      });
    if (secret === undefined) return unreadable('does not exist; create it');
    const encoded = new Map(Object.entries(secret.data ?? {})).get(key) ?? '';
    const text = Buffer.from(encoded, 'base64')
      .toString('utf8')
      .replace(/\r?\n$/, '');
    return text === '' ? unreadable(`has no value for the key "${key}"; add it`) : { kind: 'value', text };
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 403) throw error;
    return unreadable(
      `cannot be read: ${error.message}; let the bridge impersonate service account "${account}", and let that account get the Secret`,
    );
  }
}
