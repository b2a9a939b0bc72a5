/**
 * Delivers the Secrets of S3 profiles to the clusters that need them (P21.5, P21.6). Clusters share a Secret's objects,
 * so every DRCluster computes the same complete list of recipients.
 */
import { NO_S3, RAMEN_LABELS } from '../../../api/placement/names.js';
import { PLACEMENT_RULE } from '../../../api/placement/placement-rule.js';
import type { RamenSettings } from '../../../api/placement/settings.js';
import type { DRCluster, DRPolicy } from '../../../api/placement/types.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import type { ClusterProblem } from '../../../workflows/placement/contract/cluster.js';
import type { PlacementHubClient } from '../hub.js';
import { operatorNamespaceOf } from '../cluster/operator-manifests.js';
import {
  findMissingDeliveryCrds,
  hubSecretTemplates,
  removeSecretDelivery,
  writeSecretDelivery,
  type SecretDelivery,
  type SecretDeliveryNames,
} from './secret-delivery.js';

const FINALIZER = 'drpolicies.ramendr.openshift.io/policy-protection';
const VELERO = { prefix: 'v', finalizer: `${FINALIZER}-velero`, key: 'ramengenerated' };
const RULE_PREFIX = 'plrule-';
const KEYS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'] as const;
/** OCM names the copy of a Policy `<namespace>.<name>` and uses that as a label value. */
const MAX_POLICY_NAME = 63;

type PlacementRule = KubeObject & { spec?: { clusters?: { name: string }[] } };
type Secret = KubeObject & { data?: Record<string, string> };

export interface S3SecretSources {
  settings: RamenSettings;
  policies: readonly DRPolicy[];
  drClusters: readonly DRCluster[];
}

/** Returns the clusters that need each Secret, and the profiles that a cluster needs but the settings lack. */
export function findSecretRecipients(
  cluster: string,
  { settings, policies, drClusters }: S3SecretSources,
): { recipients: Map<string, string[]>; unknownProfiles: string[] } {
  const recipients = new Map<string, string[]>();
  const unknown = new Set<string>();
  for (const { spec } of settings.deliversS3Secrets ? policies : [])
    for (const member of drClusters.filter(({ metadata }) => spec.drClusters.includes(metadata.name))) {
      const { s3ProfileName } = member.spec;
      const secret = settings.profiles.find((each) => each.s3ProfileName === s3ProfileName)?.s3SecretRef.name;
      if (secret !== undefined)
        recipients.set(secret, [...new Set([...(recipients.get(secret) ?? []), ...spec.drClusters])].sort());
      else if (s3ProfileName !== NO_S3 && spec.drClusters.includes(cluster)) unknown.add(s3ProfileName);
    }
  return { recipients, unknownProfiles: [...unknown] };
}

/** Reconciles the deliveries that a cluster needs or still receives. */
export async function reconcileS3Secrets(
  hub: PlacementHubClient,
  cluster: string,
  sources: S3SecretSources,
): Promise<ClusterProblem[]> {
  const { recipients, unknownProfiles } = findSecretRecipients(cluster, sources);
  const current = await listDeliveries(hub);
  const problems: ClusterProblem[] = unknownProfiles.map((name) => ({
    reason: 'S3ProfileNotFound',
    message: `Ramen's settings have no S3 profile ${name}, so its Secret cannot be delivered; add the profile`,
  }));
  const wanted = new Set<string>();
  for (const [secret, clusters] of recipients) {
    const policies = policyNamesOf(secret, sources.settings);
    for (const policy of policies) wanted.add(policy);
    const receivers = policies.flatMap((policy) => current.get(policy) ?? []);
    if (![...clusters, ...receivers].includes(cluster)) continue;
    const problem =
      findNameProblem(secret, policies, { namespace: hub.ramenNamespace, secrets: recipients }) ??
      (await deliverSecret(hub, { secret, clusters, current }, sources.settings));
    if (problem !== undefined && clusters.includes(cluster)) problems.push(problem);
  }
  // A Secret that seems unneeded may belong to a profile that was removed by mistake.
  if (unknownProfiles.length > 0) return problems;
  for (const [policy, clusters] of current)
    if (!wanted.has(policy) && clusters.includes(cluster)) await withdraw(hub, policy);
  return problems;
}

const policyNamesOf = (secret: string, { veleroNamespace }: RamenSettings): string[] =>
  veleroNamespace === undefined ? [secret] : [secret, VELERO.prefix + secret];

const namesOf = (namespace: string, policy: string): SecretDeliveryNames => ({
  namespace,
  policy,
  rule: RULE_PREFIX + policy,
  binding: `plbinding-${policy}`,
});

const secretKey = (hub: PlacementHubClient, name: string): ObjectKey => ({
  apiVersion: 'v1',
  kind: 'Secret',
  namespace: hub.ramenNamespace,
  name,
});

/** Returns the clusters of each existing delivery, by the name of its Policy. */
async function listDeliveries(hub: PlacementHubClient): Promise<Map<string, string[]>> {
  const rules = await hub.list<PlacementRule>(PLACEMENT_RULE, {
    namespace: hub.ramenNamespace,
    labelSelector: RAMEN_LABELS.createdByRamen,
  });
  return new Map(
    rules
      .filter(
        ({ metadata }) => metadata.name.startsWith(RULE_PREFIX) && metadata.ownerReferences === undefined,
      )
      .map(({ metadata, spec }) => [
        metadata.name.slice(RULE_PREFIX.length),
        (spec?.clusters ?? []).map(({ name }) => name),
      ]),
  );
}

function findNameProblem(
  secret: string,
  policies: readonly string[],
  { namespace, secrets }: { namespace: string; secrets: ReadonlyMap<string, unknown> },
): ClusterProblem | undefined {
  const invalid = (cause: string): ClusterProblem => ({
    reason: 'S3SecretInvalid',
    message: `Secret ${namespace}/${secret} cannot be delivered, because ${cause}; give it another name`,
  });
  if (policies.some((policy) => `${namespace}.${policy}`.length > MAX_POLICY_NAME))
    return invalid(`its Policy's namespace and name exceed ${MAX_POLICY_NAME - 1} characters`);
  const taken = policies.slice(1).find((policy) => secrets.has(policy));
  return taken === undefined
    ? undefined
    : invalid(`its Policy for Velero would replace that of Secret ${taken}`);
}

async function deliverSecret(
  hub: PlacementHubClient,
  delivery: { secret: string; clusters: string[]; current: ReadonlyMap<string, string[]> },
  settings: RamenSettings,
): Promise<ClusterProblem | undefined> {
  const { secret: name, clusters, current } = delivery;
  const where = `Secret ${hub.ramenNamespace}/${name}`;
  const missingCrd = (cause: string): ClusterProblem => ({
    reason: 'MissingCRD',
    message: `${where} cannot be delivered: ${cause}`,
  });
  // Checked first, so that the Secret gets no finalizer for a delivery that cannot exist.
  const missing = await findMissingDeliveryCrds(hub);
  if (missing !== undefined) return missingCrd(missing);
  const found = await hub.get<Secret>(secretKey(hub, name));
  if (found?.metadata.deletionTimestamp !== undefined)
    for (const policy of policyNamesOf(name, settings)) await withdraw(hub, policy);
  if (found === undefined || found.metadata.deletionTimestamp !== undefined)
    return { reason: 'S3SecretNotFound', message: `${where} of an S3 profile does not exist; create it` };
  // Delivering it would replace the working keys on the clusters with empty ones.
  if (KEYS.some((key) => !found.data?.[key]))
    return { reason: 'S3SecretInvalid', message: `${where} lacks ${KEYS.join(' or ')}; set both` };
  const finalizers = settings.veleroNamespace === undefined ? [FINALIZER] : [FINALIZER, VELERO.finalizer];
  const held = await setFinalizers(hub, found, [
    ...new Set([...(found.metadata.finalizers ?? []), ...finalizers]),
  ]);
  for (const secret of buildClusterSecrets(name, settings, hub.ramenNamespace)) {
    const listed = current.get(secret.name) ?? [];
    const result = await writeSecretDelivery(hub, {
      names: namesOf(hub.ramenNamespace, secret.name),
      clusters: [...listed].sort().join() === clusters.join() ? listed : clusters,
      secret,
      configurationPolicy: { name: `cfg-policy-${secret.name}`, severity: 'high' },
      trigger: held.metadata.resourceVersion ?? '',
    });
    if (result.kind === 'MissingCrd') return missingCrd(result.message);
    if ('message' in result) return { reason: result.kind, message: result.message };
  }
  return undefined;
}

/** The Secret for Ramen's operator, and the credentials file that the cluster derives from it for Velero. */
function buildClusterSecrets(
  name: string,
  settings: RamenSettings,
  hubNamespace: string,
): SecretDelivery['secret'][] {
  const namespace = operatorNamespaceOf(settings, hubNamespace);
  const own = { namespace, name, data: hubSecretTemplates({ namespace: hubNamespace, name }, KEYS) };
  if (settings.veleroNamespace === undefined) return [own];
  const values = KEYS.map(
    (key) => `((lookup "v1" "Secret" "${namespace}" "${name}").data.${key} | base64dec)`,
  );
  const file = String.raw`[default]\n  aws_access_key_id = %s\n  aws_secret_access_key = %s\n`;
  const data = { [VELERO.key]: `{{ (printf "${file}" ${values.join(' ')}) | base64enc }}` };
  return [own, { namespace: settings.veleroNamespace, name: VELERO.prefix + name, data }];
}

/** Ends a delivery. The finalizer goes first, because only the PlacementRule leads back to it after a crash. */
async function withdraw(hub: PlacementHubClient, policy: string): Promise<void> {
  await removeFinalizer(hub, policy, FINALIZER);
  if (policy.startsWith(VELERO.prefix) && policy !== VELERO.prefix)
    await removeFinalizer(hub, policy.slice(VELERO.prefix.length), VELERO.finalizer);
  await removeSecretDelivery(hub, namesOf(hub.ramenNamespace, policy));
}

async function removeFinalizer(hub: PlacementHubClient, name: string, finalizer: string): Promise<void> {
  const secret = await hub.get<Secret>(secretKey(hub, name));
  if (secret === undefined) return;
  await setFinalizers(
    hub,
    secret,
    (secret.metadata.finalizers ?? []).filter((each) => each !== finalizer),
  );
}

async function setFinalizers(hub: PlacementHubClient, secret: Secret, finalizers: string[]): Promise<Secret> {
  const { name, resourceVersion, finalizers: before = [] } = secret.metadata;
  if (before.join() === finalizers.join()) return secret;
  return hub.kube.patch(
    secretKey(hub, name),
    { metadata: { resourceVersion, finalizers } },
    { kind: 'merge' },
  );
}
