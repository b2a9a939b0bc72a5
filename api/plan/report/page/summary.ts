/** The first screen of a report: the verdict, the objectives, and what needs attention. */
import { parseDuration } from '../../../core/duration.js';
import type { Tone, ViewProblem } from '../../../core/view/model.js';
import { findReason } from '../../reasons.js';
import type { ReportedDrill, RunReport } from '../document.js';
import { describeAuditUser } from '../../view/audit.js';
import { countOf, endOf, formatCount, formatGoDuration, formatSpan, formatTime, toMs } from './format.js';
import { excerpt, markup, shorten, type Content, type Html } from './html.js';
import { isDecision } from '../../view/audit.js';

export const MAX_SUMMARY_PROBLEMS = 3;
const SIGNS: Record<Tone, string> = {
  success: '✓',
  failure: '✕',
  warning: '!',
  waiting: '…',
  running: '…',
  idle: '…',
};
const OUTCOMES = new Map([
  ['Succeeded', 'succeeded'],
  ['Failed', 'failed'],
  ['Cancelled', 'was cancelled'],
  ['Canceled', 'was cancelled'],
  ['Running', 'is still running'],
]);

export function renderSummary(report: RunReport): Html {
  const { tone } = report.result;
  const tiles = [
    recoveryTile(report),
    dataTile(report),
    actionsTile(report),
    report.drill && drillTile(report.drill),
    peopleTile(report),
  ];
  return markup`<section class="verdict ${tone}">
      <span class="sign" aria-hidden="true">${SIGNS[tone]}</span>
      <div><h1>${describeVerdict(report)}</h1>${explainVerdict(report).map((line) => markup`<p>${line}</p>`)}</div>
    </section>
    <section class="tiles">${tiles}</section>
    ${renderProblems(report.problems)} ${renderFacts(report)}`;
}

export function describeVerdict(report: RunReport): string {
  const { result, objectives } = report;
  const verdict = `${describeKind(report)} ${OUTCOMES.get(result.phase) ?? 'has not started'}`;
  if (result.phase !== 'Succeeded') return verdict;
  const missed = (['rto', 'rpo'] as const).filter((name) => objectives[name]?.state === 'Missed');
  if (missed.length > 0)
    return `${verdict}, but missed the ${missed.join(' and the ').replace(/r[tp]o/g, (name) => name.toUpperCase())}`;
  if (objectives.rto?.state === 'NotMeasured') return `${verdict}, but no recovery was measured`;
  if (result.tone === 'warning')
    return `${verdict}${objectives.rto?.state === 'Met' ? ' within the RTO' : ''}, with warnings`;
  return objectives.rto?.state === 'Met' ? `${verdict} within the RTO` : verdict;
}

function describeKind({ execution: { operation, runMode }, drill }: RunReport): string {
  if (operation === 'Revert') return 'Revert';
  if (runMode === 'Drill') return drill === undefined ? 'Unfenced drill' : 'Drill';
  return runMode === 'Preview' ? 'Preview' : `${runMode} run`;
}

function explainVerdict({ result, drill, execution, objectives, steps }: RunReport): string[] {
  const lines: string[] = [];
  const failed = steps.filter(({ level, tone }) => level === 'stage' && tone === 'failure');
  if (result.reason === 'StageFailed' && failed.length === 1)
    lines.push(`Stage "${shorten(failed[0]?.name ?? '', 80)}" failed.`);
  else if (result.phase !== 'Succeeded' && result.reason !== undefined)
    lines.push(findReason(result.reason)?.cause ?? shorten(`${result.reason}: ${result.message ?? ''}`, 200));
  if (result.lead !== undefined && result.tone !== 'success') lines.push(shorten(result.lead, 300));
  if (drill !== undefined) {
    const { ran, dryRun, skipped } = drill.coverage;
    // The time of a partial drill must not be mistaken for that of a recovery.
    if (dryRun + skipped > 0 && objectives.rto?.measured !== undefined)
      lines.push(
        `Only ${formatCount(ran)} of ${countOf(ran + dryRun + skipped, 'action')} ran, so a real recovery may take longer.`,
      );
  } else if (execution.runMode === 'Drill' && execution.operation === 'Execute') {
    lines.push('The plan has no drill fence, so its actions changed their real targets.');
  }
  return lines;
}

function renderTile(tile: {
  label: string;
  value: Content;
  note: Content;
  tone?: Tone | undefined;
  meter?: Html;
}): Html {
  return markup`<div class="tile ${tile.tone}"><h2>${tile.label}</h2><b>${tile.value}</b>${tile.meter}<p>${tile.note}</p></div>`;
}

const OBJECTIVE_TONES = new Map<string, Tone>([
  ['Met', 'success'],
  ['Missed', 'failure'],
  ['AtRisk', 'warning'],
  ['Unknown', 'warning'],
  ['NotMeasured', 'warning'],
]);

/** A bar for the measured value, with a mark at the target. */
function renderMeter(measured: string | undefined, target: string): Html {
  const [value, limit] = [parseDuration(measured ?? ''), parseDuration(target)];
  if (value === undefined || limit === undefined) return markup``;
  const percent = (ms: number): string => `${((99 * ms) / Math.max(value, limit, 1)).toFixed(1)}%`;
  return markup`<svg class="meter" aria-hidden="true"><rect class="track" y="3" width="99%" height="8" /><rect y="3" width="${percent(value)}" height="8" /><rect class="mark" x="${percent(limit)}" width="2" height="14" /></svg>`;
}

function recoveryTile(report: RunReport): Html {
  const { rto } = report.objectives;
  if (rto === undefined) {
    const value = formatSpan(endOf(report) - toMs(report.result.startTime)) || '–';
    return renderTile({ label: 'Duration', value, note: 'No recovery time objective applies' });
  }
  const { measured, target, state } = rto;
  return renderTile({
    label: 'Recovery time (RTO)',
    value:
      measured === undefined
        ? state === 'NotMeasured'
          ? 'Not measured'
          : 'Not recovered'
        : formatGoDuration(measured),
    tone: OBJECTIVE_TONES.get(state),
    meter: renderMeter(measured, target),
    note: describeTarget(state, target),
  });
}

const describeTarget = (state: string, target: string): string =>
  `Target of ${formatGoDuration(target)}${state === 'Met' || state === 'Missed' ? ` ${state.toLowerCase()}` : ''}`;

function dataTile({ objectives: { rpo } }: RunReport): Html | undefined {
  if (rpo === undefined) return undefined;
  const { measured, target, state } = rpo;
  return renderTile({
    label: 'Data at risk (RPO)',
    value: measured === undefined ? 'Unknown' : formatGoDuration(measured),
    tone: OBJECTIVE_TONES.get(state),
    meter: renderMeter(measured, target ?? ''),
    note: target === undefined ? 'No target' : describeTarget(state, target),
  });
}

const listCounts = (counts: Record<string, number>): string =>
  Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([label, count]) => `${formatCount(count)} ${label}`)
    .join(', ');

function actionsTile({ steps, nested = [], drill, preflight, execution }: RunReport): Html {
  if (execution.runMode === 'Preview' && preflight !== undefined) {
    const { actions, accepted, warnings, problems, untried } = preflight;
    const note = listCounts({ 'would fail': problems, 'with warnings': warnings, 'not checked': untried });
    return renderTile({
      label: 'Actions accepted',
      value: `${formatCount(accepted)} of ${formatCount(actions)}`,
      note,
    });
  }
  const inner = nested.filter(({ isLatest }) => isLatest).flatMap((run) => run.steps);
  // A Plan action that succeeded counts as the actions of its execution.
  const actions = [...steps, ...inner].filter(
    ({ level, type, phase }) =>
      level === 'action' && !(inner.length > 0 && type === 'Plan' && phase === 'Succeeded'),
  );
  const retried = [...steps, ...inner].filter(({ level, tone }) => level === 'attempt' && tone === 'warning');
  const count = (...phases: string[]): number => actions.filter(({ phase }) => phases.includes(phase)).length;
  const dryRun = drill?.coverage.dryRun ?? 0;
  const note = listCounts({
    failed: count('Failed'),
    cancelled: count('Cancelled'),
    'checked by dry run': dryRun,
    skipped: count('Skipped') - dryRun,
    'retried after a failure': new Set(retried.map(({ parent }) => parent)).size,
    'not finished': count('Pending', 'Running'),
  });
  const value = `${formatCount(count('Succeeded'))} of ${formatCount(actions.length)}`;
  return renderTile({ label: 'Actions succeeded', value, note: note || 'None failed or skipped' });
}

function drillTile({ cleanUp }: ReportedDrill): Html {
  const label = 'Drill clean-up';
  if (cleanUp === undefined)
    return renderTile({ label, value: 'Pending', note: 'The clean-up has not ended' });
  if (cleanUp.reason === 'LeftToParent')
    return renderTile({ label, value: 'Deferred', note: 'Its parent drill cleans up' });
  if (!cleanUp.isComplete)
    return renderTile({ label, value: 'Failed', tone: 'failure', note: 'The drill left changes behind' });
  return cleanUp.reason === 'Undone'
    ? renderTile({ label, value: 'Complete', tone: 'success', note: 'Every change was undone' })
    : renderTile({ label, value: 'Partial', tone: 'warning', note: 'Some HTTP requests have no undo' });
}

function peopleTile({ audit, objectives }: RunReport): Html {
  const waited = objectives.rto?.waitingForPeople ?? '0s';
  const notes = [
    listCounts({
      refused: audit.filter(({ result }) => result === 'Refused').length,
      'not verified': audit.filter(({ verified }) => !verified).length,
    }),
    waited === '0s' ? '' : `${formatGoDuration(waited)} waiting for people`,
  ].filter((note) => note !== '');
  const note = notes.join(', ') || (audit.length === 0 ? 'None were made' : 'All users verified');
  return renderTile({ label: 'Manual decisions', value: formatCount(audit.filter(isDecision).length), note });
}

function renderProblems(problems: readonly ViewProblem[]): Html | undefined {
  if (problems.length === 0) return undefined;
  const more = problems.length - MAX_SUMMARY_PROBLEMS;
  return markup`<section class="attention">
    <h2>Needs attention</h2>
    <ul>${problems.slice(0, MAX_SUMMARY_PROBLEMS).map((problem) => renderProblem(problem, 160))}</ul>
    ${more > 0 && markup`<p><a href="#problems">${countOf(more, 'more problem')}</a></p>`}
  </section>`;
}

/** A condition's name means little to an auditor, so its cause takes its place. */
export function renderProblem(
  { subject, step, tone, reason, message }: ViewProblem,
  characters: number,
): Html {
  const title = step === undefined ? (findReason(reason)?.cause ?? subject) : subject;
  return markup`<li class="${tone}"><b>${shorten(title, 120)}</b> ${step !== undefined && reason !== undefined && markup`<code>${shorten(reason, 60)}</code>`}<p>${excerpt(message, characters)}</p></li>`;
}

function renderFacts({ execution, result }: RunReport): Html {
  const { requester, reason, revertOf } = execution;
  const facts = {
    'Requested by': requester === undefined ? 'not recorded' : describeAuditUser(requester),
    Requested: formatTime(execution.creationTime),
    Started: formatTime(result.startTime),
    Ended: formatTime(result.completionTime),
    'State as of': formatTime(result.asOf),
    Reverts: revertOf,
    Continues: execution.continues
      ?.map(({ name, runMode, phase }) => `${name} (${runMode}, ${phase})`)
      .join(', '),
    'Accepted risks': execution.accepted?.join(', '),
    Reason: reason,
  };
  const shown = Object.entries(facts).flatMap(([label, value]) =>
    value === undefined
      ? []
      : markup`<div class="${['Accepted risks', 'Reason'].includes(label) && 'wide'}"><dt>${label}</dt><dd>${excerpt(value, 300)}</dd></div>`,
  );
  return markup`<dl class="facts">${shown}</dl>`;
}
