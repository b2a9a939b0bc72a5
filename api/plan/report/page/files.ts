import { canonicalJson } from '../../../core/json.js';
import type { RunReport } from '../document.js';
import type { ReportTexts } from '../stored.js';
import { digestOfReport } from '../verify.js';
import { renderReportPage } from './page.js';

const MAX_HTML_BYTES = 1_500_000;
/** The number of characters of each message in the page. The first limit at which the page fits applies. */
const TEXT_LIMITS = [2000, 200, 40];

/** Renders `report.json` and `report.markup`. */
export function renderReportFiles(report: RunReport): ReportTexts {
  const json = `${canonicalJson(report)}\n`;
  const digest = digestOfReport(json);
  let html = '';
  for (const maxText of TEXT_LIMITS) {
    html = renderReportPage(report, { digest, maxText });
    if (Buffer.byteLength(html) <= MAX_HTML_BYTES) break;
  }
  return { json, html };
}
