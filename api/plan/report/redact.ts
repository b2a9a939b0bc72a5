/** Removes secrets and response bodies from a report (O7.2). */
import { listQuotedForms } from '../../core/pod-status.js';
import { createSecretRedactor, findUrlPasswords, redactUrlPasswords } from '../../core/redact.js';
import { REDACTED_NAME } from '../template/secret-names.js';
import type { RunReport } from './document.js';
import { hideSecretValues } from '../view/secret-text.js';

/**
 * The start of a response body, as the message of an HTTP action quotes it. The closing quote is optional, because the
 * message may have been cut.
 */
const QUOTED_BODY = /( returned \d{3}) \("(?:[^"\\]|\\.?)*(?:"\)?)?/g;

/**
 * Redacts the parameters whose names suggest a secret, and their values in all free text. Names, phases and times are
 * left alone, because a short value such as `shop` would otherwise damage them.
 *
 * @param values the parameters of the run, its requests and its nested runs
 */
export function redactReport(report: RunReport, values: readonly (readonly [string, unknown])[]): RunReport {
  const secrets = createSecretRedactor();
  for (const [name, value] of values) {
    const text = typeof value === 'string' || typeof value === 'number' ? String(value) : '';
    if (REDACTED_NAME.test(name) && text !== 'true' && text !== 'false')
      for (const form of [text, ...listQuotedForms(text)]) secrets.add(form);
    for (const password of findUrlPasswords(text)) secrets.add(password);
  }
  const clean = <T>(value: T): T =>
    typeof value === 'string'
      ? (redactUrlPasswords(secrets.redact(value.replace(QUOTED_BODY, '$1'))) as T)
      : value;
  const cleanMessage = <T extends { message?: string | undefined }>(item: T): T => ({
    ...item,
    message: clean(item.message),
  });
  const cleanSteps = (steps: RunReport['steps']): RunReport['steps'] =>
    steps.map((step) => cleanMessage({ ...step, name: step.name.replace(ITEM, clean) }));
  const { execution, result, objectives, drill } = report;
  return {
    ...report,
    execution: {
      ...execution,
      accepted: execution.accepted?.map((entry) => clean(entry)),
      reason: clean(execution.reason),
    },
    result: cleanMessage(result),
    objectives: { ...objectives, rpo: objectives.rpo && cleanMessage(objectives.rpo) },
    drill: drill && { ...drill, cleanUp: drill.cleanUp && cleanMessage(drill.cleanUp) },
    parameters: report.parameters.map((one) => ({
      ...one,
      value: clean(hideSecretValues({ [one.name]: one.value })[one.name]) as typeof one.value,
    })),
    // The name of a workflow, and so the subject of its problem, includes the item of its forEach.
    problems: report.problems.map((problem) =>
      cleanMessage({ ...problem, subject: problem.subject.replace(ITEM, clean) }),
    ),
    steps: cleanSteps(report.steps),
    nested: report.nested?.map((run) => ({ ...run, steps: cleanSteps(run.steps) })),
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
