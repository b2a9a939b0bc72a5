/** The hub agent executes migration steps on one hub. */
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { runProgram, type ProgramContext } from '../../../runtime/run-program.js';
import { openSatellite } from '../shared/satellite.js';
import { HUB_AGENT, type AgentConfig } from './config.js';
import { openHub } from './open-hub.js';
import { serveTasks } from './serve-tasks.js';

async function run(context: ProgramContext<AgentConfig>): Promise<void> {
  const { config, log } = context;
  const satellite = await openSatellite('hub-agent', context);
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), {
    onExchange: satellite.metrics.onExchange,
  });
  const hub = await satellite.waitFor('the hub', () => openHub(config, { kube, log }));
  // Imported lazily, so that a native agent never loads the Kafka client.
  const serve =
    config.transport === 'native' ? serveTasks : (await import('./events/serve-events.js')).serveEvents;
  await serve(hub, satellite, context);
}

await runProgram({ program: HUB_AGENT, component: 'hub-agent', run });
