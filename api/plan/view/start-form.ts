/** Derives the form that starts a plan from the plan and its workflows (O10.15). This file loads the expression parser. */
import { groupBy } from '../../core/group-by.js';
import { REDACTED } from '../../core/redact.js';
import { sha256 } from '../../core/sha256.js';
import { formatTruncatedList } from '../../core/text.js';
import type { ViewField } from '../../core/view/model.js';
import { findDescriptor } from '../actions/table.js';
import { hookOf, isRollbackHook } from '../order/hooks.js';
import { findPlaceholders } from '../template/placeholders.js';
import { REDACTED_NAME } from '../template/secret-names.js';
import type { Action, DRPlan, DRWorkflow, Parameter } from '../types.js';
import { collectStrings } from '../validate/sample.js';
import { readsMode } from '../when/when.js';
import { describeParameter } from './parameters.js';
import type { StartForm } from './plan-operations.js';
import type { WorkflowLookup } from './runbook.js';
import { hideSecretText } from './secret-text.js';

export function buildStartForm(plan: DRPlan, lookup: WorkflowLookup): StartForm {
  const { metadata, spec } = plan;
  const uses = spec.stages.flatMap(({ workflows }) => workflows);
  const workflows = [...new Set(uses.map(({ workflowRef }) => lookup(workflowRef)))].filter(
    (one): one is DRWorkflow => typeof one === 'object',
  );
  const listFields = (top: readonly Parameter[]): ViewField[] =>
    toFields(
      uses.map(({ workflowRef, params = [], forEach }) => {
        const workflow = lookup(workflowRef);
        const declared = typeof workflow === 'object' ? (workflow.spec.parameters ?? []) : [];
        const list = forEach?.itemsFrom === undefined ? [] : [{ name: forEach.itemsFrom, required: true }];
        // The item of a forEach outranks a value of the execution.
        return [...declared, ...list, ...(spec.globalParams ?? []), ...params, ...top].filter(
          ({ name }) => name !== forEach?.param,
        );
      }),
    );
  return {
    fields: listFields([]),
    drillFields: listFields(spec.drill?.params ?? []),
    readsMode:
      spec.stages.some(({ when }) => when !== undefined && readsMode(when)) ||
      workflows.some((workflow) => workflow.spec.actions.some(dependsOnMode)),
    version: sha256(
      [metadata, ...workflows.map((one) => one.metadata)]
        .map(({ uid, generation }) => `${uid}/${generation}`)
        .join(),
    ),
  };
}

/** A nested plan inherits the mode, and Delete turns the write of a Clusternet action into a deletion. */
const dependsOnMode = (action: Action): boolean =>
  action.type === 'Plan' ||
  findDescriptor(action.type)?.deletion === 'derived' ||
  (hookOf(action) !== undefined && !isRollbackHook(action)) ||
  (action.when !== undefined && readsMode(action.when)) ||
  collectStrings(action).some((text) =>
    findPlaceholders(text).placeholders.some(
      ({ reference }) => 'name' in reference && reference.name === 'mode',
    ),
  );

/** @param uses for each use of a workflow, its entries from the lowest precedence to the highest (S2.1) */
function toFields(uses: readonly Parameter[][]): ViewField[] {
  const byUse = uses.flatMap((entries) => [...groupBy(entries, ({ name }) => name)]);
  return [...groupBy(byUse, ([name]) => name)].map(([name, own]) =>
    toField(
      name,
      own.map(([, entries]) => entries),
    ),
  );
}

const setsValue = ({ value, default: fallback, valueFrom }: Parameter): boolean =>
  (valueFrom ?? value ?? fallback) !== undefined;

function toField(name: string, uses: readonly Parameter[][]): ViewField {
  const all = uses.flat();
  const winners = uses.map((entries) => entries.findLast(setsValue));
  const isMissing = uses.some(
    (entries, index) =>
      entries.some(({ required }) => required === true) &&
      winners[index]?.valueFrom === undefined &&
      (winners[index]?.value ?? winners[index]?.default ?? '') === '',
  );
  const texts = [...new Set(winners.map((winner) => winner && describeParameter(winner)))];
  const isSecret = REDACTED_NAME.test(name);
  const isLiteral =
    texts.length === 1 &&
    !isSecret &&
    texts[0]?.includes(REDACTED) !== true &&
    winners.every((winner) => winner?.valueFrom === undefined);
  const known = texts.filter((text) => text !== undefined);
  return {
    name,
    type: all.find(({ type }) => type !== undefined)?.type ?? 'string',
    isRequired: all.some(({ required }) => required === true),
    description: all.flatMap(({ description }) => (description ? hideSecretText(description) : []))[0],
    default: isLiteral && !isMissing ? known[0] : undefined,
    source:
      isLiteral || isMissing || known.length === 0 ? undefined : formatTruncatedList(known, MAX_SOURCES),
    isSecret: isSecret || undefined,
  };
}

const MAX_SOURCES = 5;
