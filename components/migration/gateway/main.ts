/** The gateway sends the orders of runs as CloudEvents, and converts agent reports into signals (M9.1). */
import { Client } from '@temporalio/client';
import { Counter } from 'prom-client';
import { openVoucher, Refused } from '../../../api/migration/voucher.js';
import { createWorkflows } from '../../../client/runs/workflows.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { ownNamespace } from '../../../kube/own-namespace.js';
import { createErrorJudge } from '../shared/step-errors.js';
import { SendRefused } from '../shared/events/channel.js';
import { readPublicKeys } from '../shared/options.js';
import { runProgram, type ProgramContext } from '../../../runtime/run-program.js';
import { openSatellite } from '../shared/satellite.js';
import { connectSatellite, serveActivities } from '../shared/satellite-worker.js';
import { stepActivity } from '../shared/step-activity.js';
import { HUB_REPORT, type Dispatch } from '../../../workflows/migration/contract-events.js';
import type { Task } from '../../../workflows/migration/contract-steps.js';
import { gatewayQueue, migrationWorkflowId } from '../../../workflows/migration/contract.js';
import { openChannels, type Channels } from './channels.js';
import { GATEWAY, type GatewayConfig } from './config.js';
import { takeEvent, type Inbound } from './inbound.js';
import { eventFor } from './outbound.js';

async function run(context: ProgramContext<GatewayConfig>): Promise<void> {
  const { config, log, stopped } = context;
  const { global: cluster = '' } = config;
  const satellite = await openSatellite('gateway', context);
  const { registry, onExchange } = satellite.metrics;
  const events = new Counter({
    name: 'drover_gateway_events_total',
    help: 'Number of events, by outcome.',
    labelNames: ['fate'],
    registers: [registry],
  });
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), { onExchange });
  const temporal = await connectSatellite(satellite, context);
  const workflows = createWorkflows(new Client(temporal));
  const inbound: Inbound = {
    kube,
    namespace: await ownNamespace(config.namespace),
    signal: (live, report) =>
      workflows.signal(migrationWorkflowId(cluster, live, live.epoch), HUB_REPORT, report),
    // A bundle that cannot be relayed is dropped, and the next round replaces it. It must not block the reports behind
    // it.
    relay: (event) =>
      channels
        .send('http', event)
        .catch((error: Error) => log.warn(`cannot relay a bundle: ${error.message}`)),
  };
  const channels: Channels = await openChannels(config, {
    satellite,
    log,
    async take(event, sender) {
      const fate = await takeEvent(inbound, event, sender);
      events.inc({ fate });
      log.info({ sender, fate }, 'event received');
    },
  });
  const sendEvent = stepActivity(
    async (task: Task & Dispatch, { workflowId }) => {
      const publicKeys = readPublicKeys(config['voucher-keys']);
      const vouched = openVoucher(task.voucher, { publicKeys, workflowId, now: kube.now() });
      await channels.send(
        vouched.events?.transport,
        await eventFor(inbound, task, { run: vouched, publicKeys }),
      );
      events.inc({ fate: 'sent' });
      log.info({ workflowId, role: task.role, stage: task.stage }, 'event sent');
    },
    createErrorJudge({
      now: Date.now,
      isFinal: (error) => error instanceof Refused || error instanceof SendRefused,
    }),
  );
  await serveActivities(satellite, {
    temporal,
    queues: [gatewayQueue(cluster)],
    activities: { sendEvent },
    stopped,
  });
  await channels.close();
}

await runProgram({ program: GATEWAY, component: 'gateway', run });
