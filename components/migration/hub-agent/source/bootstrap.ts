/** The Secret and the KlusterletConfig that the source uses to point klusterlets at the target (M1.6). */
import { isObject } from '../../../../api/core/json.js';
import { holderOf, HUB_KINDS, type HubObject } from '../../../../api/migration/hub-kinds.js';
import {
  BOOTSTRAP_NAMESPACE,
  bootstrapSecretName,
  CLUSTER_ANNOTATIONS,
  klusterletConfigName,
} from '../../../../api/migration/names.js';
import { Refused } from '../../../../api/migration/voucher.js';
import { objectsOf, type StepContext } from '../hub.js';
import { putOwnObject } from '../own-objects.js';
import { deleteObject } from '../removal.js';

const secretOf = ({ run }: StepContext): { namespace: string; name: string } => ({
  namespace: BOOTSTRAP_NAMESPACE,
  name: bootstrapSecretName(run.to),
});

export async function putBootstrap(context: StepContext, kubeconfig: string): Promise<void> {
  const metadata = secretOf(context);
  await putOwnObject(context, {
    ...HUB_KINDS.secret,
    metadata,
    data: { kubeconfig: Buffer.from(kubeconfig).toString('base64') },
  });
  const { spec } = await putOwnObject(context, {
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
    throw new Refused(
      `KlusterletConfig on ${context.name} has no multipleHubsConfig field; a source hub requires release 2.14 or later`,
    );
}

/**
 * Returns the base64-encoded kubeconfig in the bootstrap Secret.
 *
 * @throws MigrationRejectedError if the Secret is missing or does not belong to this migration
 */
export async function readBootstrap(context: StepContext): Promise<string> {
  const secret = await context.kube.get<HubObject & { data?: { kubeconfig?: string } }>({
    ...HUB_KINDS.secret,
    ...secretOf(context),
  });
  const kubeconfig = secret?.data?.kubeconfig;
  if (holderOf(secret) !== context.run.uid || kubeconfig === undefined)
    throw new Refused(
      `Secret ${secretOf(context).name} on ${context.name} is missing or does not belong to this migration`,
    );
  return kubeconfig;
}

/** Whether a cluster refers to the migration's KlusterletConfig. */
export const namesBootstrap = ({ run }: StepContext, { metadata }: Pick<HubObject, 'metadata'>): boolean =>
  metadata.annotations?.[CLUSTER_ANNOTATIONS.klusterletConfig] === klusterletConfigName(run.to);

/**
 * Deletes the Secret and the KlusterletConfig, unless a cluster refers to them or they belong to another migration that
 * has claimed a cluster. In that case, that cluster's migration deletes them when it finishes.
 */
export async function removeBootstrap(context: StepContext): Promise<void> {
  const name = klusterletConfigName(context.run.to);
  // Read the objects first, so that any that a later migration creates or takes over in the meantime are not deleted.
  const objects = await Promise.all(
    [
      { ...HUB_KINDS.klusterletConfig, name },
      { ...HUB_KINDS.secret, ...secretOf(context) },
    ].map((key) => context.kube.get<HubObject>(key)),
  );
  const others = objects.map(holderOf).filter((uid) => uid !== undefined && uid !== context.run.uid);
  for await (const cluster of objectsOf(context, HUB_KINDS.cluster, { metadataOnly: true }))
    if (namesBootstrap(context, cluster) || others.includes(holderOf(cluster))) return;
  for (const object of objects) if (holderOf(object) !== undefined) await deleteObject(context, object);
}
