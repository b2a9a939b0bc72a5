/**
 * An agent that receives CloudEvents. Its progress is stored on the hub, so it can execute a repeated order again, and
 * a restart loses only the wait for bundles. If an order is repeated while it is still running, the running work
 * answers it (M9.6).
 */
import {
  decodeMigrationEvent,
  encodeMigrationMessage,
  protocolOfEventType,
  type EventFields,
} from '../../../../api/migration/event-codecs.js';
import type { EventProtocol } from '../../../../api/migration/hub-link.js';
import {
  GLOBAL_HUB,
  type ClusterBundle,
  type StageFindings,
  type StageOrder,
  type HubRole,
} from '../../../../api/migration/messages.js';
import type { AgentHub } from '../hub.js';
import { findingsFromTallies, type OrderContext } from './order-context.js';
import { SOURCE_STAGES } from './source-stages.js';
import { applyClusterBundle, TARGET_STAGES } from './target-stages.js';

/** The state of the latest order for one role. */
interface ActiveOrder {
  order: StageOrder;
  protocol: EventProtocol;
  stop: AbortController;
  /** Resolves when all work started for the order has finished. */
  work: Promise<void>;
  isWorking: boolean;
  /** Clusters whose bundles were applied. */
  deployed: Set<string>;
}

/** Applies to orders without an expiry time. */
const DEFAULT_TIMEOUT_MS = 5 * 60_000;
/** Waits use only this fraction of an order's time, so that the report arrives before the deadline. */
const WAITING_SHARE = 0.9;

/**
 * Creates the event handler. The handler returns immediately; the work continues in the background and sends its own
 * report.
 *
 * @param send must not reject: an event that cannot be sent is dropped, and the global hub requests it again
 */
export function createEventAgent(
  hub: AgentHub,
  send: (event: EventFields) => Promise<void>,
): (event: EventFields) => void {
  const activeOrders = new Map<HubRole, ActiveOrder>();

  async function execute(
    active: ActiveOrder,
    order: StageOrder,
    work: (job: OrderContext) => Promise<StageFindings | undefined>,
  ): Promise<void> {
    const job = createJob(hub, { ...active, order }, send);
    const findings = await work(job).catch((error: unknown) => ({
      errMessage: hub.classifyError(error, order.migrationId).message,
    }));
    active.isWorking = false;
    if (findings !== undefined && !job.signal.aborted) await job.report(findings);
  }

  function handleOrder(order: StageOrder, protocol: EventProtocol): void {
    const latest = activeOrders.get(order.role);
    const isRepeat = latest?.order.migrationId === order.migrationId && latest.order.stage === order.stage;
    // All orders come from one sender, so their timestamps share a clock. Bundle timestamps are not compared with them.
    if (latest !== undefined && (order.time <= latest.order.time || (isRepeat && latest.isWorking))) return;
    latest?.stop.abort();
    const stages = order.role === 'source' ? SOURCE_STAGES : TARGET_STAGES;
    const active: ActiveOrder = {
      order,
      protocol,
      stop: new AbortController(),
      work: latest?.work ?? Promise.resolve(),
      isWorking: true,
      deployed: new Set(),
    };
    active.work = active.work.then(() =>
      execute(active, order, (job) => stages[order.stage](job, order.clusters)),
    );
    activeOrders.set(order.role, active);
  }

  function handleBundle(bundle: ClusterBundle): void {
    const active = activeOrders.get('target');
    if (active === undefined) return;
    const { order, deployed } = active;
    if (
      order.stage !== 'Initializing' ||
      order.migrationId !== bundle.migrationId ||
      (order.peer ?? bundle.sender) !== bundle.sender
    )
      return;
    active.work = active.work.then(() =>
      execute(active, { ...order, stage: 'Deploying', expires: bundle.expires }, async (job) => {
        const tally = await applyClusterBundle(job, bundle);
        for (const name of tally.done) deployed.add(name);
        return tally.done.length < bundle.clusters.length || deployed.size === order.clusters.length
          ? findingsFromTallies(tally)
          : undefined;
      }),
    );
  }

  return (event) => {
    const message = decodeMigrationEvent(event);
    const protocol = protocolOfEventType(event.type);
    if (
      message?.receiver !== hub.name ||
      protocol === undefined ||
      (message.expires ?? Infinity) < hub.kube.now()
    )
      return;
    if (message.kind === 'order') handleOrder(message, protocol);
    if (message.kind === 'bundle') handleBundle(message);
  };
}

/** Builds the event that announces that the agent has started. */
export const buildResyncEvent = ({ name, kube }: AgentHub): EventFields =>
  encodeMigrationMessage(
    {
      kind: 'report',
      sender: name,
      receiver: GLOBAL_HUB,
      migrationId: '',
      time: kube.now(),
      findings: { resync: true },
    },
    'current',
  );

function createJob(
  hub: AgentHub,
  { order, protocol, stop }: ActiveOrder,
  send: (event: EventFields) => Promise<void>,
): OrderContext {
  const { kube, clock } = hub;
  const { migrationId, stage, role, peer = '', account, expires = kube.now() + DEFAULT_TIMEOUT_MS } = order;
  const [uid = migrationId, epoch = 1] = order.run?.split('/') ?? [];
  const end = clock.now() + (expires - kube.now()) * WAITING_SHARE;
  const header = { sender: hub.name, migrationId, expires };
  return {
    ...hub,
    order,
    run: { uid, epoch: Number(epoch), name: account?.name ?? '', to: role === 'source' ? peer : hub.name },
    step: stage,
    signal: stop.signal,
    remainingMs: () => end - clock.now(),
    report: (findings) =>
      send(
        encodeMigrationMessage(
          { ...header, kind: 'report', receiver: GLOBAL_HUB, time: kube.now(), stage, findings },
          protocol,
        ),
      ),
    sendBundle: (bundle) =>
      send(
        encodeMigrationMessage(
          { ...header, ...bundle, kind: 'bundle', receiver: peer, time: kube.now() },
          protocol,
        ),
      ),
  };
}
