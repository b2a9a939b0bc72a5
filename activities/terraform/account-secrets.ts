/** Secrets of run tasks and notification targets: read as the account that their object names, in its namespace. */
import { accountUser, isAccountName } from '../../api/core/service-account.js';
import type { PinnedKey } from '../../api/terraform/run-pin.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import { confirmed, type ConfirmIdentity } from '../core/identity.js';
import { fromKubeError } from '../core/kube-errors.js';
import { readSecretKey } from '../core/secrets.js';

/** The cluster, and how it is made sure as whom it is read. */
export interface SecretAccess {
  /** As the controller. */
  kube: KubeClient;
  confirmIdentity: ConfirmIdentity;
  /** Whether what names no account is read as the controller (S1.5). */
  controllerIdentity: boolean;
}

/** An object that names Secrets. */
export interface SecretOwner {
  namespace: string;
  name: string;
  serviceAccountName?: string;
}

/** A value, or why there is none. */
export type ReadSecret =
  | { kind: 'value'; text: string }
  | { kind: 'refused'; reason: string; message: string };

/**
 * Reads a key.
 *
 * @param what what it is for, for messages: "which requests are signed with"
 * @throws KubeError where another try may help
 */
export async function readAccountSecret(
  { kube, confirmIdentity, controllerIdentity }: SecretAccess,
  { namespace, name, serviceAccountName: account }: SecretOwner,
  { key, what, signal }: { key: PinnedKey; what: string; signal: AbortSignal },
): Promise<ReadSecret> {
  if (account === undefined && !controllerIdentity)
    return refused(
      'NoServiceAccount',
      `${namespace}/${name} names no service account that reads Secret ${namespace}/${key.name}; set spec.serviceAccountName`,
    );
  if (account !== undefined && !isAccountName(account))
    return refused('NoServiceAccount', `${JSON.stringify(account)} is no name of a service account`);
  const user = account === undefined ? undefined : accountUser(namespace, account);
  const reader =
    user === undefined ? kube : confirmed(kube.as({ user }), user, { confirm: confirmIdentity, signal });
  try {
    const read = await readSecretKey(key, what, { kube: reader, namespace, signal });
    return 'kind' in read ? refused(read.reason, read.message) : { kind: 'value', text: read.text };
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    const failure = fromKubeError(error, { identity: user ?? 'the controller', effect: 'None' });
    if (failure.kind === 'retry') throw error;
    return refused(failure.reason, failure.message);
  }
}

const refused = (reason: string, message: string): ReadSecret => ({ kind: 'refused', reason, message });
