/** The real gateway and event agents, connected by an in-memory broker into which a test can inject faults. */
import { decodeEvent, encodeMessage, type EventFields } from '../../../api/migration/event-codecs.js';
import type { EventProtocol } from '../../../api/migration/hub-link.js';
import { leaseName, leaseOf, pairResource } from '../../../api/migration/lease.js';
import type { Message, Role } from '../../../api/migration/messages.js';
import { HUB_ANNOTATIONS } from '../../../api/migration/names.js';
import { takeEvent, type Fate, type Inbound } from '../../../components/migration/gateway/inbound.js';
import { eventFor } from '../../../components/migration/gateway/outbound.js';
import { createEventAgent, resyncEvent } from '../../../components/migration/hub-agent/events/event-agent.js';
import type { HubReport } from '../../../workflows/migration/contract-events.js';
import { migrateByEvents } from '../../../workflows/migration/event-migrate.js';
import type { Run } from '../../../workflows/migration/run.js';
import { GLOBAL_SIGNER, HUBS, type World } from './world.js';

type Send = (event: EventFields) => Promise<void>;

export interface BrokerOptions {
  protocol?: EventProtocol;
  /** Returns the messages to deliver instead of this one. */
  carry?: (message: Message) => Message[];
  isAway?: () => boolean;
  /** Makes the agents behave like Global Hub's. */
  isOriginal?: boolean;
}

/**
 * Global Hub's agent remembers one migration and never repeats a stage. On a repeated order, its source agent reports
 * success with no details, even while it is still working, and its target agent does not respond.
 */
function withOriginalHabits(
  create: (send: Send) => (event: EventFields) => void,
  send: Send,
): (event: EventFields) => void {
  let current: string | undefined;
  const begun = new Set<string>();
  const agent = create((event) => {
    const said = decodeEvent(event);
    if (said?.kind === 'report' && said.findings.errMessage !== undefined)
      begun.delete(`${said.migrationId} ${said.stage}`);
    return send(event);
  });
  return (event) => {
    const order = decodeEvent(event);
    if (order?.kind !== 'order') return agent(event);
    const { migrationId, stage, role } = order;
    const answer = (errMessage?: string): void =>
      void send(
        encodeMessage(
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
    if (stage !== 'Rollbacking' && begun.has(`${migrationId} ${stage}`))
      return role === 'source' ? answer() : undefined;
    begun.add(`${migrationId} ${stage}`);
    agent(event);
  };
}

export function createBroker(
  world: World,
  {
    protocol = 'current',
    carry = (message) => [message],
    isAway = () => false,
    isOriginal,
  }: BrokerOptions = {},
) {
  const { clock } = world;
  const annotations = { [HUB_ANNOTATIONS.transport]: 'kafka', [HUB_ANNOTATIONS.protocol]: protocol };
  for (const name of Object.values(HUBS))
    world.global.edit('ManagedCluster', name, { metadata: { annotations } });
  const sent: Message[] = [];
  const fates: Fate[] = [];
  const reports: HubReport[] = [];
  const agents = new Map<unknown, (event: EventFields) => void>();
  const inbound: Inbound = {
    kube: world.global.client(),
    namespace: 'system',
    signal: (_, report) => Promise.resolve(reports.push(report)),
    relay: (event) => Promise.resolve(agents.get(event.subject)?.(event)),
  };
  const send: Send = async (event) => {
    const message = decodeEvent(event);
    if (message === undefined) throw new TypeError(`not a message: ${JSON.stringify(event)}`);
    if (isAway()) return;
    const id = String(sent.push(message));
    for (const carried of carry(message)) {
      const arriving = { ...encodeMessage(carried, protocol), id };
      if (carried.kind === 'order') agents.get(carried.receiver)?.(arriving);
      else fates.push(await takeEvent(inbound, arriving, message.sender));
    }
  };
  const start = (role: Role): void => {
    const create = (to: Send) => createEventAgent(world.agents[role], to);
    agents.set(HUBS[role], isOriginal === true ? withOriginalHabits(create, send) : create(send));
  };
  start('source');
  start('target');

  return {
    sent,
    fates,
    restart(role: Role): void {
      start(role);
      void send(resyncEvent(world.agents[role]));
    },
    decide: (epoch: Run) => {
      const run = epoch.input.voucher.value;
      reports.length = 0;
      world.global.remove({
        apiVersion: '',
        kind: 'Lease',
        namespace: 'system',
        name: leaseName(pairResource(run)),
      });
      world.global.create(leaseOf(pairResource(run), run, 'system'));
      return migrateByEvents(epoch, {
        reports,
        send:
          (dispatch) =>
          async ({ withinMs }) => {
            if (!isAway())
              return {
                ok: true,
                value: await send(
                  await eventFor(inbound, dispatch, { run, publicKeys: [GLOBAL_SIGNER.publicKey] }),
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
