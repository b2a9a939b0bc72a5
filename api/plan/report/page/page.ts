/** Renders a report as one printable file, without scripts or external references (O7.4). */
import type { RunReport } from '../document.js';
import { digestElement } from '../verify.js';
import { countOf } from './format.js';
import { renderStageGraph } from './graph.js';
import { Html, markup, shorten } from './html.js';
import { STYLE } from './style.js';
import { describeVerdict, MAX_SUMMARY_PROBLEMS, renderProblem, renderSummary } from './summary.js';
import { renderAuditTrail, renderParameters, renderRecord, renderSteps, renderUntried } from './tables.js';
import { renderTimeline } from './timeline.js';

/** The table of steps has the further failures, and `report.json` has all problems. */
const MAX_PROBLEMS = 100;

export interface PageOptions {
  /** SHA-256 of `report.json`. */
  digest: string;
  /** The number of characters to show of each message. */
  maxText: number;
}

export function renderReportPage(report: RunReport, options: PageOptions): string {
  const { plan, name, namespace } = report.execution;
  const sections = listSections(report, options);
  const page = markup`<!doctype html>
    <html lang="en">
    <head>
      <meta charset="utf-8">
      <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      ${new Html(digestElement(options.digest))}
      <title>${shorten(name, 80)}: ${describeVerdict(report)}</title>
      <style>${new Html(STYLE)}</style>
    </head>
    <body>
      <header>
        <p class="kicker">Disaster recovery report${report.keyId === undefined && markup`<b>Unsigned</b>`}</p>
        <p class="plan">Plan ${shorten(plan, 80)} <span>Execution ${shorten(name, 80)}, namespace ${namespace}</span></p>
      </header>
      <main>
        ${renderSummary(report)}
        <nav>${sections.map(({ id, title }) => markup`<a href="#${id}">${title}</a>`)}</nav>
        ${sections.map(({ id, title, body }) => markup`<section id="${id}" class="part"><h2>${title}</h2>${body}</section>`)}
      </main>
      <footer>${renderFooter(report)}</footer>
    </body>
    </html>`;
  return `${page.text}\n`;
}

function listSections(report: RunReport, options: PageOptions): { id: string; title: string; body: Html }[] {
  const { maxText } = options;
  const { problems } = report;
  const more = problems.length - MAX_PROBLEMS;
  const allProblems = markup`<ul>${problems.slice(0, MAX_PROBLEMS).map((problem) => renderProblem(problem, maxText))}</ul>
    ${more > 0 && markup`<p class="note">report.json has ${countOf(more, 'more problem')}.</p>`}`;
  const nested = (report.nested ?? []).map(
    ({ step, plan, operation, execution, phase, steps }) =>
      markup`<h3>${step}: ${operation} of ${shorten(plan, 80)}, ${phase} <small>${shorten(execution, 80)}</small></h3>${renderSteps({ ...report, steps, criticalPath: [] }, maxText)}`,
  );
  return [
    { id: 'timeline', title: 'Timeline', body: renderTimeline(report) },
    { id: 'stages', title: 'Stages', body: renderStageGraph(report.steps) },
    ...(problems.length > MAX_SUMMARY_PROBLEMS
      ? [{ id: 'problems', title: 'Problems', body: allProblems }]
      : []),
    { id: 'steps', title: 'Steps', body: renderSteps(report, maxText) },
    ...(nested.length > 0 ? [{ id: 'nested', title: 'Nested plans', body: markup`${nested}` }] : []),
    ...((report.preflight?.untried ?? 0) > 0
      ? [{ id: 'untried', title: 'Not checked', body: renderUntried(report, maxText) }]
      : []),
    { id: 'audit', title: 'Audit trail', body: renderAuditTrail(report, maxText) },
    { id: 'parameters', title: 'Parameters at the start', body: renderParameters(report, maxText) },
    { id: 'record', title: 'Record', body: renderRecord(report, options) },
  ];
}

/** A page cannot prove its own authenticity, so it only explains how to check. */
const renderFooter = ({ keyId, omitted }: RunReport): Html =>
  markup`${omitted.map((note) => markup`<p>${note}</p>`)}
    <p>
      Made by Drover. Response bodies are omitted, and parameters with the name of a secret are redacted.
      ${
        keyId === undefined
          ? 'This report is not signed, so nothing shows whether it was changed.'
          : markup`To check that it is authentic, run <code>drover report verify DIRECTORY --key KEY.pem</code> with a public key that you trust.`
      }
    </p>`;
