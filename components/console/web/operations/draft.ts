/** What a user has typed into a dialog. It outlives a change of the object and a new sign-in (O10.8). */
import type { ViewInput, ViewInputs } from '../../../../api/core/view/model.js';
import { REDACTED_NAME } from '../../../../api/plan/template/secret-names.js';
import { isConsent, isPerChoice } from '../../inputs.js';

export type Pair = readonly [name: string, value: string];

export interface ParamsDraft {
  /** The known parameters that the user has changed. */
  fields: Pair[];
  /** Those that the user has added. */
  pairs: Pair[];
  /** A repeated run set these to their defaults. They are sent too, because a stage's condition sees no default. */
  pinned?: string[];
}

export type DraftValue = { text: string } | { accepted: string[] } | ParamsDraft;

/** By input name. */
export type Draft = Readonly<Record<string, DraftValue>>;

export interface KeptDraft {
  values: Draft;
  /** A second try keeps the name, so that it cannot create a second object. */
  nameSuffix: string;
}

/**
 * Leaves out what is empty or has its default, because a value of the execution would outrank every other. A value
 * without a name stays, so that it blocks the request instead of being lost.
 */
export function toInputs(inputs: readonly ViewInput[], draft: Draft): ViewInputs {
  const entries = inputs.map((input): readonly [string, NonNullable<ViewInputs[string]>] => {
    const value = draft[input.name] ?? { text: '' };
    if ('text' in value) return [input.name, value.text.trim()];
    // A check may have withdrawn a choice, whose box can then no longer be cleared.
    if ('accepted' in value) return [input.name, value.accepted.filter((one) => isOffered(input, one))];
    const defaults = new Map(listFields(input).map((field) => [field.name, field.default]));
    const changed = value.fields.filter(
      ([name, text]) => text !== (defaults.get(name) ?? '') || value.pinned?.includes(name) === true,
    );
    const added = value.pairs
      .map(([name, text]) => [name.trim(), text] as const)
      .filter((pair) => pair.join('') !== '');
    return [input.name, Object.fromEntries([...changed, ...added])];
  });
  return Object.fromEntries(entries.filter(([, value]) => Object.keys(value).length > 0));
}

const isOffered = (input: ViewInput, choice: string): boolean =>
  'choices' in input && input.choices.some(({ value }) => value === choice);

const listFields = (input: ViewInput): { name: string; default?: string | undefined }[] =>
  input.type === 'params' ? (input.fields ?? []) : [];

/** A parameter that has no field, or no longer has one, becomes a pair, where the user sees it. */
export function toDraft(inputs: readonly ViewInput[], values: ViewInputs): Draft {
  return Object.fromEntries(
    inputs.flatMap((input): [string, DraftValue][] => {
      const value = values[input.name];
      if (value === undefined) return [];
      if (typeof value === 'string') return [[input.name, { text: value }]];
      return [
        [input.name, Array.isArray(value) ? { accepted: value } : presetParams(input, Object.entries(value))],
      ];
    }),
  );
}

function presetParams(input: ViewInput, all: readonly Pair[]): ParamsDraft {
  const isDefault = ([name, text]: Pair): boolean =>
    listFields(input).some((field) => field.name === name && text === (field.default ?? ''));
  return { ...placeParams(input, all), pinned: all.filter(isDefault).map(([name]) => name) };
}

function placeParams(input: ViewInput, all: readonly Pair[]): ParamsDraft {
  const isKnown = ([name]: Pair): boolean => listFields(input).some((field) => field.name === name);
  return { fields: all.filter(isKnown), pairs: all.filter((pair) => !isKnown(pair)) };
}

const inMemory = new Map<string, KeptDraft>();

/** Single sign-on leaves the page, so the tab's storage has a copy, without secrets. */
export function keepDraft(key: string, draft: KeptDraft | undefined): void {
  if (draft === undefined) inMemory.delete(key);
  else inMemory.set(key, draft);
  const isPublic = ([name]: Pair): boolean => !REDACTED_NAME.test(name);
  const withoutSecrets = (name: string, value: unknown): unknown =>
    (name === 'fields' || name === 'pairs') && Array.isArray(value)
      ? (value as Pair[]).filter(isPublic)
      : value;
  try {
    if (draft === undefined) sessionStorage.removeItem(key);
    else sessionStorage.setItem(key, JSON.stringify(draft, withoutSecrets));
  } catch {
    // The browser's settings forbid storage, which leaves the copy in memory.
  }
}

/** What the user agreed to may have changed since, so acknowledgements and confirmations are asked again. */
export function restoreDraft(key: string, inputs: readonly ViewInput[]): KeptDraft | undefined {
  const kept = inMemory.get(key) ?? readStored(key);
  if (kept === undefined) return undefined;
  const values = inputs.flatMap((input): [string, DraftValue][] => {
    const value = kept.values[input.name];
    if (value === undefined || isPerChoice(input) || (isConsent(input) && input.type !== 'text')) return [];
    return [
      [
        input.name,
        'pairs' in value ? { ...value, ...placeParams(input, [...value.fields, ...value.pairs]) } : value,
      ],
    ];
  });
  return { ...kept, values: Object.fromEntries(values) };
}

function readStored(key: string): KeptDraft | undefined {
  try {
    return (JSON.parse(sessionStorage.getItem(key) ?? 'null') as KeptDraft | null) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Like the suffix of a generated name, it has no vowels. */
export const createNameSuffix = (): string =>
  [...crypto.getRandomValues(new Uint8Array(5))]
    .map((byte) => 'bcdfghjklmnpqrstvwxz2456789'[byte % 27])
    .join('');
