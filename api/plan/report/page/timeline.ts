/**
 * The timeline of a run. Each row is an SVG whose coordinates are percentages, next to a label in HTML, so the text keeps
 * its size at any width and a printer can break the page between rows.
 */
import type { Tone, ViewStep } from '../../../core/view/model.js';
import type { ReportedSegment, RunReport } from '../document.js';
import { countOf, endOf, formatCount, formatSpan, originOf, toMs } from './format.js';
import { markup, shorten, type Content, type Html } from './html.js';
import { chooseTicks } from './ticks.js';

/** A larger run shows only its most telling actions. */
const MAX_ALL_ACTIONS = 40;
const MAX_CHOSEN_ACTIONS = 10;
const MAX_LONGEST = 5;
/** A deadline further out than this multiple of the run would squeeze the bars. */
const MAX_DEADLINE_FACTOR = 2;

const LEGEND: Partial<Record<Tone, string>> = {
  success: 'Succeeded',
  failure: 'Failed',
  warning: 'Skipped, needs attention',
  running: 'Running',
  waiting: 'Waiting',
};

interface Scale {
  start: number;
  end: number;
  /** Where unfinished steps end. */
  now: number;
  deadline: number | undefined;
}

const lengthOf = ({ start, end }: Pick<ViewStep, 'start' | 'end'>): number => toMs(end) - toMs(start);
const fractionOf = ({ start, end }: Scale, ms: number): number =>
  Math.min(1, Math.max(0, (ms - start) / (end - start)));
const percent = (fraction: number): string => `${Number((fraction * 100).toFixed(2))}%`;

export function renderTimeline(report: RunReport): Html {
  const scale = chooseScale(report);
  if (scale === undefined) return markup`<p>The run has no recorded times.</p>`;
  const critical = new Set(report.criticalPath.flatMap(({ step }) => step ?? []));
  const { rows, hidden } = chooseRows(report.steps, critical);
  const decisions = report.audit.map(({ time }) => toMs(time)).filter((ms) => ms >= scale.start);
  return markup`<div class="timeline" role="img" aria-label="Timeline. The table of steps has the same times.">
      <div class="row axis"><span></span><svg>${renderTicks(scale)}</svg><span></span></div>
      ${renderRow(scale, { kind: 'stage', label: 'Critical path', bars: renderPath(scale, report.criticalPath), ms: pathLength(report.criticalPath) })}
      ${decisions.length > 0 && renderRow(scale, { kind: 'stage', label: 'Decisions', bars: decisions.map((ms) => markup`<circle cx="${percent(fractionOf(scale, ms))}" cy="11" r="4" />`), ms: NaN })}
      ${rows.map((step) => renderStep(scale, step, critical.has(step.id)))}
    </div>
    <p class="legend">
      <span class="critical">Critical path</span>${Object.entries(LEGEND).map(([tone, label]) => rows.some((step) => step.tone === tone) && markup`<span class="${tone}">${label}</span>`)}
      ${scale.deadline !== undefined && markup`<span class="deadline">RTO</span>`}
    </p>
    <p class="note">
      The critical path is the chain of actions that determined ${report.objectives.rto?.measured === undefined ? 'the duration of the run' : 'the recovery time'}.
      ${hidden > 0 && `The chart shows failed actions and the longest on that path. The table of steps also has the other ${countOf(hidden, 'action')}.`}
    </p>
    ${renderLongest(report)}`;
}

function chooseScale(report: RunReport): Scale | undefined {
  const [start, now] = [originOf(report), endOf(report)];
  if (!(now > start)) return undefined;
  // A drill's hold can be far longer than its stages, and has no bar.
  const lastStep = report.steps.reduce(
    (last, step) => Math.max(last, step.start === undefined ? 0 : toMs(step.end) || now),
    0,
  );
  const last = lastStep > start ? Math.max(lastStep, toMs(report.criticalPath.at(-1)?.end) || 0) : now;
  const deadline = toMs(report.objectives.rto?.deadline);
  return deadline - start <= (last - start) * MAX_DEADLINE_FACTOR
    ? { start, now, deadline, end: start + (Math.max(last, deadline) - start) * 1.02 }
    : { start, now, deadline: undefined, end: last };
}

function chooseRows(
  steps: readonly ViewStep[],
  critical: ReadonlySet<string>,
): { rows: ViewStep[]; hidden: number } {
  const actions = steps.filter(({ level }) => level === 'action');
  const chosen = new Set(
    actions.length <= MAX_ALL_ACTIONS
      ? actions
      : [
          ...actions.filter(({ tone }) => tone === 'failure').slice(0, MAX_CHOSEN_ACTIONS),
          ...actions
            .filter(({ id }) => critical.has(id))
            .sort((a, b) => lengthOf(b) - lengthOf(a))
            .slice(0, MAX_CHOSEN_ACTIONS),
        ],
  );
  return {
    rows: steps.filter((step) => step.level === 'stage' || chosen.has(step)),
    hidden: actions.length - chosen.size,
  };
}

function renderTicks(scale: Scale): Html[] {
  const length = scale.end - scale.start;
  return chooseTicks(length).map((offset, index) => {
    const x = percent(offset / length);
    return markup`<line x1="${x}" x2="${x}" y1="16" y2="22" /><text x="${x}" y="12" class="${index % 2 === 1 && 'minor'}">${formatSpan(offset)}</text>`;
  });
}

function renderBar(scale: Scale, { start, end, kind }: { start: number; end: number; kind: string }): Html {
  const from = fractionOf(scale, start);
  // An instant action stays visible.
  const width = Math.max(0.003, fractionOf(scale, end) - from);
  return markup`<rect class="${kind}" x="${percent(from)}" y="5" width="${percent(width)}" height="12" />`;
}

/** Segments with less than a pixel between them are drawn as one, so that the strip of a large run stays small. */
function renderPath(scale: Scale, path: readonly ReportedSegment[]): Html[] {
  const spans: { start: number; end: number }[] = [];
  for (const segment of path.filter(({ step }) => step !== undefined)) {
    const [start, end, last] = [toMs(segment.start), toMs(segment.end), spans.at(-1)];
    if (last !== undefined && start - last.end < (scale.end - scale.start) / 1000) last.end = end;
    else spans.push({ start, end });
  }
  const whole = { start: toMs(path[0]?.start), end: toMs(path.at(-1)?.end), kind: 'gap' };
  return [...(path.length > 0 ? [whole] : []), ...spans.map((span) => ({ ...span, kind: 'critical' }))].map(
    (bar) => renderBar(scale, bar),
  );
}

const pathLength = (path: readonly ReportedSegment[]): number =>
  toMs(path.at(-1)?.end) - toMs(path[0]?.start);

function renderStep(scale: Scale, step: ViewStep, isCritical: boolean): Html {
  const [start, end] = [toMs(step.start), toMs(step.end) || scale.now];
  const kind = isCritical && step.tone === 'success' ? 'critical' : step.tone;
  const bars = Number.isNaN(start)
    ? markup`<text class="phase" y="15" x="4">${step.phase}</text>`
    : renderBar(scale, { start, end, kind });
  return renderRow(scale, { kind: step.level, label: step.name, bars, ms: end - start });
}

function renderRow(scale: Scale, row: { kind: string; label: string; bars: Content; ms: number }): Html {
  const x = scale.deadline === undefined ? undefined : percent(fractionOf(scale, scale.deadline));
  const deadline = x !== undefined && markup`<line class="deadline" x1="${x}" x2="${x}" y2="22" />`;
  return markup`<div class="row ${row.kind}"><span>${shorten(row.label, 80)}</span><svg>${row.bars}${deadline}</svg><span>${formatSpan(row.ms)}</span></div>`;
}

/** The largest shares of the critical path. Its gaps count as one share. */
function renderLongest({ criticalPath, steps }: RunReport): Html | undefined {
  const total = pathLength(criticalPath);
  if (!(total > 0)) return undefined;
  const names = new Map(steps.map(({ id, name }) => [id, name]));
  const gaps = criticalPath
    .filter(({ step }) => step === undefined)
    .reduce((sum, gap) => sum + lengthOf(gap), 0);
  const shares = [
    ...criticalPath.flatMap((segment) =>
      segment.step === undefined
        ? []
        : [
            {
              label: markup`${shorten(names.get(segment.step) ?? '', 80)} <small>${segment.step}</small>`,
              ms: lengthOf(segment),
            },
          ],
    ),
    { label: markup`<i>Between actions: scheduling and waiting</i>`, ms: gaps },
  ]
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => b.ms - a.ms);
  const rest = shares.splice(MAX_LONGEST);
  if (rest.length > 0)
    shares.push({
      label: markup`<i>${formatCount(rest.length)} shorter</i>`,
      ms: rest.reduce((sum, { ms }) => sum + ms, 0),
    });
  return markup`<table class="shares">
    <thead><tr><th>Where the time went</th><th class="n">Time</th><th class="n">Share</th></tr></thead>
    <tbody>${shares.map(({ label, ms }) => markup`<tr><td>${label}</td><td class="n">${formatSpan(ms)}</td><td class="n">${Math.round((100 * ms) / total)}%</td></tr>`)}</tbody>
  </table>`;
}
