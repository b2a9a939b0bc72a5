/** The gateway sends the orders of runs as CloudEvents, and converts agent reports into signals (M9.1). */
import { Client } from '@temporalio/client';
import { Counter } from 'prom-client';
import { verifyMigrationToken, MigrationRejectedError } from '../../../api/migration/signed-token.js';
import { createWorkflows } from '../../../temporal/workflows.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { ownNamespace } from '../../../kube/own-namespace.js';
import { createStepErrorClassifier } from '../../../activities/migration/shared/step-errors.js';
import { SendRejectedError } from '../shared/events/channel.js';
import { readPublicKeys } from '../shared/options.js';
import { runComponent, type ComponentContext } from '../../../runtime/run-program.js';
import { startRemoteComponent } from '../shared/remote-component.js';
import { connectRemoteComponent, serveActivities } from '../shared/remote-worker.js';
import { createStepActivity } from '../../../activities/migration/shared/step-activity.js';
import { HUB_REPORT, type SendEventInput } from '../../../workflows/migration/contract-events.js';
import type { MigrationTask } from '../../../workflows/migration/contract-steps.js';
import { gatewayQueue, migrationWorkflowIdForms } from '../../../workflows/migration/contract.js';
import { openGatewayChannels, type GatewayChannels } from './channels.js';
import { GATEWAY, type GatewayConfig } from './config.js';
import { routeInboundEvent, type InboundEventDeps } from './inbound.js';
import { buildOrderEvent } from './outbound.js';

async function run(context: ComponentContext<GatewayConfig>): Promise<void> {
  const { config, log, stopped } = context;
  const { global: cluster = '' } = config;
  const component = await startRemoteComponent('gateway', context);
  const { registry, onExchange } = component.metrics;
  const events = new Counter({
    name: 'drover_gateway_events_total',
    help: 'Number of events, by outcome.',
    labelNames: ['fate'],
    registers: [registry],
  });
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), { onExchange });
  const temporal = await connectRemoteComponent(component, context);
  const workflows = createWorkflows(new Client(temporal));
  const inbound: InboundEventDeps = {
    kube,
    namespace: await ownNamespace(config.namespace),
    signal: (live, report) =>
      Promise.all(
        migrationWorkflowIdForms(cluster, live, live.epoch).map((id) =>
          workflows.signal(id, HUB_REPORT, report),
        ),
      ),
    // A bundle that cannot be relayed is dropped, and the next round replaces it. It must not block the reports behind
    // it.
    relay: (event) =>
      channels
        .send('http', event)
        .catch((error: Error) => log.warn(`cannot relay a bundle: ${error.message}`)),
  };
  const channels: GatewayChannels = await openGatewayChannels(config, {
    component,
    kube,
    log,
    async onEvent(event, sender) {
      const outcome = await routeInboundEvent(inbound, event, sender);
      events.inc({ fate: outcome });
      log.info({ sender, fate: outcome }, 'event received');
    },
  });
  const sendEvent = createStepActivity(
    async (task: MigrationTask & SendEventInput, { workflowId }) => {
      const publicKeys = readPublicKeys(config['voucher-keys']);
      const verifiedRun = verifyMigrationToken(task.voucher, { publicKeys, workflowId, now: kube.now() });
      await channels.send(
        verifiedRun.events?.transport,
        await buildOrderEvent(inbound, task, { run: verifiedRun, publicKeys }),
      );
      events.inc({ fate: 'sent' });
      log.info({ workflowId, role: task.role, stage: task.stage }, 'event sent');
    },
    createStepErrorClassifier({
      now: Date.now,
      isFinal: (error) => error instanceof MigrationRejectedError || error instanceof SendRejectedError,
    }),
  );
  await serveActivities(component, {
    temporal,
    queues: [gatewayQueue(cluster)],
    activities: { sendEvent },
    stopped,
  });
  await channels.close();
}

await runComponent({ program: GATEWAY, component: 'gateway', run });
