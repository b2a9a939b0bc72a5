import type { Signer } from '../../api/core/signature.js';
import type { EncryptForHub } from '../../api/migration/hub-key.js';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import type { MigrationRun } from '../../api/migration/signed-token.js';
import type { KubeClient } from '../../kube/client.js';

/** Access to the global hub for one step of one run. */
export interface GlobalHubContext {
  /** Impersonates the migration ServiceAccount. */
  kube: Pick<KubeClient, 'get' | 'list' | 'create' | 'replace' | 'delete' | 'now'>;
  /** The namespace that Drover is installed in, which holds the locks. */
  namespace: string;
  run: MigrationRun;
  signer: Signer;
  encrypt: EncryptForHub;
  pause(ms: number): Promise<void>;
}

/** Reads the target's managed-serviceaccount add-on, which issues tokens for ManagedServiceAccounts. */
export const readAccountAddon = ({
  kube,
  run,
}: GlobalHubContext): Promise<{ status?: { namespace?: string } } | undefined> =>
  kube.get({ ...HUB_KINDS.addon, namespace: run.to, name: 'managed-serviceaccount' });
