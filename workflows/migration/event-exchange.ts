/** Asking an agent by CloudEvents: what is sent when, and which report decides (M9.4 to M9.6). */
import type { Role } from '../../api/migration/messages.js';
import type { Failure } from '../../api/migration/stages.js';
import type { Dispatch, HubReport } from './contract-events.js';
import { CANCELLED, type Call } from './ports.js';
import type { Run } from './run.js';

/** What a run needs to reach agents by CloudEvents. */
export interface EventPorts {
  /** Answers once the broker, or the agent, has taken the event. */
  send(dispatch: Dispatch): Call<unknown>;
  /** All reports so far, each once, in the order of their arrival. */
  reports: readonly HubReport[];
  /** Waits until a report or a cancel makes the test true, or the time is up. */
  until(test: () => boolean, ms: number): Promise<unknown>;
}

/** A run that talks to its agents so. */
export interface EventRun extends Run {
  events: EventPorts;
  /** The round that each hub was last told of. */
  rounds: Record<Role, number>;
  /** Time of the last event; agents skip what is not newer. */
  sentAt: number;
  credential?: Dispatch['credential'];
}

/** One hub's part of one stage. */
export type Question = Pick<Dispatch, 'role' | 'stage' | 'clusters' | 'placement' | 'rollbackStage'> & {
  /** So many reports on the stage are answers to an earlier question. */
  earlier?: number;
};

/** The time of a stage: when it ends, and how long it is in all. */
export interface Span {
  end: number;
  ms: number;
}

/** The report that has decided, if one came, and why it is no success. */
export interface Reply {
  report?: HubReport;
  failure?: Failure;
}

const MAX_SENDS = 3;
const AFTER_ERROR_MS = 5000;
/** A send that takes longer is made anew, so that the event does not carry a deadline that has passed meanwhile. */
const SEND_MS = 20_000;

/** A stage's time, from now. */
export const spanOf = ({ ports }: Run, ms: number): Span => ({ end: ports.now() + ms, ms });

/** What a hub has said about a stage in its present round. */
export const reportsOn = (
  { events, rounds }: EventRun,
  { role, stage }: Pick<Question, 'role' | 'stage'>,
): HubReport[] =>
  events.reports.filter(
    (report) => report.role === role && report.stage === stage && report.round === rounds[role],
  );

/** How often a hub's agent has started anew. */
export const resyncsOf = ({ events }: EventRun, role: Role): number =>
  events.reports.filter((report) => report.role === role && report.resync === true).length;

/** Name of the hub in a role. */
export const hubOf = ({ input: { spec } }: Run, role: Role): string =>
  role === 'source' ? spec.from : spec.to;

/** What a report says is wrong. */
export const errorOf = (report: HubReport | undefined): string | undefined =>
  report?.errMessage ?? Object.values(report?.clusterErrors ?? {})[0];

const isStopped = ({ ports, ledger }: Run): boolean =>
  ports.isCancelled() && !['Rollbacking', 'Cleaning'].includes(ledger.progress().phase);

/** The reports that answer a question. A source that has resolved a Placement before repeats its success without the clusters. */
const answersTo = (run: EventRun, question: Question): HubReport[] =>
  reportsOn(run, question)
    .slice(question.earlier)
    .filter(
      (report) =>
        errorOf(report) !== undefined ||
        (report.failedClustersReported !== true &&
          (question.placement === undefined || Boolean(report.managedClusters?.length))),
    );

/** Asks until a report decides, or until the attempt after the deadline has had its time. */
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

/** Global Hub's source answers a repeated order with success while it still works on the first. Its real result follows (M9.6). */
async function settle(run: EventRun, question: Question): Promise<void> {
  const answers = answersTo(run, question);
  if (answers.length === 0 || errorOf(answers.at(-1)) !== undefined) return;
  await run.events.until(
    () => answersTo(run, question).length > answers.length,
    run.ports.times.lastAttemptMs / 2,
  );
}

/** Sends until the event is taken. While gateway or broker are away, no time counts against the migration (M4.6). */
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
    // Ever more rarely, so that an outage of days does not fill the history.
    await events.until(() => isStopped(run), failures * 1000);
  }
  return { isLast: false };
}
