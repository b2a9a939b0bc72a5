/** Cluster reads for a run. They impersonate the workspace's service account and stay in its namespace (T5.1). */
import { accountUser, isAccountName, isNamespaceName } from '../../../api/core/service-account.js';
import { getRunServiceAccount } from '../../../api/terraform/pinned-specs.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { withIdentityCheck, type ConfirmIdentity } from '../../core/identity.js';
import { fromKubeError } from '../../core/kube-errors.js';
import { openSecret, readSecretKey, type OpenedSecret } from '../../core/secrets.js';

/** The cluster client and its impersonation settings. */
export interface ClusterReader {
  /** Authenticated as the controller. */
  kube: KubeClient;
  confirmIdentity: ConfirmIdentity;
  /** Whether to read as the controller when a workspace has no service account (S1.5). */
  controllerIdentity: boolean;
}

/** Reads as a service account. Permanent failures such as Forbidden throw `Refused`; transient errors are rethrown. */
export interface AccountReader {
  /** @param host the host that the value will be sent to; omit it if the value stays within the run */
  secretKey(ref: { name: string; key: string }, what: string, host?: string): Promise<string>;
  /** Reads a Secret whose values will be sent to `host`. */
  secret(name: string, what: string, host: string): Promise<OpenedSecret>;
  /** Returns the entries of a ConfigMap as files. */
  configMap(name: string, what: string): Promise<Map<string, Buffer>>;
}

/** A workspace, and its service account or the installation's default. */
export interface WorkspaceIdentity {
  namespace: string;
  workspaceName: string;
  account?: string | undefined;
}

/**
 * Returns a cluster client that impersonates the workspace's service account.
 *
 * @throws OperationRefused `NoServiceAccount`
 */
export function createWorkspaceKubeClient(
  { kube, confirmIdentity, controllerIdentity }: ClusterReader,
  of: RunPin | WorkspaceIdentity,
  signal: AbortSignal,
): { kube: KubeClient; user: string } {
  const { namespace, workspaceName } = of;
  const account = 'run' in of ? getRunServiceAccount(of.specs) : of.account;
  const where = `workspace ${namespace}/${workspaceName}`;
  if (account === undefined && !controllerIdentity)
    throw new OperationRefused({
      reason: 'NoServiceAccount',
      message: `${where} has no service account to impersonate; set spec.serviceAccountName`,
    });
  if ((account !== undefined && !isAccountName(account)) || !isNamespaceName(namespace))
    throw new OperationRefused({
      reason: 'NoServiceAccount',
      message: `${where} has an invalid service account name: ${JSON.stringify(account)}`,
    });
  if (account === undefined) return { kube, user: 'the controller' };
  const user = accountUser(namespace, account);
  return { kube: withIdentityCheck(kube.as({ user }), user, { confirm: confirmIdentity, signal }), user };
}

/** @throws OperationRefused `NoServiceAccount` */
export function createAccountReader(
  cluster: ClusterReader,
  of: RunPin | WorkspaceIdentity,
  signal: AbortSignal,
): AccountReader {
  const { kube: reader, user } = createWorkspaceKubeClient(cluster, of, signal);
  const { namespace } = of;
  const withKubeErrors = async <T>(read: () => Promise<T>): Promise<T> => {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      const failure = fromKubeError(error, { identity: user, effect: 'None' });
      if (failure.kind === 'retry') throw error;
      throw new OperationRefused({ reason: failure.reason, message: failure.message });
    }
  };
  return {
    async secretKey(ref, what, host) {
      const read = await withKubeErrors(() =>
        readSecretKey(ref, what, {
          kube: reader,
          namespace,
          signal,
          ...(host !== undefined && { host }),
        }),
      );
      if ('kind' in read) throw new OperationRefused({ reason: read.reason, message: read.message });
      return read.text;
    },
    async secret(name, what, host) {
      const read = await withKubeErrors(() =>
        openSecret(name, what, { kube: reader, namespace, signal }, [host]),
      );
      if ('kind' in read) throw new OperationRefused({ reason: read.reason, message: read.message });
      return read;
    },
    async configMap(name, what) {
      const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace, name };
      const found = await withKubeErrors(() => reader.get<ConfigMap>(key, { signal }));
      if (found === undefined)
        throw new OperationRefused({
          reason: 'ConfigMapNotFound',
          message: `ConfigMap ${namespace}/${name}, ${what}, does not exist; create it`,
        });
      const { data = {}, binaryData = {} } = found;
      return new Map([
        ...Object.entries(data).map(([file, text]): [string, Buffer] => [file, Buffer.from(text)]),
        ...Object.entries(binaryData).map(([file, text]): [string, Buffer] => [
          file,
          Buffer.from(text, 'base64'),
        ]),
      ]);
    },
  };
}

type ConfigMap = KubeObject & { data?: Record<string, string>; binaryData?: Record<string, string> };
