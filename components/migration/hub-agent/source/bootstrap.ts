/** The Secret and the KlusterletConfig by which the source tells klusterlets about the target (M1.6). */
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

/** Creates both. */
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
      `KlusterletConfig on ${context.name} has no field multipleHubsConfig; a source needs release 2.14 or later`,
    );
}

/** The kubeconfig in the Secret, in base64. @throws Refused when this migration has no such Secret */
export async function readBootstrap(context: StepContext): Promise<string> {
  const secret = await context.kube.get<HubObject & { data?: { kubeconfig?: string } }>({
    ...HUB_KINDS.secret,
    ...secretOf(context),
  });
  const kubeconfig = secret?.data?.kubeconfig;
  if (holderOf(secret) !== context.run.uid || kubeconfig === undefined)
    throw new Refused(
      `Secret ${secretOf(context).name} on ${context.name} is gone, or is not this migration's`,
    );
  return kubeconfig;
}

/** Whether a cluster names the KlusterletConfig. */
export const namesBootstrap = ({ run }: StepContext, { metadata }: Pick<HubObject, 'metadata'>): boolean =>
  metadata.annotations?.[CLUSTER_ANNOTATIONS.klusterletConfig] === klusterletConfigName(run.to);

/**
 * Deletes both, unless a cluster names them or they belong to another migration that has claimed a cluster. Then the migration of
 * that cluster deletes them when it is finished.
 */
export async function removeBootstrap(context: StepContext): Promise<void> {
  const name = klusterletConfigName(context.run.to);
  // Read first: objects that a later migration creates or takes over meanwhile stay.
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
