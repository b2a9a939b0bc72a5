/** Renders everything in a view model, for an object of any kind (O12.1). */
import type { ObjectMeta } from '../../../../api/core/schema.js';
import type { AuditEntry, ViewModel } from '../../../../api/core/view/model.js';
import { toFacts } from '../../../../api/core/view/model.js';
import { joinParts } from '../../../../api/core/view/parts.js';
import { describeAuditParams, describeAuditUser } from '../../../../api/plan/view/audit.js';
import type { KindDetails } from '../../core/kind-support.js';
import { fieldLines, type Field, timeWithAge } from '../../core/render/fields.js';
import { stepTree, toCommonPhase } from '../../core/render/steps.js';
import { renderViewTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { renderTree } from '../../core/render/tree.js';
import type { ExplainOptions } from './explain.js';

export interface Description {
  word: string;
  metadata: ObjectMeta;
  view: ViewModel;
  details: KindDetails;
}

const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;

export function describeView(description: Description, options: ExplainOptions): string[] {
  const { view, details } = description;
  const { style, now, width, formatCommand } = options;
  const { steps = view.steps, next: { commands, notes = [] } = { commands: [] } } = details;
  const tables = mergeBy('id', view.tables, details.tables);
  const shown = new Set([
    view.message,
    ...[...steps, ...view.waits].map(({ message }) => message),
    ...steps.flatMap(({ facts = [] }) => facts.map(({ value }) => value)),
    ...tables.flatMap(({ rows }) => rows.flatMap(({ cells }) => cells)),
  ]);
  const problems = view.problems
    .filter(({ message, step }) => (message === '' ? step === undefined : !shown.has(message)))
    .map(({ subject, reason, message }) => style.warn(oneLine(joinParts(': ', subject, reason, message))));
  const brief = steps.map((step) => (step.message === view.message ? { ...step, message: undefined } : step));
  const section = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : ['', style.dim(`${title}:`), ...lines.map((line) => `  ${line}`)];
  return [
    ...fieldLines(listFields(description, options), style),
    ...section('Problems', problems),
    ...section(
      'Steps',
      renderTree(stepTree(brief, now), { style, width: width && width - 2, wrapNotes: true }),
    ),
    ...tables.flatMap((table) => section(table.title, renderViewTable(table, view.message))),
    ...section(
      'Audit trail',
      view.audit.map((entry) => oneLine(describeEntry(entry))),
    ),
    ...section('Next', [...notes, ...commands.map(formatCommand)].map(oneLine)),
  ];
}

const mergeBy = <T>(key: keyof T, base: readonly T[] = [], added: readonly T[] = []): T[] => [
  ...new Map([...base, ...added].map((item) => [item[key], item])).values(),
];

function listFields({ word, metadata, view, details }: Description, { style, now }: ExplainOptions): Field[] {
  const { name, namespace, creationTimestamp } = metadata;
  const { phase, reason, message, waits, links, urls = [] } = view;
  const facts = [
    ...toFacts({
      Now: view.lead,
      Message: waits.some((wait) => wait.message === message) ? undefined : message,
    }),
    ...waits.map((wait) => ({
      label: 'Waiting',
      value: joinParts(', until ', `${wait.kind}: ${wait.message}`, wait.until),
    })),
    ...links.map(({ label, name: value }) => ({ label, value })),
    ...mergeBy('label', view.facts, details.facts),
    ...urls.map(({ label, url }) => ({ label: `${label} URL`, value: url })),
    ...toFacts({ Created: creationTimestamp }),
  ];
  return [
    [
      `${word.charAt(0).toUpperCase()}${word.slice(1)}`,
      joinParts(' in namespace ', style.bold(oneLine(name)), namespace),
    ],
    ['Phase', style.phase(toCommonPhase(view), oneLine(joinParts(', ', phase, reason !== phase && reason)))],
    ...facts.map(({ label, value }): Field => [
      oneLine(label),
      TIME.test(value) ? timeWithAge(value, age(value, now)) : oneLine(value),
    ]),
  ];
}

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
