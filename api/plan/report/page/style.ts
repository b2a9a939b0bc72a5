/** The style sheet of a report. Color never carries meaning alone: every result is also a word. */
export const STYLE = `
:root { --ink: #1b2430; --soft: #566273; --line: #d9dee5; --wash: #f4f6f8; --path: #27408b; --tone: var(--soft); --tint: var(--wash); color-scheme: light; }
.success { --tone: #17703c; --tint: #e8f5ec; }
.failure { --tone: #b3261e; --tint: #fdecea; }
.warning, .waiting { --tone: #8a5a00; --tint: #fff4dc; }
.running { --tone: #0b62a4; --tint: #e6f1fa; }
.critical { --tone: var(--path); }
* { box-sizing: border-box; print-color-adjust: exact; -webkit-print-color-adjust: exact; }
body { max-width: 980px; margin: 0 auto; padding: 24px; background: #fff; color: var(--ink); overflow-wrap: anywhere;
  font: 14px/1.45 system-ui, -apple-system, 'Segoe UI', Roboto, 'Liberation Sans', sans-serif; font-variant-numeric: tabular-nums; }
h1, h2, p, ul, dl, dd { margin: 0; }
a { color: var(--path); }
code { font: 0.92em ui-monospace, Menlo, Consolas, 'Liberation Mono', monospace; }
small, .note, footer { color: var(--soft); font-size: 12px; font-weight: 400; }
.note { margin-top: 8px; }
.kicker, .tile h2, .attention h2, dt, thead th { color: var(--soft); font-size: 11px; font-weight: 600; letter-spacing: 0.05em; text-transform: uppercase; }
.kicker b { margin-left: 10px; padding: 2px 6px; border: 1px solid; border-radius: 4px; color: #8a5a00; }
.plan { margin: 2px 0 14px; font-size: 20px; font-weight: 600; }
.plan span { display: inline-block; margin-left: 6px; color: var(--soft); font-size: 14px; font-weight: 400; }

.verdict { display: flex; gap: 16px; align-items: center; padding: 18px 20px; border-radius: 8px; background: var(--tint); }
.verdict h1 { color: var(--tone); font-size: 27px; line-height: 1.2; }
.verdict p { margin-top: 4px; }
.sign { flex: none; width: 44px; border-radius: 50%; background: var(--tone); color: #fff; font-size: 24px; font-weight: 700; line-height: 44px; text-align: center; }
.tiles { display: flex; flex-wrap: wrap; gap: 10px; margin-top: 10px; }
.tile { flex: 1 1 125px; padding: 12px 14px; border: 1px solid var(--line); border-radius: 8px; }
.tile:first-child { flex-grow: 1.5; flex-basis: 150px; }
.tile h2 { letter-spacing: 0; }
.tile b { display: block; font-size: 23px; line-height: 1.35; }
.tile:is(.success, .failure, .warning) b { color: var(--tone); }
.tile p { color: var(--soft); font-size: 12.5px; }
.meter { display: block; width: 100%; height: 14px; margin: 2px 0; fill: var(--tone); }
.meter .track { fill: var(--line); }
.meter .mark { fill: var(--ink); }
.attention { margin-top: 16px; }
ul { padding: 0; list-style: none; }
li { margin: 6px 0; padding-left: 10px; border-left: 3px solid var(--tone); break-inside: avoid; }
li p { color: var(--soft); }
.facts { display: flex; flex-wrap: wrap; gap: 10px 36px; margin-top: 16px; }
.facts .wide { flex-basis: 100%; }
nav { display: flex; flex-wrap: wrap; gap: 4px 18px; margin-top: 18px; padding-top: 12px; border-top: 1px solid var(--line); }
.part { margin-top: 30px; }
.part > h2 { margin-bottom: 10px; font-size: 17px; break-after: avoid; }

.row { display: grid; grid-template-columns: minmax(0, 24%) minmax(0, 1fr) 62px; gap: 8px; font-size: 12.5px; line-height: 22px; break-inside: avoid; }
.row span { overflow: hidden; white-space: nowrap; text-overflow: ellipsis; }
.row span:last-child { color: var(--soft); text-align: right; }
.row svg { width: 100%; height: 22px; overflow: visible; }
.row.stage { border-top: 1px solid var(--line); font-weight: 600; }
.row.action span:first-child { padding-left: 12px; }
.row rect { fill: var(--tone); rx: 2px; }
.row rect.success { fill: #86bf9b; }
.row rect.warning { fill: #e0a526; }
.row rect.gap { fill: var(--line); }
.row circle { fill: var(--ink); stroke: #fff; }
.row text { fill: var(--soft); font-size: 11px; font-weight: 400; }
.axis text { text-anchor: middle; }
.axis line { stroke: var(--soft); }
line.deadline { stroke: #b3261e; stroke-width: 1.5; stroke-dasharray: 4 3; }
.legend { display: flex; flex-wrap: wrap; gap: 2px 16px; margin-top: 8px; color: var(--soft); font-size: 12px; }
.legend span::before { content: ''; display: inline-block; width: 14px; height: 9px; margin-right: 5px; border-radius: 2px; background: var(--tone); }
.legend .success::before { background: #86bf9b; }
.legend .warning::before { background: #e0a526; }
.legend .deadline::before { width: 0; height: 12px; border-left: 2px dashed #b3261e; border-radius: 0; background: none; vertical-align: -2px; }

.graph { overflow-x: auto; }
.chain { display: flex; flex-wrap: wrap; row-gap: 10px; }
.graph > svg { display: block; }
.graph .across { max-width: 100%; height: auto; }
.graph .across + .down { display: none; }
.graph path { fill: none; stroke: #8793a3; stroke-width: 1.3; }
.node rect { fill: var(--tint); stroke: var(--tone); }
.node text { fill: var(--tone); font-size: 11.5px; }
.node .name { fill: var(--ink); font-size: 12.5px; font-weight: 600; }

table { width: 100%; border-collapse: collapse; table-layout: fixed; font-size: 13px; }
th, td { padding: 4px 8px; border-bottom: 1px solid var(--line); text-align: left; vertical-align: top; }
tr { break-inside: avoid; }
td p { color: var(--soft); font-size: 12px; font-weight: 400; white-space: pre-wrap; }
td.success, td.failure, td.warning, td.running, td.waiting, td.idle, td > span { color: var(--tone); }
td.failure { font-weight: 600; }
.n, .steps td:nth-child(n + 3) { text-align: right; white-space: nowrap; }
th.n { width: 84px; }
.shares { max-width: 560px; margin-top: 14px; break-inside: avoid; }
.steps th:nth-child(2) { width: 96px; }
.steps .stage { background: var(--wash); font-weight: 600; break-after: avoid; }
.steps .workflow { break-after: avoid; }
.steps .workflow td:first-child { padding-left: 20px; font-style: italic; }
.steps .action td:first-child { padding-left: 32px; }
.steps :is(.cluster, .attempt) td:first-child { padding-left: 44px; }
.audit th:nth-child(-n + 2) { width: 23%; }
.audit th:last-child { width: 24%; }
.pairs th { width: 28%; color: var(--soft); font-weight: 400; }
footer { margin-top: 30px; }
footer p { margin-top: 4px; }

@media screen and (max-width: 600px) {
  body { padding: 14px; }
  .plan span { display: block; margin: 0; }
  .verdict { gap: 12px; padding: 14px; }
  .verdict h1 { font-size: 20px; }
  .tile { padding: 8px 12px; }
  .tile:first-child { flex-basis: 100%; }
  .tile:not(:first-child) b { font-size: 19px; }
  .row { grid-template-columns: minmax(0, 33%) minmax(0, 1fr) 50px; font-size: 11.5px; }
  .axis .minor, .graph .across, .audit thead { display: none; }
  .graph .across + .down { display: block; }
  th, td { padding: 4px; }
  th.n { width: 64px; }
  .steps tr { display: grid; grid-template-columns: minmax(0, 1fr) 76px 76px; padding: 4px; border-bottom: 1px solid var(--line); }
  .steps tr > *, .steps tr > td:first-child { width: auto; padding: 0; border: 0; }
  .steps tr > :first-child { grid-column: 1 / -1; }
  .steps tr > th:nth-child(n + 2) { width: auto; }
  .steps :is(.action, .cluster) { padding-left: 16px; }
  .steps :is(.workflow, .action, .cluster) td:first-child { padding: 0; }
  .audit tr { display: block; padding: 6px 0; border-bottom: 1px solid var(--line); }
  .audit td { display: block; padding: 0; border: 0; }
  .pairs th { width: 36%; }
}
@page { size: A4; margin: 14mm 12mm; @bottom-right { content: counter(page) ' / ' counter(pages); color: #566273; font: 9px sans-serif; } }
@media print {
  body { max-width: none; padding: 0; font-size: 12px; }
  table { font-size: 11px; }
  small, td p { font-size: 10px; }
  th, td { padding: 2px 6px; }
  nav { display: none; }
  .verdict h1 { font-size: 22px; }
  .tile { flex-basis: 105px; padding: 8px 10px; }
  .tile:first-child { flex: 1.2 1 135px; }
  .tile h2 { font-size: 8.5px; }
  .tile b { font-size: 18px; }
  .tile p { font-size: 10.5px; }
  .part { margin-top: 20px; }
  .graph { overflow: visible; }
  .graph .down { max-width: 100%; height: auto; }
  #record { break-inside: avoid; }
}
`;
