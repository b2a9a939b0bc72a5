/**
 * Compares a migration's results with the state of the hubs and the simulator. Object names are spelled out here, not
 * imported from the product.
 */
import type { ClusterResults } from '../../../api/migration/stages.js';
import type { KubeClient } from '../../../kube/client.js';
import type { HubSimulatorState } from '../../../local/hubs/simulator/run.js';
import {
  ADDON_CONFIG,
  HUB_TYPES,
  MANAGED_ACCOUNT,
  type SimulatedObjects,
} from '../../../local/hubs/simulator/world.js';

type Reader = Pick<KubeClient, 'get' | 'list'>;

export interface MigrationAuditInput {
  name: string;
  from: string;
  to: string;
  global: Reader;
  source: Reader;
  target: Reader;
  oracle: Pick<HubSimulatorState, 'clusters' | 'violations'>;
  results: ClusterResults;
  /** The entries of the migration's accept annotation. */
  accept: readonly string[];
}

const TRACES = /dr\.bkbcs|\/migrating|disable-auto-import|"migration-/;
const RBAC = 'rbac.authorization.k8s.io/v1';

/** Returns the violations after a migration that should have left nothing pending. */
export async function auditMigration(input: MigrationAuditInput): Promise<string[]> {
  const clusters = await Promise.all(
    Object.keys(input.results).flatMap((name) => [auditCluster(input, name), findLosses(input, name)]),
  );
  return [
    ...(clusters.length === 0 ? ['there are no results'] : clusters.flat()),
    ...(await findLeftovers(input)),
  ];
}

async function auditCluster(
  { from, to, source, target, oracle, results }: MigrationAuditInput,
  name: string,
): Promise<string[]> {
  const result = results[name]?.result ?? '';
  const [hub, here, there] = result === 'Migrated' ? [to, target, source] : [from, source, target];
  const cluster = await here.get<SimulatedObjects['cluster']>({ ...HUB_TYPES.cluster, name });
  const findings = [
    result.endsWith('Pending') && JSON.stringify(results[name]),
    oracle.violations[name],
    oracle.clusters[name] !== hub && `its klusterlet is on ${oracle.clusters[name]}`,
    cluster?.spec.hubAcceptsClient !== true && `${hub} does not accept it`,
    (await there.get({ ...HUB_TYPES.cluster, name })) && 'the other hub still has it',
    !(await here.get({ ...ADDON_CONFIG, namespace: name, name })) && 'its KlusterletAddonConfig is missing',
    TRACES.test(JSON.stringify(cluster?.metadata.annotations ?? {})) &&
      `leftover annotations: ${JSON.stringify(cluster?.metadata.annotations)}`,
  ];
  return findings
    .filter((finding) => typeof finding === 'string')
    .map((finding) => `${name} (${result}): ${finding}`);
}

/**
 * Finds what a migrated cluster has lost without consent. The simulator leaves a user's ManifestWorks on the source, and
 * tests name a cluster's own KlusterletConfig after the cluster.
 */
async function findLosses(
  { from, source, target, results, accept }: MigrationAuditInput,
  name: string,
): Promise<string[]> {
  if (results[name]?.result !== 'Migrated') return [];
  const accepts = (reason: string): boolean =>
    [name, from].some((one) => accept.includes(`${reason}:${one}`));
  const listWorks = async (hub: Reader): Promise<string[]> =>
    (await hub.list(HUB_TYPES.work, { namespace: name })).items.map(({ metadata }) => metadata.name);
  const [before, after] = await Promise.all([listWorks(source), listWorks(target)]);
  const cluster = await target.get<SimulatedObjects['cluster']>({ ...HUB_TYPES.cluster, name });
  const config = { ...HUB_TYPES.config, name };
  const hasLostConfig =
    (await source.get(config)) !== undefined &&
    ((await target.get(config)) === undefined ||
      cluster?.metadata.annotations?.['agent.open-cluster-management.io/klusterlet-config'] !== name);
  return [
    ...(accepts('WorksStayBehind')
      ? []
      : before.filter((work) => !after.includes(work)).map((work) => `ManifestWork ${work}`)),
    ...(hasLostConfig && !accepts('KlusterletSettingsStayBehind') ? ['its KlusterletConfig'] : []),
  ].map((lost) => `${name} (Migrated): it has lost ${lost}`);
}

async function findLeftovers({ name, to, global, source, target }: MigrationAuditInput): Promise<string[]> {
  const objects = await Promise.all([
    global.get({ ...MANAGED_ACCOUNT, namespace: to, name }),
    source.get({ ...HUB_TYPES.secret, namespace: 'multicluster-engine', name: `bootstrap-${to}` }),
    source.get({ ...HUB_TYPES.config, name: `migration-${to}` }),
    target.get({ apiVersion: RBAC, kind: 'ClusterRole', name: `global-hub-migration-${name}-sar` }),
    ...['sar', 'registration'].map((end) =>
      target.get({
        apiVersion: RBAC,
        kind: 'ClusterRoleBinding',
        name: `global-hub-migration-${name}-${end}`,
      }),
    ),
  ]);
  const manager = await target.get<SimulatedObjects['manager']>({
    ...HUB_TYPES.manager,
    name: 'cluster-manager',
  });
  const settings = JSON.stringify({
    ...manager?.spec.registrationConfiguration,
    ...manager?.metadata.annotations,
  });
  return [
    ...objects.flatMap((object) =>
      object === undefined ? [] : [`${object.kind} ${object.metadata.name} was left behind`],
    ),
    ...(settings === '{}' ? [] : [`the ClusterManager still has ${settings}`]),
  ];
}
