/**
 * The simulated agents are independent test oracles: the only Drover code they use is the Kubernetes client. The
 * behavior of the Open Cluster Management and Ramen agents on a managed cluster, and its effect on data, is modeled on
 * those projects' sources alone, so that a misconception in Drover is not repeated here.
 */
import { dirname, join } from 'node:path';
import { openLocalCluster } from '../open-cluster.js';
import type { SimAgent, SimAgentContext } from './agent.js';
import type { HubLink } from './cache.js';
import { createClaimAgent } from './claims.js';
import { readSimConfig, type SimAgentsConfig, type SimHubConfig } from './config.js';
import { createGitopsAgent } from './gitops.js';
import { DEFAULT_SIM_SETTINGS, SimSettingsHolder, mergeSimSettings } from './settings.js';
import { createLeaseAgent, createLeaseController } from './lease.js';
import { createFenceAgent, createModeAgent } from './modes.js';
import { startSimServer } from './server.js';
import { createViewAgent } from './view.js';
import { SimStorage } from './volumes.js';
import { createVrgAgent } from './vrg/vrg.js';
import { createWorkAgent } from './work.js';
import { createClusterConfigAgent } from './cluster-config.js';
import { createSimOperator } from './operator.js';
import { createPolicyAgent } from './policy.js';
import { SimMover } from './volsync/mover.js';

/** Runs the simulator's hub process until the signal aborts. */
export async function runSimHub(
  configFile: string,
  signal: AbortSignal,
  log: SimAgentContext['log'],
): Promise<void> {
  const { hub, port, leaseMs } = await readSimConfig<SimHubConfig>(configFile);
  const agent = createLeaseController({ hub: await openLocalCluster(hub), log, leaseMs });
  await startSimServer(port, new SimSettingsHolder(DEFAULT_SIM_SETTINGS));
  await agent.run(signal);
}

/** Runs all agents of a managed cluster until the signal aborts. */
export async function runSimAgents(
  configFile: string,
  signal: AbortSignal,
  log: SimAgentContext['log'],
): Promise<void> {
  const config = await readSimConfig<SimAgentsConfig>(configFile);
  const settings = new SimSettingsHolder(mergeSimSettings(DEFAULT_SIM_SETTINGS, config.knobs));
  const { cluster, peer, volumes: folder, shared } = config;
  let onImageChange: (image: string) => void = () => undefined;
  const storage = await SimStorage.open({
    cluster,
    folder,
    shared,
    peer,
    settings,
    log,
    onChange: (image) => onImageChange(image),
  });
  const mover = new SimMover({ cluster, folder: join(dirname(folder), 'volsync'), peer, storage, settings });
  const own = await openLocalCluster(config.own);
  const operator = createSimOperator({ config, own, settings, log });
  const context: SimAgentContext = {
    config,
    cluster,
    own,
    mover,
    operator,
    hub: await openLocalCluster(config.hub),
    link: createHubLink(settings),
    settings,
    storage,
    log,
  };
  const claims = createClaimAgent(context, (claim) => vrgs.enqueueVrgs(claim));
  const vrgs = createVrgAgent(context, claims);
  onImageChange = (image) => {
    const claim = claims.findClaimOfImage(image);
    if (claim !== undefined) vrgs.enqueueVrgs(claim);
  };
  const agents: SimAgent[] = [
    storage,
    claims,
    operator,
    vrgs,
    createClusterConfigAgent(context),
    createPolicyAgent(context),
    createWorkAgent(context),
    createViewAgent(context),
    createLeaseAgent(context),
    createGitopsAgent(context),
    createModeAgent(context),
    createFenceAgent(context),
  ];
  await startSimServer(config.port, settings, { storage, mover });
  await Promise.all(agents.map((agent) => agent.run(signal)));
}

/** The link to the hub, which the `partition` setting cuts. */
const createHubLink = (settings: SimSettingsHolder): HubLink => ({
  get cut() {
    return settings.now.partition;
  },
  onCut: (listener) =>
    settings.onChange(() => {
      if (settings.now.partition) listener();
    }),
});
