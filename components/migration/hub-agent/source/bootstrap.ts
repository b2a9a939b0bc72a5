/** The Secret and the KlusterletConfig that the source uses to point klusterlets at the target (M1.6). */
import { isObject } from '../../../../api/core/json.js';
import { ownerMigrationUid, HUB_KINDS, type HubObject } from '../../../../api/migration/hub-kinds.js';
import {
  BOOTSTRAP_NAMESPACE,
  bootstrapSecretName,
  CLUSTER_ANNOTATIONS,
  klusterletConfigName,
} from '../../../../api/migration/names.js';
import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import { iterateHubObjects, type HubStepContext } from '../hub.js';
import { upsertOwnedObject } from '../own-objects.js';
import { deleteHubObject } from '../removal.js';

const bootstrapSecretKey = ({ run }: HubStepContext): { namespace: string; name: string } => ({
  namespace: BOOTSTRAP_NAMESPACE,
  name: bootstrapSecretName(run.to),
});

export async function upsertBootstrapConfig(context: HubStepContext, kubeconfig: string): Promise<void> {
  const metadata = bootstrapSecretKey(context);
  await upsertOwnedObject(context, {
    ...HUB_KINDS.secret,
    metadata,
    data: { kubeconfig: Buffer.from(kubeconfig).toString('base64') },
  });
  const { spec } = await upsertOwnedObject(context, {
    ...HUB_KINDS.klusterletConfig,
    metadata: { name: klusterletConfigName(context.run.to) },
    spec: {
      multipleHubsConfig: {
        genBootstrapKubeConfigStrategy: 'IncludeCurrentHub',
        bootstrapKubeConfigs: {
          type: 'LocalSecrets',
          localSecretsConfig: { kubeConfigSecrets: [{ name: metadata.name }] },
        },
      },
    },
  });
  if (!isObject(spec) || spec.multipleHubsConfig === undefined)
    throw new MigrationRejectedError(
      `KlusterletConfig on ${context.name} has no multipleHubsConfig field; a source hub requires release 2.14 or later`,
    );
}

/**
 * Returns the base64-encoded kubeconfig in the bootstrap Secret.
 *
 * @throws MigrationRejectedError if the Secret is missing or does not belong to this migration
 */
export async function readBootstrapSecret(context: HubStepContext): Promise<string> {
  const secret = await context.kube.get<HubObject & { data?: { kubeconfig?: string } }>({
    ...HUB_KINDS.secret,
    ...bootstrapSecretKey(context),
  });
  const kubeconfig = secret?.data?.kubeconfig;
  if (ownerMigrationUid(secret) !== context.run.uid || kubeconfig === undefined)
    throw new MigrationRejectedError(
      `Secret ${bootstrapSecretKey(context).name} on ${context.name} is missing or does not belong to this migration`,
    );
  return kubeconfig;
}

/** Whether a cluster refers to the migration's KlusterletConfig. */
export const referencesBootstrapConfig = (
  { run }: HubStepContext,
  { metadata }: Pick<HubObject, 'metadata'>,
): boolean => metadata.annotations?.[CLUSTER_ANNOTATIONS.klusterletConfig] === klusterletConfigName(run.to);

/**
 * Deletes the Secret and the KlusterletConfig, unless a cluster refers to them or they belong to another migration that
 * has claimed a cluster. In that case, that cluster's migration deletes them when it finishes.
 */
export async function removeBootstrapConfig(context: HubStepContext): Promise<void> {
  const name = klusterletConfigName(context.run.to);
  // Read the objects first, so that any that a later migration creates or takes over in the meantime are not deleted.
  const objects = await Promise.all(
    [
      { ...HUB_KINDS.klusterletConfig, name },
      { ...HUB_KINDS.secret, ...bootstrapSecretKey(context) },
    ].map((key) => context.kube.get<HubObject>(key)),
  );
  const others = objects.map(ownerMigrationUid).filter((uid) => uid !== undefined && uid !== context.run.uid);
  for await (const cluster of iterateHubObjects(context, HUB_KINDS.cluster, { metadataOnly: true }))
    if (referencesBootstrapConfig(context, cluster) || others.includes(ownerMigrationUid(cluster))) return;
  for (const object of objects)
    if (ownerMigrationUid(object) !== undefined) await deleteHubObject(context, object);
}
