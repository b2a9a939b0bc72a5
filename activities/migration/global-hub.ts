import type { Signer } from '../../api/core/signature.js';
import type { Encrypt } from '../../api/migration/hub-key.js';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import type { MigrationRun } from '../../api/migration/voucher.js';
import type { KubeClient } from '../../kube/client.js';

/** The global hub during one step of one run. */
export interface GlobalContext {
  /** As the account of migrations. */
  kube: Pick<KubeClient, 'get' | 'list' | 'create' | 'replace' | 'delete' | 'now'>;
  /** Of the installation: the locks are there. */
  namespace: string;
  run: MigrationRun;
  signer: Signer;
  encrypt: Encrypt;
  pause(ms: number): Promise<void>;
}

/** The add-on of the target that turns ManagedServiceAccounts into tokens. */
export const readAccountAddon = ({
  kube,
  run,
}: GlobalContext): Promise<{ status?: { namespace?: string } } | undefined> =>
  kube.get({ ...HUB_KINDS.addon, namespace: run.to, name: 'managed-serviceaccount' });
