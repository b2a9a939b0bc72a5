/**
 * An action's outputs can list the same objects up to three times: as the objects written, as the objects created and,
 * if there is only one, in a field of its own. This module removes the duplicates from payloads.
 */
import type { ObjectReference } from '../../core/schema.js';
import type { ActionOutputs } from '../types.js';

const SINGLE_REF_FIELDS = [
  'resourceRef',
  'localizationRef',
  'globalizationRef',
  'helmChartRef',
  'subscriptionRef',
] as const;

/** A field that is omitted because it duplicates `created` or, if that is absent, `resourceRefs`. */
export type DuplicateOutputField = (typeof SINGLE_REF_FIELDS)[number] | 'resourceRefs';

/** Outputs as sent in a payload. `same` lists the omitted duplicate fields. */
export interface CompactOutputs {
  outputs: ActionOutputs;
  same?: DuplicateOutputField[];
}

/** Removes the output fields that duplicate others. */
export function compactOutputs(whole: ActionOutputs): CompactOutputs {
  const outputs = { ...whole };
  const same: DuplicateOutputField[] = [];
  const [only, ...others] = listOf(outputs) ?? [];
  for (const field of SINGLE_REF_FIELDS) {
    if (only === undefined || others.length > 0 || !isSame(outputs[field], only)) continue;
    delete outputs[field];
    same.push(field);
  }
  if (outputs.created !== undefined && isSame(outputs.resourceRefs, outputs.created)) {
    delete outputs.resourceRefs;
    same.push('resourceRefs');
  }
  return { outputs, ...(same.length > 0 && { same }) };
}

/** The inverse of {@link compactOutputs}. */
export function expandOutputs({ outputs, same = [] }: CompactOutputs): ActionOutputs {
  const list = listOf(outputs);
  if (list === undefined) return outputs;
  const restored = same.map((field) => [field, field === 'resourceRefs' ? list : list[0]] as const);
  return { ...Object.fromEntries(restored), ...outputs };
}

const listOf = ({ created, resourceRefs }: ActionOutputs): ObjectReference[] | undefined =>
  created ?? resourceRefs;

const isSame = (one: unknown, other: unknown): boolean =>
  one !== undefined && JSON.stringify(one) === JSON.stringify(other);
