/** The sections of `describe` that follow the conditions of an execution. */
import type { AuditEntry } from '../../../../api/core/view-model.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../../api/plan/types.js';
import { describeAuditParams, describeAuditUser, listAuditEntries } from '../../../../api/plan/view/audit.js';
import type { Style } from '../../core/render/style.js';
import { oneLine } from '../../core/render/text.js';

const section = (title: string, lines: readonly string[], style: Style): string[] =>
  lines.length === 0 ? [] : ['', style.dim(`${title}:`), ...lines.map((line) => `  ${oneLine(line)}`)];

export function describeFindings({ preflight }: DRPlanExecutionStatus, style: Style): string[] {
  const { findings = [], omitted = 0 } = preflight ?? {};
  const lines = findings.map(
    ({ level, at, action, reason, message }) => `${level} at ${at} (${action}): ${reason}: ${message}`,
  );
  return section('Preflight findings', [...lines, ...(omitted > 0 ? [`… and ${omitted} more`] : [])], style);
}

/** Steering requests, the cancel and the answers to approvals, oldest first (O1.9). */
export const describeAuditTrail = (execution: DRPlanExecution, style: Style): string[] =>
  section('Audit trail', listAuditEntries(execution).map(describeEntry), style);

function describeEntry(entry: AuditEntry): string {
  const { time, verb, step, comment, result, refusal, message } = entry;
  const request = [
    time,
    `${describeAuditUser(entry)}:`,
    verb,
    step,
    describeAuditParams(entry),
    comment && JSON.stringify(comment),
  ];
  const outcome = [result, refusal, message].filter((part) => part !== undefined && part !== '');
  return `${request.filter((part) => part !== undefined).join(' ')} -> ${outcome.join(': ')}`;
}
