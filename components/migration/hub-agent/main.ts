/** The hub agent executes migration steps on one hub. */
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { runComponent, type ComponentContext } from '../../../runtime/run-program.js';
import { startRemoteComponent } from '../shared/remote-component.js';
import { HUB_AGENT, type HubAgentConfig } from './config.js';
import { openAgentHub } from './open-hub.js';
import { serveTemporalTasks } from './serve-tasks.js';

async function run(context: ComponentContext<HubAgentConfig>): Promise<void> {
  const { config, log } = context;
  const component = await startRemoteComponent('hub-agent', context);
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), {
    onExchange: component.metrics.onExchange,
  });
  const hub = await component.waitFor('the hub', () => openAgentHub(config, { kube, log }));
  // Imported lazily, so that a native agent never loads the Kafka client.
  const serve =
    config.transport === 'native'
      ? serveTemporalTasks
      : (await import('./events/serve-events.js')).serveCloudEvents;
  await serve(hub, component, context);
}

await runComponent({ program: HUB_AGENT, component: 'hub-agent', run });
