/** Runs hubs alongside the local control plane, which acts as their global hub. */
import { join } from 'node:path';
import { GROUP } from '../../api/core/group.js';
import type { KubeClient } from '../../kube/client.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { readMigrationTokenKeys } from '../../activities/migration/shared/token-keys.js';
import { packageRoot } from '../../runtime/package-root.js';
import { applyMissingCrds, applyObject, readObjects } from '../apply.js';
import type { ControlPlaneOptions } from '../control-plane/options.js';
import type { DataPaths } from '../data/paths.js';
import { awaitAllOrThrow, type LocalProgress } from '../progress.js';
import type { ProcessRunner } from '../processes/runner.js';
import {
  writePrivateFileAtomically,
  type HubsOptions,
  type PortName,
  type LocalState,
} from '../data/state.js';
import { systemNamespace } from '../control-plane/system-namespace.js';
import { transportFile, writeTransportFiles } from './events.js';
import { startLocalHub, writeAccountKubeconfig, type LocalHub } from './hub.js';
import { startKafka } from './kafka.js';
import {
  AGENT_NAMESPACE,
  buildGlobalHubCrds,
  buildGlobalHubObjects,
  buildHubRegistration,
} from './objects.js';
import { ensureHubComponent, toFlagArgs } from './components.js';
import type { SimulatorConfig } from './simulator/run.js';
import { HUB_TYPES, setSimulatedConditions, type SimulatedObject } from './simulator/world.js';

/** The running global hub, including its Temporal server. */
export interface LocalGlobalHub extends ControlPlaneOptions {
  ports: Record<PortName, number>;
  admin: KubeClient;
  runner: ProcessRunner;
  /** The TEMPORAL_* variables. */
  temporal: Record<string, string>;
  progress: LocalProgress;
  signal: AbortSignal | undefined;
}

/** These names are taken by the managed clusters for placements, whose folders are in the same directory. */
const RESERVED = ['east', 'west'];

/**
 * Returns the hubs that a data directory should have: the running ones plus the requested ones.
 *
 * @throws Error if a name is invalid, or if the environment uses the user's own cluster
 */
export function chooseHubs(state: LocalState, requested: HubsOptions | undefined): HubsOptions | undefined {
  const running = Object.keys(state.processes).length > 0 ? state.hubs : undefined;
  if (requested === undefined) return running;
  if (state.mode.cluster !== 'embedded')
    throw new Error('hubs can be started only with the local control plane');
  const invalid = requested.names.find(
    (name) => !/^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$/.test(name) || RESERVED.includes(name),
  );
  if (invalid !== undefined)
    throw new Error(
      `"${invalid}" is not a valid hub name: use up to 40 lowercase letters, digits and "-", and neither ${RESERVED.join(' nor ')}`,
    );
  return { ...requested, names: [...new Set([...(running?.names ?? []), ...requested.names])] };
}

/** Starts any hubs, agents and simulator that are not running, and makes the global hub trust the agents. */
export async function startLocalHubs(global: LocalGlobalHub, options: HubsOptions): Promise<void> {
  const { admin, paths, ports } = global;
  const portOwners = new Map(Object.values(ports).map((port) => [port, 'the global hub']));
  const starts = options.names.map((name) => startLocalHub(name, global, portOwners));
  const { transport = 'native', kafkaConfigs } = options;
  const topics = ['gh-migration', ...options.names.map((name) => `gh-status.${name}`)];
  await awaitAllOrThrow([
    ...starts,
    prepareGlobalHub(admin),
    ...(transport === 'kafka' && kafkaConfigs === undefined ? [startKafka(global, topics)] : []),
  ]);
  const hubs = await Promise.all(starts);
  await writeTransportFiles(global, hubs);
  const events = (party: string, of: DataPaths): Record<string, string> => ({
    [`${transport}-config`]:
      kafkaConfigs === undefined ? transportFile(of, transport) : join(kafkaConfigs, `${party}.json`),
  });
  const tokenKeysFile = join(paths.data, 'voucher-keys');
  await writePrivateFileAtomically(
    tokenKeysFile,
    (await readMigrationTokenKeys(admin, { namespace: systemNamespace, create: true })).publicKeys.join('\n'),
  );
  const native = { global: (await readClusterUid(admin)).slice(0, 8), 'voucher-keys': tokenKeysFile };
  const simulator: SimulatorConfig = {
    port: ports.hubSimulator,
    global: paths.kubeconfig,
    hubs: Object.fromEntries(hubs.map((hub) => [hub.name, hub.paths.kubeconfig])),
  };
  await awaitAllOrThrow([
    ensureHubComponent(global, 'hubSimulator', {
      args: [JSON.stringify(simulator)],
      port: ports.hubSimulator,
    }),
    ...(transport === 'native' ? [] : [startGateway(global, { ...native, ...events('global-hub', paths) })]),
    ...hubs.map(async (hub) => {
      const args = toFlagArgs({
        hub: hub.name,
        kubeconfig: hub.agentKubeconfig,
        namespace: AGENT_NAMESPACE,
        'health-port': hub.ports.hubAgent,
        transport,
        ...(transport === 'native' ? native : events(hub.name, hub.paths)),
      });
      await ensureHubComponent(hub, 'hubAgent', { args, env: global.temporal, port: hub.ports.hubAgent });
      await registerHub(admin, hub, options);
    }),
  ]);
}

async function startGateway(global: LocalGlobalHub, settings: Record<string, string>): Promise<void> {
  const { paths, ports, admin, temporal } = global;
  const kubeconfig = await writeAccountKubeconfig(paths, admin.server, {
    namespace: systemNamespace,
    name: 'drover-migration',
  });
  await ensureHubComponent(global, 'gateway', {
    args: toFlagArgs({ ...settings, kubeconfig, 'health-port': ports.gateway }),
    env: temporal,
    port: ports.gateway,
  });
}

async function prepareGlobalHub(admin: KubeClient): Promise<void> {
  const deploy = join(packageRoot(), 'deploy');
  await applyMissingCrds(admin, [
    ...buildGlobalHubCrds(),
    ...(await readObjects(join(deploy, 'crds', 'migration'))),
  ]);
  for (const object of [...buildGlobalHubObjects(), ...(await readObjects(join(deploy, 'migration')))])
    await applyObject(admin, object);
}

async function registerHub(
  global: KubeClient,
  { name, admin }: LocalHub,
  { transport = 'native', protocol = 'current' }: HubsOptions,
): Promise<void> {
  const secret = await admin.get<SimulatedObject>({
    ...HUB_TYPES.secret,
    namespace: AGENT_NAMESPACE,
    name: 'drover-hub-agent',
  });
  const annotations = {
    [`${GROUP}/hub-key`]: atob(secret?.data?.public ?? ''),
    [`${GROUP}/hub-transport`]: transport,
    [`${GROUP}/hub-protocol`]: protocol,
  };
  for (const object of buildHubRegistration(name, { url: admin.server, annotations }))
    await applyObject(global, object);
  const hub = await global.get<SimulatedObject>({ ...HUB_TYPES.cluster, name });
  if (hub !== undefined)
    await setSimulatedConditions({ api: global }, hub, { ManagedClusterConditionAvailable: 'True' });
}
