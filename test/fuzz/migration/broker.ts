/** The real gateway and event agents, connected by an in-memory broker into which a test can inject faults. */
import {
  decodeMigrationEvent,
  encodeMigrationMessage,
  type EventFields,
} from '../../../api/migration/event-codecs.js';
import type { EventProtocol } from '../../../api/migration/hub-link.js';
import { migrationLeaseName, buildMigrationLease, hubPairResource } from '../../../api/migration/lease.js';
import type { MigrationMessage, HubRole } from '../../../api/migration/messages.js';
import { HUB_ANNOTATIONS } from '../../../api/migration/names.js';
import {
  routeInboundEvent,
  type InboundEventOutcome,
  type InboundEventDeps,
} from '../../../components/migration/gateway/inbound.js';
import { buildOrderEvent } from '../../../components/migration/gateway/outbound.js';
import {
  createEventAgent,
  buildResyncEvent,
} from '../../../components/migration/hub-agent/events/event-agent.js';
import type { HubReport } from '../../../workflows/migration/contract-events.js';
import { migrateByEvents } from '../../../workflows/migration/event-migrate.js';
import type { MigrationRunContext } from '../../../workflows/migration/run.js';
import { GLOBAL_SIGNER, HUBS, type InMemoryHubs } from './world.js';

type Send = (event: EventFields) => Promise<void>;

export interface BrokerOptions {
  protocol?: EventProtocol;
  /** Returns the messages to deliver instead of this one. */
  deliver?: (message: MigrationMessage) => MigrationMessage[];
  isDown?: () => boolean;
  /** Makes the agents behave like Global Hub's. */
  mimicsGlobalHub?: boolean;
}

/**
 * Global Hub's agent remembers one migration and never repeats a stage. On a repeated order, its source agent reports
 * success with no details, even while it is still working, and its target agent does not respond. The source's
 * report of a successful rollback still has the errors of its earlier polls.
 */
function withGlobalHubBehavior(
  create: (send: Send) => (event: EventFields) => void,
  send: Send,
): (event: EventFields) => void {
  let current: string | undefined;
  const started = new Set<string>();
  const agent = create((event) => {
    const message = decodeMigrationEvent(event);
    if (message?.kind !== 'report') return send(event);
    if (message.findings.errMessage !== undefined) started.delete(`${message.migrationId} ${message.stage}`);
    else if (message.stage === 'Rollbacking' && message.sender === HUBS.source)
      return send({
        ...event,
        data: { ...(event.data as object), clusterErrors: { a: 'it is not available' } },
      });
    return send(event);
  });
  return (event) => {
    const order = decodeMigrationEvent(event);
    if (order?.kind !== 'order') return agent(event);
    const { migrationId, stage, role } = order;
    const answer = (errMessage?: string): void =>
      void send(
        encodeMigrationMessage(
          {
            ...order,
            kind: 'report',
            sender: order.receiver,
            receiver: order.sender,
            findings: { errMessage },
          },
          'current',
        ),
      );
    if (current === undefined || stage === 'Validating') current = migrationId;
    if (current !== migrationId) return answer('another migration is expected');
    if (stage !== 'Rollbacking' && started.has(`${migrationId} ${stage}`))
      return role === 'source' ? answer() : undefined;
    started.add(`${migrationId} ${stage}`);
    agent(event);
  };
}

export function createBroker(
  world: InMemoryHubs,
  {
    protocol = 'current',
    deliver = (message) => [message],
    isDown = () => false,
    mimicsGlobalHub,
  }: BrokerOptions = {},
) {
  const { clock } = world;
  const annotations = { [HUB_ANNOTATIONS.transport]: 'kafka', [HUB_ANNOTATIONS.protocol]: protocol };
  for (const name of Object.values(HUBS))
    world.global.edit('ManagedCluster', name, { metadata: { annotations } });
  const sent: MigrationMessage[] = [];
  const fates: InboundEventOutcome[] = [];
  const reports: HubReport[] = [];
  const agents = new Map<unknown, (event: EventFields) => void>();
  const inbound: InboundEventDeps = {
    kube: world.global.client(),
    namespace: 'system',
    signal: (_, report) => Promise.resolve(reports.push(report)),
    relay: (event) => Promise.resolve(agents.get(event.subject)?.(event)),
  };
  const send: Send = async (event) => {
    const message = decodeMigrationEvent(event);
    if (message === undefined) throw new TypeError(`not a message: ${JSON.stringify(event)}`);
    if (isDown()) return;
    const id = String(sent.push(message));
    for (const delivered of deliver(message)) {
      const arriving = { ...encodeMigrationMessage(delivered, protocol), id };
      if (delivered.kind === 'order') agents.get(delivered.receiver)?.(arriving);
      else fates.push(await routeInboundEvent(inbound, arriving, message.sender));
    }
  };
  const start = (role: HubRole): void => {
    const create = (to: Send) => createEventAgent(world.agents[role], to);
    agents.set(HUBS[role], mimicsGlobalHub === true ? withGlobalHubBehavior(create, send) : create(send));
  };
  start('source');
  start('target');

  return {
    sent,
    fates,
    restart(role: HubRole): void {
      start(role);
      void send(buildResyncEvent(world.agents[role]));
    },
    decide: (epoch: MigrationRunContext) => {
      const run = epoch.input.voucher.value;
      reports.length = 0;
      world.global.remove({
        apiVersion: '',
        kind: 'Lease',
        namespace: 'system',
        name: migrationLeaseName(hubPairResource(run)),
      });
      world.global.create(buildMigrationLease(hubPairResource(run), run, 'system'));
      return migrateByEvents(epoch, {
        reports,
        reportsEveryBlock: () => true,
        send:
          (dispatch) =>
          async ({ withinMs }) => {
            if (!isDown())
              return {
                ok: true,
                value: await send(
                  await buildOrderEvent(inbound, dispatch, { run, publicKeys: [GLOBAL_SIGNER.publicKey] }),
                ),
              };
            await clock.sleep(withinMs);
            return { ok: false, failure: { reason: 'Timeout', message: 'no broker' } };
          },
        async until(test, ms) {
          for (const end = clock.now() + ms; !test() && clock.now() < end;)
            await clock.sleep(Math.min(1000, end - clock.now()));
        },
      });
    },
  };
}
