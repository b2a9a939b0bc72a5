/** The detailed sections of a report. */
import { formatTruncatedList } from '../../../core/text.js';
import type { AuditEntry, ViewStep } from '../../../core/view/model.js';
import type { RunReport } from '../document.js';
import { describeAuditParams, describeAuditUser } from '../../view/audit.js';
import { toUntriedTables } from '../../view/untried.js';
import { formatSpan, formatTime, originOf, toMs } from './format.js';
import { excerpt, markup, shorten, type Html } from './html.js';

/** The longest name that Kubernetes allows. */
const MAX_NAME = 253;
const MAX_LISTED_POSITIONS = 5;

const EFFECTS = new Map([
  ['Undone', 'undone'],
  ['Unknown', 'effect unknown'],
]);

/** @param maxText the number of characters to show of each message */
export function renderSteps(report: RunReport, maxText: number): Html {
  const origin = originOf(report);
  const critical = new Set(report.criticalPath.map(({ step }) => step));
  const failedParents = new Set(
    report.steps.filter(({ tone }) => tone === 'failure').map(({ parent }) => parent),
  );
  const rows = report.steps.map((step) =>
    renderStep(step, {
      origin,
      isCritical: critical.has(step.id),
      // The message of a failed stage or workflow repeats that of its action.
      maxText: failedParents.has(step.id) && step.level !== 'action' ? undefined : maxText,
    }),
  );
  return markup`<table class="steps">
    <thead><tr><th>Stage, workflow and action</th><th>Result</th><th class="n">Start</th><th class="n">Time</th></tr></thead>
    <tbody>${rows}</tbody>
  </table>
  <p class="note">Start is the time since ${formatTime(report.objectives.rto?.startTime ?? report.result.startTime) ?? 'the start of the run'}. ◆ marks the critical path. A position such as 1/0/2 counts the stage, the workflow and the action from zero.</p>`;
}

function renderStep(
  step: ViewStep,
  { origin, isCritical, maxText }: { origin: number; isCritical: boolean; maxText: number | undefined },
): Html {
  const { id, level, name, type, retries, effect, phase, tone, reason, message } = step;
  const tags = [
    level === 'workflow' || level === 'action' ? id : undefined,
    type,
    retries > 0 ? `${retries} ${retries === 1 ? 'retry' : 'retries'}` : undefined,
    EFFECTS.get(effect ?? ''),
  ].filter((tag) => tag !== undefined);
  const text = [reason, message].filter((part) => part !== undefined && part !== '').join(': ');
  const detail = maxText !== undefined && text !== '' && markup`<p>${excerpt(text, maxText)}</p>`;
  const [offset, length] = [
    formatSpan(toMs(step.start) - origin),
    formatSpan(toMs(step.end) - toMs(step.start)),
  ];
  return markup`<tr class="${level}"><td>${excerpt(name, MAX_NAME)} <small>${isCritical && '◆ '}${tags.join(' · ')}</small>${detail}</td><td class="${tone}">${phase}</td><td>${offset}</td><td>${length}</td></tr>`;
}

/** Names the actions that the preflight could not check. */
export function renderUntried({ preflight }: RunReport, maxText: number): Html {
  const [table] = toUntriedTables(preflight);
  const rows = (table?.rows ?? []).map(
    ({ cells: [name = '', position, reason = ''] }) =>
      markup`<tr><th>${excerpt(name, MAX_NAME)} <small>${position}</small></th><td>${excerpt(reason, maxText)}</td></tr>`,
  );
  return markup`<table class="pairs">${rows}</table>${table?.note !== undefined && markup`<p class="note">${table.note}</p>`}`;
}

export function renderAuditTrail({ audit, steps }: RunReport, maxText: number): Html {
  if (audit.length === 0) return markup`<p>No user approved, steered or cancelled this run.</p>`;
  const names = new Map(steps.map(({ id, name }) => [id, name]));
  return markup`<table class="audit">
    <thead><tr><th>Time</th><th>User</th><th>Request</th><th>Result</th></tr></thead>
    <tbody>${audit.map((entry) => renderAuditEntry(entry, { name: names.get(entry.step ?? ''), maxText }))}</tbody>
  </table>`;
}

function renderAuditEntry(
  entry: AuditEntry,
  { name, maxText }: { name: string | undefined; maxText: number },
): Html {
  const { time, verb, step, comment, result, refusal, message, user, verified, nested } = entry;
  const isProposal = step === undefined && (verb === 'approve' || verb === 'reject');
  const params = describeAuditParams(entry);
  const outcome = [refusal, message].filter((part) => part !== undefined).join(': ');
  return markup`<tr>
    <td>${formatTime(time)}</td>
    <td>${describeAuditUser({ user: user && shorten(user, MAX_NAME), verified })}</td>
    <td>
      <b>${verb}</b> ${isProposal ? 'the proposal' : name && shorten(name, MAX_NAME)} <small>${step}</small>
      ${nested && markup`<p>${shorten(nested.name ?? '', MAX_NAME)} <small>${nested.step} in ${shorten(nested.execution, MAX_NAME)}</small></p>`}
      ${params !== '' && markup`<p><code>${excerpt(params, maxText)}</code></p>`}
      ${comment !== undefined && markup`<p><q>${excerpt(comment, maxText)}</q></p>`}
    </td>
    <td><span class="${result === 'Applied' ? 'success' : 'failure'}">${result}</span>${outcome !== '' && markup`<p>${excerpt(outcome, maxText)}</p>`}</td>
  </tr>`;
}

export function renderParameters({ parameters }: RunReport, maxText: number): Html {
  if (parameters.length === 0) return markup`<p>No parameter is recorded.</p>`;
  const describeUse = (positions: readonly string[]): string =>
    `in ${formatTruncatedList(positions, MAX_LISTED_POSITIONS)}`;
  const rows = parameters.map(
    ({ name, value, workflows }) =>
      markup`<tr><th>${excerpt(name, MAX_NAME)}</th><td><code>${excerpt(String(value), maxText)}</code> <small>${workflows && describeUse(workflows)}</small></td></tr>`,
  );
  return markup`<table class="pairs">${rows}</table>`;
}

/** What identifies the run, and ties the report to the cluster's other records. */
export function renderRecord(
  { execution, result, drill, keyId }: RunReport,
  { digest, maxText }: { digest: string; maxText: number },
): Html {
  const fence = Object.entries(drill?.fence ?? {}).map(([list, entries]) => `${list}: ${entries.join(', ')}`);
  const pairs = {
    Execution: `${execution.namespace}/${execution.name}`,
    UID: execution.uid,
    'Cluster ID': execution.cluster,
    Operation: [execution.operation, execution.mode, execution.runMode]
      .filter((part) => part !== undefined)
      .join(', '),
    Result: [result.phase, result.reason, result.message]
      .filter((part) => part !== undefined && part !== '')
      .join(': '),
    'Drill fence': drill?.fence && (fence.join('; ') || 'allows nothing'),
    'Drill clean-up': drill?.cleanUp && `${drill.cleanUp.reason}: ${drill.cleanUp.message}`,
    'Plan snapshot (SHA-256)': execution.snapshotDigest,
    'report.json (SHA-256)': digest,
    'Signing key': keyId,
  };
  const rows = Object.entries(pairs).map(
    ([label, value]) =>
      value !== undefined &&
      markup`<tr><th>${label}</th><td>${excerpt(value, Math.max(maxText, 400))}</td></tr>`,
  );
  return markup`<table class="pairs">${rows}</table>`;
}
