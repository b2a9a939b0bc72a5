import { ANNOTATIONS } from '../../api/core/group.js';
import { describeUnlistedHost, listIncludesHost, refuseGivenHost } from '../../api/core/allowed-hosts.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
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
  /** An API server through which the value is sent. */
  through?: string | undefined;
  /** Collects the `allowed-hosts` of the Secrets that are read. */
  allowedHosts?: Set<string> | undefined;
  /** Returns the hosts that a request has chosen. They get only the Secrets that list them. */
  readGivenHosts?: () => Promise<string[]>;
}

/** A Secret that may be sent where the reader wants to send it. */
export interface OpenedSecret {
  /** `Secret namespace/name`, for messages. */
  shown: string;
  /** Changes whenever the Secret does. */
  version: string;
  /** Returns a key's value without a trailing newline, which files stored in Secrets usually have. */
  find(key: string): string | undefined;
  /** The failure for a key that the Secret does not have. */
  missing(key: string): PermanentFailure;
}

/**
 * Reads a Secret. It can restrict where its values are sent with the annotation `…/allowed-hosts`, a comma-separated
 * list of names and `*.domain`.
 *
 * @param what a phrase for messages that describes the Secret's purpose, such as "referenced by header x"
 * @param hosts the hosts that receive its values, or anything obtained with them
 * @returns the Secret, or the failure `SecretNotFound` or `SecretHostRefused`
 * @throws KubeError if the Secret cannot be read
 */
export async function openSecret(
  name: string,
  what: string,
  { kube, namespace, signal, readGivenHosts, ...route }: Omit<SecretReader, 'host'>,
  hosts: readonly string[],
): Promise<OpenedSecret | PermanentFailure> {
  const secret = await kube.get<KubeObject & { data?: Record<string, string> }>(
    { apiVersion: 'v1', kind: 'Secret', namespace, name },
    { signal },
  );
  const shown = `Secret ${namespace}/${name}`;
  if (secret === undefined) return notFound(`${shown}, ${what}, does not exist; create it`);
  const { uid = '', resourceVersion = '', annotations } = secret.metadata;
  const allowed = annotations?.[ANNOTATIONS.allowedHosts];
  const refused = allowed === undefined ? undefined : findRefusedHost(allowed, hosts, route);
  if (allowed !== undefined && refused !== undefined)
    return hostRefused(describeUnlistedHost(shown, refused, allowed));
  const given = (await readGivenHosts?.()) ?? [];
  for (const host of hosts.filter((one) => given.includes(one.trim().toLowerCase()))) {
    const why = refuseGivenHost(secret, shown, host);
    if (why !== undefined) return hostRefused(why);
  }
  const data = new Map(Object.entries(secret.data ?? {}));
  return {
    shown,
    version: `${uid}/${resourceVersion}`,
    find(key) {
      const encoded = data.get(key);
      return (
        encoded &&
        Buffer.from(encoded, 'base64')
          .toString('utf8')
          .replace(/\r?\n$/, '')
      );
    },
    missing: (key) =>
      notFound(`${shown} has no key "${key}", ${what}; it has ${[...data.keys()].join(', ') || 'none'}`),
  };
}

/** Reads one key of a Secret. See {@link openSecret}. */
export async function readSecretKey(
  ref: SecretKey,
  what: string,
  reader: SecretReader,
): Promise<SecretValue | PermanentFailure> {
  const secret = await openSecret(ref.name, what, reader, reader.host === undefined ? [] : [reader.host]);
  if ('kind' in secret) return secret;
  const text = secret.find(ref.key);
  return text === undefined ? secret.missing(ref.key) : { text, version: secret.version };
}

/** Stands for the host of a value that goes to a pod. No list allows it, because a pod can send the value anywhere. */
export const A_POD = 'a pod';

/** Checks hosts against one `allowed-hosts`, and records it for the values that are obtained from them. */
export function findRefusedHost(
  allowed: string,
  hosts: readonly string[],
  { through, allowedHosts }: Pick<SecretReader, 'through' | 'allowedHosts'>,
): string | undefined {
  allowedHosts?.add(allowed);
  return hosts.concat(through ?? []).find((host) => host === A_POD || !listIncludesHost(allowed, host));
}

const hostRefused = (message: string): PermanentFailure => ({
  kind: 'failed',
  reason: 'SecretHostRefused',
  message,
  effect: 'None',
});

const notFound = (message: string): PermanentFailure => ({
  kind: 'failed',
  reason: 'SecretNotFound',
  message,
  effect: 'None',
});
