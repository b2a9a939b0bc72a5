/** Validates the form of the entries of `accept`. Whether they match anything is checked when a run starts. */
import type { Problem } from '../../core/problem.js';
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import { findSimilarNames } from '../../core/similar-names.js';
import { isRiskReason, isUndoRisk, parseRisk, RISKS } from '../consent.js';

type Owner = 'action' | 'Execute' | 'Revert';

export const checkAccept = (entries: readonly string[] | undefined, path: string, owner: Owner): Problem[] =>
  (entries ?? []).flatMap((entry, index) => {
    const why = findFault(entry, owner);
    return why === undefined
      ? []
      : error(`${path}[${index}]`, 'InvalidField', `is ${formatFieldValue(entry)}; ${why}`);
  });

function findFault(entry: string, owner: Owner): string | undefined {
  const forms = listForms(owner);
  const { reason, subject } = parseRisk(entry);
  const form = forms.get(reason);
  if (form === undefined) {
    if (isRiskReason(reason)) return `${reason} applies only to a Revert`;
    const [near] = findSimilarNames(reason, [...forms.keys()]);
    return `must be one of ${[...forms.values()].join(', ')}${near === undefined ? '' : `; did you mean ${near}?`}`;
  }
  const isWellFormed = form === reason ? entry === reason : subject.trim() !== '';
  return isWellFormed ? undefined : `must be ${form}`;
}

const listForms = (owner: Owner): Map<string, string> =>
  new Map(
    Object.entries(RISKS)
      .filter(([reason]) => owner !== 'Execute' || !isUndoRisk(reason))
      .map(([reason, { subject }]) => [
        reason,
        owner === 'action' && isUndoRisk(reason) ? reason : `${reason}:${subject}`,
      ]),
  );
