/** Finds and reports the edits that have no effect (F1.11). Pure. */
import { formatFieldValue } from '../core/schemas/fields.js';
import type { Definition, Violation } from './definition.js';
import { readRuledFields, type RuledField } from './edit-rules.js';
import type { FlowObject } from './kind.js';
import type { FlowStatus } from './status.js';

export type EditRecord = NonNullable<FlowStatus['edits']>;

/** The running object has a value, but only that it is another one is known. */
const UNKNOWN = '?';

const listFixedFields = (definition: Definition, object: FlowObject): RuledField[] =>
  readRuledFields(definition, object).filter(({ rule }) => rule.rule !== 'applied');

/** Implements `ReadContext.isRequested`. */
export function createRequestCheck(definition: Definition, object: FlowObject): (path: string) => boolean {
  return (path) => {
    const record = object.status?.edits;
    const field = readRuledFields(definition, object).find((one) => one.path === path);
    return record !== undefined && (record.found?.[path] ?? '') !== field?.digest;
  };
}

/** Returns the next `status.edits` of an idle object. */
export function updateEditRecord(definition: Definition, object: FlowObject, facts: unknown): EditRecord {
  const before = object.status?.edits;
  const fields = listFixedFields(definition, object);
  const inEffect = Object.fromEntries(
    fields.map(({ path, rule, digest }) => {
      const item = /\[(.*?)\]/.exec(path)?.[1];
      const matches =
        rule.rule === 'atCreation' ? rule.matches?.({ spec: object.spec, facts, item }) : undefined;
      const known = before?.inEffect?.[path] ?? digest;
      return [path, matches === true ? digest : matches === false && known === digest ? UNKNOWN : known];
    }),
  );
  const found = fields.filter(
    ({ path, digest }) => digest !== '' && (before === undefined || before.found?.[path] === digest),
  );
  const ignored = fields.filter(({ path, digest }) => inEffect[path] !== digest);
  return {
    inEffect,
    found:
      found.length === 0 ? undefined : Object.fromEntries(found.map(({ path, digest }) => [path, digest])),
    ignored: ignored.length === 0 ? undefined : ignored.map(describeIgnored),
  };
}

const adviceOf = ({ rule }: RuledField): string =>
  (rule.rule === 'atCreation' ? rule.advice : undefined) ?? 'revert it, or create a new object';

const describeIgnored = (field: RuledField): string =>
  `${field.path} is not in effect, because it counts only at creation; ${adviceOf(field)}`;

/** Describes the first ignored edit whose rule has `clearsReady`. */
export function findUnreadyEdit(
  definition: Definition,
  object: FlowObject,
  { inEffect }: EditRecord,
): string | undefined {
  const field = listFixedFields(definition, object).find(
    ({ path, rule, digest }) =>
      rule.rule === 'atCreation' && rule.clearsReady === true && inEffect?.[path] !== digest,
  );
  return field && describeIgnored(field);
}

/** Reviews an update. Both objects have their defaults. */
export function reviewEdits(
  definition: Definition,
  object: FlowObject,
  old: FlowObject,
): { refusals: Violation[]; warnings: Violation[] } {
  const before = new Map(listFixedFields(definition, old).map((field) => [field.path, field]));
  const edited = listFixedFields(definition, object).filter(
    ({ path, digest }) => (before.get(path)?.digest ?? digest) !== digest,
  );
  const { status = '', edits } = old.status ?? {};
  const willCreate = status === '' || definition.startOver?.includes(status) === true;
  // A refused edit may have passed while the webhook was unavailable.
  const isRevert = ({ path, digest }: RuledField): boolean => edits?.inEffect?.[path] === digest;
  const isRefused = ({ rule }: RuledField): boolean =>
    rule.rule === 'refused' && (rule.when?.(old.status) ?? true);
  const isTooLate = ({ rule }: RuledField): boolean =>
    rule.rule === 'atCreation' && !willCreate && rule.allows?.(object.spec, old.spec) !== true;
  const changes = edited.filter((field) => !isRevert(field));
  const effect = edits !== undefined && edits.inEffect === undefined ? 'may come too late' : 'has no effect';
  return {
    refusals: changes.filter(isRefused).map(({ path, value }) => ({
      path,
      message: `is ${formatFieldValue(value)}; it cannot be changed from ${formatFieldValue(before.get(path)?.value)}`,
    })),
    warnings: changes.filter(isTooLate).map((field) => ({
      path: field.path,
      message: `counts only at creation, so this edit ${effect}; ${adviceOf(field)}`,
    })),
  };
}
