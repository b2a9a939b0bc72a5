/** Manages the ManagedServiceAccount whose token lets klusterlets register with the target (M1.6). */
import { formatDuration } from '../../api/core/duration.js';
import { readBootstrapKubeconfig } from '../../api/migration/bootstrap-kubeconfig.js';
import { ownerMigrationUid, HUB_KINDS, type HubObject } from '../../api/migration/hub-kinds.js';
import { MIGRATION_MARK, MIGRATION_ANNOTATIONS } from '../../api/migration/names.js';
import {
  signStatement,
  MigrationRejectedError,
  type SignedStatement,
} from '../../api/migration/signed-token.js';
import type { ObjectKey } from '../../kube/object.js';
import { readAccountAddon, type GlobalHubContext } from './global-hub.js';
import { findOwningMigration } from './holders.js';
import { requirePhase } from './require-phase.js';

const DEFAULT_ACCOUNT_NAMESPACE = 'open-cluster-management-agent-addon';
/**
 * Delays between polls for the token within one attempt. After the last poll, the attempt fails and reports what is
 * missing.
 */
const POLL_DELAYS_MS = [50, 100, 200, 400, 800, 1600];

const accountKey = ({ run }: GlobalHubContext): ObjectKey => ({
  ...HUB_KINDS.managedAccount,
  namespace: run.to,
  name: run.name,
});

/** Creates the ManagedServiceAccount and waits for its token. The token is never returned unencrypted (M4.8). */
export async function issueCredential(
  context: GlobalHubContext,
  { validMs }: { validMs: number },
): Promise<SignedStatement<'credential'>> {
  const { kube, run } = context;
  const migration = await requirePhase(context, 'Initializing');
  await ensureAccount(context, validMs);
  const namespace =
    migration.metadata.annotations?.[MIGRATION_ANNOTATIONS.installNamespace] ||
    (await readAccountAddon(context))?.status?.namespace ||
    DEFAULT_ACCOUNT_NAMESPACE;
  for (const ms of POLL_DELAYS_MS) {
    await context.pause(ms);
    const text = await readBootstrapKubeconfig((key) => kube.get(key), run);
    if (text === undefined) continue;
    // The gateway reads the token itself.
    const kubeconfig =
      run.events === undefined
        ? await context.encrypt(text, { publicKey: run.keys.source, context: run.uid })
        : '';
    return signStatement('credential', { namespace, kubeconfig }, { ...context, now: kube.now() });
  }
  throw new Error(
    `ManagedServiceAccount ${run.to}/${run.name} has no token yet; check the managed-serviceaccount add-on of ${run.to}`,
  );
}

async function ensureAccount(context: GlobalHubContext, validMs: number): Promise<void> {
  const { kube, run } = context;
  const description = `ManagedServiceAccount ${run.to}/${run.name}`;
  const found = await kube.get<HubObject>(accountKey(context));
  const spec = { rotation: { enabled: true, validity: formatDuration(validMs) } };
  const annotations = { ...found?.metadata.annotations, [MIGRATION_MARK]: run.uid };
  if (found === undefined) {
    const metadata = {
      namespace: run.to,
      name: run.name,
      labels: { owner: 'managedclustermigration' },
      annotations,
    };
    await kube.create({ ...HUB_KINDS.managedAccount, metadata, spec });
    return;
  }
  if (found.metadata.deletionTimestamp !== undefined)
    throw new Error(`an earlier ${description} is still being deleted`);
  const uid = ownerMigrationUid(found);
  if (uid === run.uid) return;
  const holder = uid === undefined ? { name: 'another owner' } : await findOwningMigration(context, uid);
  if (holder !== undefined)
    throw new MigrationRejectedError(
      `${description} belongs to ${holder.name}; use a different name for the migration`,
    );
  await kube.replace({ ...found, metadata: { ...found.metadata, annotations }, spec });
}

/** Deletes the ManagedServiceAccount if this migration owns it and no other migration takes it over concurrently. */
export async function revokeCredential(context: GlobalHubContext): Promise<void> {
  const found = await context.kube.get<HubObject>(accountKey(context));
  if (ownerMigrationUid(found) === context.run.uid)
    await context.kube.delete(accountKey(context), {
      uid: found?.metadata.uid,
      resourceVersion: found?.metadata.resourceVersion,
    });
}
