/**
 * Request and reply with an agent over CloudEvents: when orders are sent, and which report is decisive (M9.4 to M9.6).
 */
import type { Role } from '../../api/migration/messages.js';
import type { Failure } from '../../api/migration/stages.js';
import type { Dispatch, HubReport } from './contract-events.js';
import { CANCELLED, type Call } from './ports.js';
import type { Run } from './run.js';

/** What a run needs to reach agents by CloudEvents. */
export interface EventPorts {
  /** Returns once the broker or the agent has accepted the event. */
  send(dispatch: Dispatch): Call<unknown>;
  /** All reports so far, deduplicated, in order of arrival. */
  reports: readonly HubReport[];
  /** Waits until a report or a cancellation makes the test true, or until the timeout. */
  until(test: () => boolean, ms: number): Promise<unknown>;
}

/** A run that reaches its agents through CloudEvents. */
export interface EventRun extends Run {
  events: EventPorts;
  /** The latest round sent to each hub. */
  rounds: Record<Role, number>;
  /** Timestamp of the last event. Agents skip any event that is not newer. */
  sentAt: number;
  credential?: Dispatch['credential'];
}

/** One hub's part of one stage. */
export type Question = Pick<Dispatch, 'role' | 'stage' | 'clusters' | 'placement' | 'rollbackStage'> & {
  /** The number of existing reports for the stage that answer an earlier request. */
  earlier?: number;
};

/** A stage's end time and total duration. */
export interface Span {
  end: number;
  ms: number;
}

/** The decisive report, if one arrived, and the failure if it was not a success. */
export interface Reply {
  report?: HubReport;
  failure?: Failure;
}

const MAX_SENDS = 3;
const AFTER_ERROR_MS = 5000;
/** A send that takes longer is restarted, so that the event does not carry a deadline that has already passed. */
const SEND_MS = 20_000;

export const spanOf = ({ ports }: Run, ms: number): Span => ({ end: ports.now() + ms, ms });

/** Returns a hub's reports for a stage in its current round. */
export const reportsOn = (
  { events, rounds }: EventRun,
  { role, stage }: Pick<Question, 'role' | 'stage'>,
): HubReport[] =>
  events.reports.filter(
    (report) => report.role === role && report.stage === stage && report.round === rounds[role],
  );

/** Returns how many times a hub's agent has restarted. */
export const resyncsOf = ({ events }: EventRun, role: Role): number =>
  events.reports.filter((report) => report.role === role && report.resync === true).length;

export const hubOf = ({ input: { spec } }: Run, role: Role): string =>
  role === 'source' ? spec.from : spec.to;

export const errorOf = (report: HubReport | undefined): string | undefined =>
  report?.errMessage ?? Object.values(report?.clusterErrors ?? {})[0];

const isStopped = ({ ports, ledger }: Run): boolean =>
  ports.isCancelled() && !['Rollbacking', 'Cleaning'].includes(ledger.progress().phase);

/**
 * Returns the reports that answer a request. A source that has already resolved a Placement repeats its success report
 * without the clusters, so those reports are skipped.
 */
const answersTo = (run: EventRun, question: Question): HubReport[] =>
  reportsOn(run, question)
    .slice(question.earlier)
    .filter(
      (report) =>
        errorOf(report) !== undefined ||
        (report.failedClustersReported !== true &&
          (question.placement === undefined || Boolean(report.managedClusters?.length))),
    );

/** Sends an order until a report is decisive, or until the attempt after the deadline has timed out. */
export async function ask(run: EventRun, question: Question, span: Span): Promise<Reply> {
  const { ports, events } = run;
  const { role, stage } = question;
  for (let sends = 1; ; sends += 1) {
    const heard = answersTo(run, question).length;
    const resyncs = resyncsOf(run, role);
    const { isLast, refusal } = await send(run, question, span);
    const hasNews = (): boolean =>
      answersTo(run, question).length > heard ||
      isStopped(run) ||
      (!isLast && resyncsOf(run, role) > resyncs);
    const left = span.end - ports.now();
    const waitMs = isLast
      ? ports.times.lastAttemptMs
      : Math.min(left, sends < MAX_SENDS ? span.ms / MAX_SENDS : left);
    if (refusal === undefined) await events.until(hasNews, waitMs);
    if (role === 'source' && sends > 1) await settle(run, question);
    const report = answersTo(run, question).at(-1);
    if (report !== undefined && errorOf(report) === undefined) return { report };
    if (isStopped(run)) return { failure: CANCELLED };

    const hasFailed = refusal !== undefined || answersTo(run, question).length > heard;
    const message = `${hubOf(run, role)}: ${refusal ?? errorOf(report) ?? `its agent has not reported on ${stage}`}`;
    const isVerdict = stage === 'Validating' && Object.keys(report?.clusterErrors ?? {}).length > 0;
    const errors = refusal === undefined ? answersTo(run, question).length : sends;
    if (isVerdict || (hasFailed && errors >= MAX_SENDS && !isLast))
      return { report, failure: { reason: 'Error', message } };
    if (isLast) return { report, failure: { reason: 'Timeout', message } };
    if (hasFailed) await ports.sleep(AFTER_ERROR_MS);
  }
}

/**
 * Global Hub's source agent answers a repeated order with success while it is still working on the first. Its real
 * result follows (M9.6).
 */
async function settle(run: EventRun, question: Question): Promise<void> {
  const answers = answersTo(run, question);
  if (answers.length === 0 || errorOf(answers.at(-1)) !== undefined) return;
  await run.events.until(
    () => answersTo(run, question).length > answers.length,
    run.ports.times.lastAttemptMs / 2,
  );
}

/**
 * Retries until the event is accepted. Time during which the gateway or broker is unavailable does not count against
 * the migration (M4.6).
 */
async function send(
  run: EventRun,
  question: Question,
  { end }: Span,
): Promise<{ isLast: boolean; refusal?: string }> {
  const { ports, events, rounds, credential } = run;
  for (let failures = 0; !isStopped(run); failures += 1) {
    const now = ports.now();
    const isLast = now >= end;
    run.sentAt = Math.max(now, run.sentAt + 1);
    const times = { time: run.sentAt, expires: isLast ? now + ports.times.lastAttemptMs : end };
    const answer = await events.send({
      ...question,
      ...times,
      spec: run.input.spec,
      credential,
      round: rounds[question.role],
    })({
      withinMs: SEND_MS,
    });
    if (answer.ok) return { isLast };
    if (answer.failure.reason === 'Error') return { isLast, refusal: answer.failure.message };
    if (failures === 0)
      run.ledger.hold(`cannot send to ${hubOf(run, question.role)}: ${answer.failure.message}`);
    // Back off, so that an outage of several days does not fill the history.
    await events.until(() => isStopped(run), failures * 1000);
  }
  return { isLast: false };
}
