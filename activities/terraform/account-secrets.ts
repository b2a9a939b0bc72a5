/**
 * Reads the Secrets of run tasks and notification targets, as the service account that the owning object names and in
 * that object's namespace.
 */
import { accountUser, isAccountName } from '../../api/core/service-account.js';
import type { PinnedKey } from '../../api/terraform/run-pin.js';
import { KubeError } from '../../kube/error.js';
import { withIdentityCheck } from '../core/identity.js';
import { fromKubeError } from '../core/kube-errors.js';
import { readSecretKey } from '../core/secrets.js';
import type { ClusterReader } from './fetch/account.js';
import { refusedAnswer } from './refusals.js';

/** An object that references Secrets. */
export interface SecretOwner {
  namespace: string;
  name: string;
  serviceAccountName?: string;
}

/** The value of a Secret key, or the reason why it cannot be read. */
export type AccountSecretResult =
  | { kind: 'value'; text: string }
  | { kind: 'refused'; reason: string; message: string };

/**
 * Reads one key of a Secret.
 *
 * @param what the key's purpose, for messages: "which requests are signed with"
 * @param host the host that the value is sent to, if it leaves the worker
 * @throws KubeError if a retry may help
 */
export async function readAccountSecret(
  { kube, confirmIdentity, controllerIdentity }: ClusterReader,
  { namespace, name, serviceAccountName: account }: SecretOwner,
  { key, what, signal, host }: { key: PinnedKey; what: string; signal: AbortSignal; host?: string },
): Promise<AccountSecretResult> {
  if (account === undefined && !controllerIdentity)
    return refusedAnswer(
      'NoServiceAccount',
      `${namespace}/${name} has no service account to read Secret ${namespace}/${key.name}; set spec.serviceAccountName`,
    );
  if (account !== undefined && !isAccountName(account))
    return refusedAnswer(
      'NoServiceAccount',
      `${JSON.stringify(account)} is not a valid service account name`,
    );
  const user = account === undefined ? undefined : accountUser(namespace, account);
  const reader =
    user === undefined
      ? kube
      : withIdentityCheck(kube.as({ user }), user, { confirm: confirmIdentity, signal });
  try {
    const read = await readSecretKey(key, what, { kube: reader, namespace, signal, host });
    return 'kind' in read ? refusedAnswer(read.reason, read.message) : { kind: 'value', text: read.text };
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    const failure = fromKubeError(error, { identity: user ?? 'the controller', effect: 'None' });
    if (failure.kind === 'retry') throw error;
    return refusedAnswer(failure.reason, failure.message);
  }
}
