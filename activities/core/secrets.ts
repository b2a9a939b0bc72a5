import { ANNOTATIONS } from '../../api/core/group.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { matchesHost } from './addresses.js';
import type { PermanentFailure } from './attempt-failure.js';

/** A key of a Secret in the plan's namespace. */
export interface SecretKey {
  name: string;
  key: string;
}

/** A value from a Secret, with the Secret's version. */
export interface SecretValue {
  text: string;
  /** Changes whenever the Secret does. */
  version: string;
}

export interface SecretReader {
  /** Uses the action's identity, so an action only gets Secrets that its identity may read. */
  kube: KubeClient;
  namespace: string;
  signal: AbortSignal;
  /** The host that the value will be sent to. Absent if the value does not leave the worker. */
  host?: string;
}

/**
 * Reads a key of a Secret. A trailing newline is dropped, because files stored in Secrets usually have one. A Secret
 * can restrict where its values are sent with the annotation `…/allowed-hosts`, a comma-separated list of names and
 * `*.domain`.
 *
 * @param what a phrase for messages that describes the value's purpose, such as "referenced by header x"
 * @returns the value, or the failure `SecretNotFound` or `SecretHostRefused`
 * @throws KubeError if the Secret cannot be read
 */
export async function readSecretKey(
  ref: SecretKey,
  what: string,
  { kube, namespace, signal, host }: SecretReader,
): Promise<SecretValue | PermanentFailure> {
  const secret = await kube.get<KubeObject & { data?: Record<string, string> }>(
    { apiVersion: 'v1', kind: 'Secret', namespace, name: ref.name },
    { signal },
  );
  const where = `Secret ${namespace}/${ref.name}`;
  if (secret === undefined) return notFound(`${where}, ${what}, does not exist; create it`);
  const hosts = secret.metadata.annotations?.[ANNOTATIONS.allowedHosts];
  if (host !== undefined && hosts !== undefined && !listIncludesHost(hosts, host)) {
    return {
      kind: 'failed',
      reason: 'SecretHostRefused',
      message: `${where} may not be sent to ${host}: its annotation ${ANNOTATIONS.allowedHosts} allows ${JSON.stringify(hosts)}`,
      effect: 'None',
    };
  }
  const data = secret.data ?? {};
  const encoded = Object.hasOwn(data, ref.key) ? data[ref.key] : undefined;
  if (encoded === undefined) {
    const keys = Object.keys(data).join(', ') || 'none';
    return notFound(`${where} has no key "${ref.key}", ${what}; it has ${keys}`);
  }
  const { uid = '', resourceVersion = '' } = secret.metadata;
  return {
    text: Buffer.from(encoded, 'base64')
      .toString('utf8')
      .replace(/\r?\n$/, ''),
    version: `${uid}/${resourceVersion}`,
  };
}

const listIncludesHost = (list: string, host: string): boolean =>
  list.split(',').some((name) => matchesHost(name.trim().toLowerCase(), host.toLowerCase()));

const notFound = (message: string): PermanentFailure => ({
  kind: 'failed',
  reason: 'SecretNotFound',
  message,
  effect: 'None',
});
