/**
 * The engines ignore a variable that is not declared (T14.9). That is harmless if it is surplus, but an action that means
 * another variable would apply whatever else is pending, and succeed without its purpose.
 */
import { editDistance } from '../../../api/core/similar-names.js';
import { MAX_DECLARED_VARIABLES } from '../../../api/terraform/bounds.js';
import { listOwnVariables, variableIdOf } from '../../../api/terraform/kept-variables.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { VariableNotes } from '../../../api/terraform/source/notes.js';
import { listUndeclared } from '../../../api/terraform/variables.js';
import { invalidConfiguration } from './root-module.js';

/** A new name that appears while another disappears may be a rename. Further renames lead to the newest name. */
export function trackRenames(
  { declared: before, renamed = [] }: VariableNotes = {},
  declared: readonly string[],
): VariableNotes['renamed'] {
  if (before === undefined) return undefined;
  const added = declared.filter((name) => !before.includes(name));
  const follow = (names: string[]): string[] => [
    ...new Set(names.flatMap((name) => (declared.includes(name) ? name : added))),
  ];
  const renames = [...renamed, ...before.map((from) => ({ from, to: [from] }))]
    .filter(({ from }) => !declared.includes(from))
    .map(({ from, to }) => ({ from, to: follow(to) }))
    .filter(({ to }) => to.length > 0);
  const size = renames.reduce((sum, { to }) => sum + to.length, 0);
  // So many changes are a new configuration.
  return size === 0 || size > MAX_DECLARED_VARIABLES ? undefined : renames;
}

/** @throws OperationRefused if an action sets an undeclared variable, and not the declared one that it seems to mean. */
export function assertNoMisnamedVariable(
  specs: Pick<PinnedSpecs, 'run' | 'kept' | 'recovery'>,
  { declared = [], renamed = [] }: VariableNotes,
): void {
  if (specs.recovery?.role !== 'apply') return;
  const own = listOwnVariables(specs);
  const isSet = (name: string): boolean => own.some((variable) => variableIdOf(variable) === name);
  for (const key of listUndeclared(own, declared)) {
    const similar = declared.filter((name) => isMisspelling(key, name));
    const meant = similar.length > 0 ? similar : (renamed.find(({ from }) => from === key)?.to ?? []);
    if (meant.length === 0 || meant.some(isSet)) continue;
    const names = meant.map((name) => JSON.stringify(name)).join(', ');
    const hint = similar.length > 0 ? `but declares ${names}` : `any more, and has gained ${names}`;
    throw invalidConfiguration(
      `the configuration does not declare variable ${JSON.stringify(key)} ${hint}; correct the name in terraform.variables of the action, or remove it`,
    );
  }
}

/** Names that differ in a digit or in a last part of one letter, such as `zone_a` and `zone_b`, are a series. */
function isMisspelling(key: string, name: string): boolean {
  const stemOf = (text: string): string => text.replace(/[-_][a-z]$|\d+/gi, '#');
  if (stemOf(key) === stemOf(name)) return false;
  const plain = (text: string): string => text.toLowerCase().replaceAll(/[-_]/g, '');
  return editDistance(plain(key), plain(name)) <= (key.length < 5 ? 0 : 1);
}
