/** Finds the placeholders of secrets in an action (S11.10). */
import type { Action } from '../schema/actions/action.js';
import { collectStrings } from '../validate/sample.js';
import { findPlaceholders } from './placeholders.js';

/** A key of a Secret that the action declares, or a secret output of the action `from`. */
export interface SecretUse {
  text: string;
  name: string;
  from?: string;
}

export function listSecretUses(value: unknown, { secrets }: Pick<Action, 'secrets'>): SecretUse[] {
  return collectStrings(value)
    .filter((text) => text.includes('secrets.'))
    .flatMap((text) => findPlaceholders(text, secrets).placeholders)
    .flatMap(({ text, reference }): SecretUse[] => {
      if (reference.kind === 'secret') return [{ text, name: reference.name }];
      return reference.kind === 'output' && reference.path[0] === 'secrets'
        ? [{ text, name: reference.path.slice(1).join('.'), from: reference.action }]
        : [];
    });
}

/** The variables of a script that reach its pod through a Secret. */
export const listSecretVariables = (action: Pick<Action, 'job' | 'secrets'>): string[] =>
  Object.entries(action.job?.script?.env ?? {}).flatMap(([name, value]) =>
    listSecretUses(value, action).length > 0 ? name : [],
  );
