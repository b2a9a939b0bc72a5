/**
 * Request and reply with an agent over CloudEvents: when orders are sent, and which report is decisive (M9.4 to M9.6).
 */
import { PROTOCOL_ADVICE } from '../../api/migration/hub-link.js';
import type { HubRole } from '../../api/migration/messages.js';
import { HUB_ANNOTATIONS } from '../../api/migration/names.js';
import type { MigrationFailure } from '../../api/migration/stages.js';
import type { SendEventInput, HubReport } from './contract-events.js';
import { followsOutage, registeringGraceMs } from './deadline.js';
import { MIGRATION_CANCELLED, type StepCall } from './ports.js';
import type { MigrationRunContext } from './run.js';

/** What a run needs to reach agents by CloudEvents. */
export interface EventPorts {
  /** Returns once the broker or the agent has accepted the event. */
  send(dispatch: SendEventInput): StepCall<unknown>;
  /** All reports so far, deduplicated, in order of arrival. */
  reports: readonly HubReport[];
  /** Waits until a report or a cancellation makes the test true, or until the timeout. */
  until(test: () => boolean, ms: number): Promise<unknown>;
  /** False while replaying a run that reported only the first failure of each send, and never its end. */
  reportsEveryBlock(): boolean;
}

/** A run that reaches its agents through CloudEvents. */
export interface CloudEventsRun extends MigrationRunContext {
  events: EventPorts;
  /** The latest round sent to each hub. */
  rounds: Record<HubRole, number>;
  /** Timestamp of the last event. Agents skip any event that is not newer. */
  sentAt: number;
  credential?: SendEventInput['credential'];
}

/** One hub's part of one stage. */
export type AgentRequest = Pick<
  SendEventInput,
  'role' | 'stage' | 'clusters' | 'placement' | 'rollbackStage' | 'dependencies'
> & {
  /** The number of existing reports for the stage that answer an earlier request. */
  earlier?: number;
};

/** A stage's end time and total duration. */
export interface StageWindow {
  end: number;
  ms: number;
}

/** The decisive report, if one arrived, and the failure if it was not a success. */
export interface AgentReply {
  report?: HubReport;
  failure?: MigrationFailure;
}

const MAX_SENDS = 3;
const RETRY_DELAY_MS = 5000;
/** A send that takes longer is restarted, so that the event does not carry a deadline that has already passed. */
const SEND_TIMEOUT_MS = 20_000;
/** A send that takes longer met an outage of the gateway or the broker. */
const SLOW_SEND_MS = 5000;

export const startStageWindow = ({ ports }: MigrationRunContext, ms: number): StageWindow => ({
  end: ports.now() + ms,
  ms,
});

/** Returns a hub's reports for a stage in its current round. */
export const reportsForStage = (
  { events, rounds }: CloudEventsRun,
  { role, stage }: Pick<AgentRequest, 'role' | 'stage'>,
): HubReport[] =>
  events.reports.filter(
    (report) => report.role === role && report.stage === stage && report.round === rounds[role],
  );

/** Returns how many times a hub's agent has restarted. */
export const countResyncs = ({ events }: CloudEventsRun, role: HubRole): number =>
  events.reports.filter((report) => report.role === role && report.resync === true).length;

export const hubNameForRole = ({ input: { spec } }: MigrationRunContext, role: HubRole): string =>
  role === 'source' ? spec.from : spec.to;

export const reportErrorOf = (report: HubReport | undefined): string | undefined =>
  report?.errMessage ?? Object.values(report?.clusterErrors ?? {})[0];

const isStopped = ({ ports, ledger }: MigrationRunContext): boolean =>
  ports.isCancelled() && !['Rollbacking', 'Cleaning'].includes(ledger.progress().phase);

/**
 * Returns the reports that answer a request. A source that has already resolved a Placement repeats its success report
 * without the clusters, so those reports are skipped.
 */
const repliesTo = (run: CloudEventsRun, request: AgentRequest): HubReport[] =>
  reportsForStage(run, request)
    .slice(request.earlier)
    .filter(
      (report) =>
        reportErrorOf(report) !== undefined ||
        (report.failedClustersReported !== true &&
          (request.placement === undefined || Boolean(report.managedClusters?.length))),
    );

/** Sends an order until a report is decisive, or until the attempt after the deadline has timed out. */
export async function requestFromAgent(
  run: CloudEventsRun,
  request: AgentRequest,
  span: StageWindow,
): Promise<AgentReply> {
  const { ports, events } = run;
  const { role, stage } = request;
  let hadOutage = false;
  for (let sends = 1; ; sends += 1) {
    const repliesSeen = repliesTo(run, request).length;
    const resyncs = countResyncs(run, role);
    const sendingSince = ports.now();
    const { isLast, refusal: rejection } = await send(run, request, span);
    hadOutage ||= ports.now() - sendingSince > SLOW_SEND_MS || followsOutage(ports.now(), span.end);
    const hasUpdate = (): boolean =>
      repliesTo(run, request).length > repliesSeen ||
      isStopped(run) ||
      (!isLast && countResyncs(run, role) > resyncs);
    const remainingMs = span.end - ports.now();
    // The target only observes in Registering, so the run need not outwait its order (M4.9).
    const isPrompt = stage === 'Registering' && role === 'target' && !hadOutage;
    const lastWaitMs = isPrompt ? registeringGraceMs(ports.times) : ports.times.lastAttemptMs;
    const waitMs = isLast
      ? lastWaitMs
      : Math.min(remainingMs, sends < MAX_SENDS ? span.ms / MAX_SENDS : remainingMs);
    if (rejection === undefined) await events.until(hasUpdate, waitMs);
    if (role === 'source' && sends > 1) await awaitRealResult(run, request);
    const report = repliesTo(run, request).at(-1);
    if (report !== undefined && reportErrorOf(report) === undefined) return { report };
    if (isStopped(run)) return { failure: MIGRATION_CANCELLED };

    const hasFailed = rejection !== undefined || repliesTo(run, request).length > repliesSeen;
    const message = `${hubNameForRole(run, role)}: ${rejection ?? reportErrorOf(report) ?? describeSilence(run, request)}`;
    const isFinalResult = stage === 'Validating' && Object.keys(report?.clusterErrors ?? {}).length > 0;
    const errors = rejection === undefined ? repliesTo(run, request).length : sends;
    if (isFinalResult || (hasFailed && errors >= MAX_SENDS && !isLast))
      return { report, failure: { reason: 'Error', message } };
    if (isLast) return { report, failure: { reason: 'Timeout', message } };
    if (hasFailed) await ports.sleep(RETRY_DELAY_MS);
  }
}

/** An agent drops the events of another protocol without a report, so that is a likely cause if it never reported. */
function describeSilence({ events, input }: CloudEventsRun, { role, stage }: AgentRequest): string {
  const silence = `its agent has not reported on ${stage}`;
  if (events.reports.some((report) => report.role === role && report.resync !== true)) return silence;
  return `${silence}; check that it is running and understands protocol ${input.voucher.value.events?.[role]}: in annotation ${HUB_ANNOTATIONS.protocol} of the hub, ${PROTOCOL_ADVICE}`;
}

/**
 * Global Hub's source agent answers a repeated order with success while it is still working on the first. Its real
 * result follows (M9.6).
 */
async function awaitRealResult(run: CloudEventsRun, request: AgentRequest): Promise<void> {
  const replies = repliesTo(run, request);
  if (replies.length === 0 || reportErrorOf(replies.at(-1)) !== undefined) return;
  await run.events.until(
    () => repliesTo(run, request).length > replies.length,
    run.ports.times.lastAttemptMs / 2,
  );
}

/**
 * Retries until the event is accepted. Time during which the gateway or broker is unavailable does not count against
 * the migration (M4.6).
 */
async function send(
  run: CloudEventsRun,
  request: AgentRequest,
  { end }: StageWindow,
): Promise<{ isLast: boolean; refusal?: string }> {
  const { ports, events, ledger, rounds, credential } = run;
  let shown: string | undefined;
  for (let failures = 0; !isStopped(run); failures += 1) {
    const now = ports.now();
    const isLast = now >= end;
    run.sentAt = Math.max(now, run.sentAt + 1);
    const times = { time: run.sentAt, expires: isLast ? now + ports.times.lastAttemptMs : end };
    const answer = await events.send({
      ...request,
      ...times,
      spec: run.input.spec,
      credential,
      round: rounds[request.role],
    })({
      withinMs: SEND_TIMEOUT_MS,
    });
    const hub = hubNameForRole(run, request.role);
    if (answer.ok && shown !== undefined && events.reportsEveryBlock())
      ledger.setBlocked(`waiting for a report from ${hub}`);
    if (answer.ok) return { isLast };
    if (answer.failure.reason === 'Error') return { isLast, refusal: answer.failure.message };
    const { message } = answer.failure;
    if (shown === undefined || (message !== shown && events.reportsEveryBlock()))
      ledger.setBlocked(`cannot send to ${hub}: ${message}`, 'CannotSend');
    shown = message;
    // Back off, so that an outage of several days does not fill the history.
    await events.until(() => isStopped(run), failures * 1000);
  }
  return { isLast: false };
}
