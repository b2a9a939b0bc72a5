/** Removes secrets and response bodies from a report (O7.2). */
import { listQuotedForms } from '../../core/pod-status.js';
import { createSecretRedactor, REDACTED } from '../../core/redact.js';
import { SECRET_NAME } from '../template/secret-names.js';
import type { RunReport } from './document.js';

/**
 * The start of a response body, as the message of an HTTP action quotes it. The closing quote is optional, because the
 * message may have been cut.
 */
const QUOTED_BODY = /( returned \d{3}) \("(?:[^"\\]|\\.?)*(?:"\)?)?/g;

/**
 * Redacts the parameters whose names suggest a secret, and their values in all free text. Names, phases and times are
 * left alone, because a short value such as `shop` would otherwise damage them.
 *
 * @param values parameters to consider besides those in the report
 */
export function redactReport(report: RunReport, values: readonly (readonly [string, unknown])[]): RunReport {
  const secrets = createSecretRedactor();
  for (const [name, value] of [
    ...report.parameters.map((one) => [one.name, one.value] as const),
    ...values,
  ]) {
    const text = typeof value === 'string' || typeof value === 'number' ? String(value) : '';
    if (SECRET_NAME.test(name) && text !== 'true' && text !== 'false')
      for (const form of [text, ...listQuotedForms(text)]) secrets.add(form);
  }
  const clean = <T>(value: T): T =>
    typeof value === 'string' ? (secrets.redact(value.replace(QUOTED_BODY, '$1')) as T) : value;
  const cleanMessage = <T extends { message?: string | undefined }>(item: T): T => ({
    ...item,
    message: clean(item.message),
  });
  const { execution, result, objectives, drill } = report;
  return {
    ...report,
    execution: { ...execution, reason: clean(execution.reason) },
    result: cleanMessage(result),
    objectives: { ...objectives, rpo: objectives.rpo && cleanMessage(objectives.rpo) },
    drill: drill && { ...drill, cleanUp: drill.cleanUp && cleanMessage(drill.cleanUp) },
    parameters: report.parameters.map((one) => ({
      ...one,
      value: SECRET_NAME.test(one.name) ? REDACTED : clean(one.value),
    })),
    // The name of a workflow, and so the subject of its problem, includes the item of its forEach.
    problems: report.problems.map((problem) =>
      cleanMessage({ ...problem, subject: problem.subject.replace(ITEM, clean) }),
    ),
    steps: report.steps.map((step) => cleanMessage({ ...step, name: step.name.replace(ITEM, clean) })),
    audit: report.audit.map((entry) =>
      cleanMessage({
        ...entry,
        comment: clean(entry.comment),
        params:
          entry.params &&
          Object.fromEntries(Object.entries(entry.params).map(([name, value]) => [name, clean(value)])),
      }),
    ),
  };
}

const ITEM = /\[[^]*/;
