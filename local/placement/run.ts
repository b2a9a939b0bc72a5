/**
 * The simulated agents are independent test oracles: the only Drover code they use is the Kubernetes client. The
 * behavior of the Open Cluster Management and Ramen agents on a managed cluster, and its effect on data, is modeled on
 * those projects' sources alone, so that a misconception in Drover is not repeated here.
 */
import { openOwnCluster } from '../open-cluster.js';
import type { Agent, Surroundings } from './agent.js';
import type { Link } from './cache.js';
import { createClaimAgent } from './claims.js';
import { readConfig, type AgentsConfig, type HubConfig } from './config.js';
import { createGitopsAgent } from './gitops.js';
import { DEFAULT_KNOBS, KnobBoard, turn } from './knobs.js';
import { createLeaseAgent, createLeaseController } from './lease.js';
import { createFenceAgent, createModeAgent } from './modes.js';
import { serve } from './server.js';
import { createViewAgent } from './view.js';
import { Storage } from './volumes.js';
import { createVrgAgent } from './vrg.js';
import { createWorkAgent } from './work.js';

/** Runs the simulator's hub process until the signal aborts. */
export async function runHub(
  configFile: string,
  signal: AbortSignal,
  log: Surroundings['log'],
): Promise<void> {
  const { hub, port, leaseMs } = await readConfig<HubConfig>(configFile);
  const agent = createLeaseController({ hub: await openOwnCluster(hub), log, leaseMs });
  await serve(port, new KnobBoard(DEFAULT_KNOBS));
  await agent.run(signal);
}

/** Runs all agents of a managed cluster until the signal aborts. */
export async function runAgents(
  configFile: string,
  signal: AbortSignal,
  log: Surroundings['log'],
): Promise<void> {
  const config = await readConfig<AgentsConfig>(configFile);
  const knobs = new KnobBoard(turn(DEFAULT_KNOBS, config.knobs));
  const { cluster, peer, volumes: folder, shared } = config;
  let nudge: (image: string) => void = () => undefined;
  const storage = await Storage.open({
    cluster,
    folder,
    shared,
    peer,
    knobs,
    log,
    onChange: (image) => nudge(image),
  });
  const at: Surroundings = {
    config,
    cluster,
    own: await openOwnCluster(config.own),
    hub: await openOwnCluster(config.hub),
    link: linkOf(knobs),
    knobs,
    storage,
    log,
  };
  const claims = createClaimAgent(at);
  const vrgs = createVrgAgent(at, claims);
  nudge = vrgs.nudge;
  const agents: Agent[] = [
    storage,
    claims,
    vrgs,
    createWorkAgent(at),
    createViewAgent(at),
    createLeaseAgent(at),
    createGitopsAgent(at),
    createModeAgent(at),
    createFenceAgent(at),
  ];
  await serve(config.port, knobs, storage);
  await Promise.all(agents.map((agent) => agent.run(signal)));
}

/** The link to the hub, which the `partition` setting cuts. */
const linkOf = (knobs: KnobBoard): Link => ({
  get cut() {
    return knobs.now.partition;
  },
  onCut: (listener) =>
    knobs.onChange(() => {
      if (knobs.now.partition) listener();
    }),
});
