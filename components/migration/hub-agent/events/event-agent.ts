/**
 * An agent that receives CloudEvents. Its progress is stored on the hub, so it can execute a repeated order again, and
 * a restart loses only the wait for bundles. If an order is repeated while it is still running, the running work
 * answers it (M9.6).
 */
import {
  decodeEvent,
  encodeMessage,
  protocolOf,
  type EventFields,
} from '../../../../api/migration/event-codecs.js';
import type { EventProtocol } from '../../../../api/migration/hub-link.js';
import {
  GLOBAL_HUB,
  type Bundle,
  type Findings,
  type Order,
  type Role,
} from '../../../../api/migration/messages.js';
import type { Hub } from '../hub.js';
import { findingsOf, type Job } from './job.js';
import { SOURCE_STAGES } from './source-stages.js';
import { applyBundle, TARGET_STAGES } from './target-stages.js';

/** The state of the latest order for one role. */
interface Engagement {
  order: Order;
  protocol: EventProtocol;
  stop: AbortController;
  /** Resolves when all work started for the order has finished. */
  work: Promise<void>;
  isWorking: boolean;
  /** Clusters whose bundles were applied. */
  deployed: Set<string>;
}

/** Applies to orders without an expiry time. */
const DEFAULT_MS = 5 * 60_000;
/** Waits use only this fraction of an order's time, so that the report arrives before the deadline. */
const WAITING_SHARE = 0.9;

/**
 * Creates the event handler. The handler returns immediately; the work continues in the background and sends its own
 * report.
 *
 * @param send must not reject: an event that cannot be sent is dropped, and the global hub requests it again
 */
export function createEventAgent(
  hub: Hub,
  send: (event: EventFields) => Promise<void>,
): (event: EventFields) => void {
  const engagements = new Map<Role, Engagement>();

  async function carryOut(
    engagement: Engagement,
    order: Order,
    work: (job: Job) => Promise<Findings | undefined>,
  ): Promise<void> {
    const job = jobOf(hub, { ...engagement, order }, send);
    const findings = await work(job).catch((error: unknown) => ({
      errMessage: hub.judge(error, order.migrationId).message,
    }));
    engagement.isWorking = false;
    if (findings !== undefined && !job.signal.aborted) await job.report(findings);
  }

  function takeOrder(order: Order, protocol: EventProtocol): void {
    const latest = engagements.get(order.role);
    const isRepeat = latest?.order.migrationId === order.migrationId && latest.order.stage === order.stage;
    // All orders come from one sender, so their timestamps share a clock. Bundle timestamps are not compared with them.
    if (latest !== undefined && (order.time <= latest.order.time || (isRepeat && latest.isWorking))) return;
    latest?.stop.abort();
    const stages = order.role === 'source' ? SOURCE_STAGES : TARGET_STAGES;
    const engagement: Engagement = {
      order,
      protocol,
      stop: new AbortController(),
      work: latest?.work ?? Promise.resolve(),
      isWorking: true,
      deployed: new Set(),
    };
    engagement.work = engagement.work.then(() =>
      carryOut(engagement, order, (job) => stages[order.stage](job, order.clusters)),
    );
    engagements.set(order.role, engagement);
  }

  function takeBundle(bundle: Bundle): void {
    const engagement = engagements.get('target');
    if (engagement === undefined) return;
    const { order, deployed } = engagement;
    if (
      order.stage !== 'Initializing' ||
      order.migrationId !== bundle.migrationId ||
      (order.peer ?? bundle.sender) !== bundle.sender
    )
      return;
    engagement.work = engagement.work.then(() =>
      carryOut(engagement, { ...order, stage: 'Deploying', expires: bundle.expires }, async (job) => {
        const tally = await applyBundle(job, bundle);
        for (const name of tally.done) deployed.add(name);
        return tally.done.length < bundle.clusters.length || deployed.size === order.clusters.length
          ? findingsOf(tally)
          : undefined;
      }),
    );
  }

  return (event) => {
    const message = decodeEvent(event);
    const protocol = protocolOf(event.type);
    if (
      message?.receiver !== hub.name ||
      protocol === undefined ||
      (message.expires ?? Infinity) < hub.kube.now()
    )
      return;
    if (message.kind === 'order') takeOrder(message, protocol);
    if (message.kind === 'bundle') takeBundle(message);
  };
}

/** Builds the event that announces that the agent has started. */
export const resyncEvent = ({ name, kube }: Hub): EventFields =>
  encodeMessage(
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

function jobOf(
  hub: Hub,
  { order, protocol, stop }: Engagement,
  send: (event: EventFields) => Promise<void>,
): Job {
  const { kube, clock } = hub;
  const { migrationId, stage, role, peer = '', account, expires = kube.now() + DEFAULT_MS } = order;
  const [uid = migrationId, epoch = 1] = order.run?.split('/') ?? [];
  const end = clock.now() + (expires - kube.now()) * WAITING_SHARE;
  const heading = { sender: hub.name, migrationId, expires };
  return {
    ...hub,
    order,
    run: { uid, epoch: Number(epoch), name: account?.name ?? '', to: role === 'source' ? peer : hub.name },
    step: stage,
    signal: stop.signal,
    left: () => end - clock.now(),
    report: (findings) =>
      send(
        encodeMessage(
          { ...heading, kind: 'report', receiver: GLOBAL_HUB, time: kube.now(), stage, findings },
          protocol,
        ),
      ),
    sendBundle: (bundle) =>
      send(
        encodeMessage({ ...heading, ...bundle, kind: 'bundle', receiver: peer, time: kube.now() }, protocol),
      ),
  };
}
