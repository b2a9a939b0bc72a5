/**
 * The link from a nested run to its parent. The bridge writes it on the execution that it creates for a nested plan.
 */
import { isObject, parseJson } from '../../core/json.js';

/** Maximum nesting depth of plans below a run. */
export const MAX_NESTING = 5;

/** The parent action of a nested run. */
export interface Nesting {
  /** The execution that contains the action. */
  parent: { name: string; uid: string };
  /** Position of the action, `stage/workflow/action`. */
  at: string;
  /** The ancestor plans, outermost first. The length is the nesting depth. */
  plans: string[];
  /** The parent's snapshot, if it has the definition that this run must use (O8.7). */
  pinnedIn?: { name: string; digest: string };
  /** The run does not check that its plan is ready, because its parent has done so, or is a continuation or a revert (O5.25). */
  isChecked?: true;
  /** For a drill: the parent's clean-up reverts it. */
  parentCleansUp?: true;
  /** For a revert: the parent's undo restores something after it. */
  isFollowed?: true | undefined;
  /** For a drill: the parameters that neither a user nor `drill.params` chose. */
  productionParams?: string[];
  /** The parameters whose values the author of an outer plan has fixed (S8.12). */
  fixedParams?: string[];
}

/** Parses the annotation. Returns undefined if it is missing or malformed. */
export function readNesting(text: string | undefined): Nesting | undefined {
  if (text === undefined) return undefined;
  const value = parseJson(text);
  return isNesting(value) ? value : undefined;
}

function isNesting(value: unknown): value is Nesting {
  if (!isObject(value) || !isObject(value.parent)) return false;
  const { parent, at, plans } = value;
  return (
    typeof parent.name === 'string' &&
    typeof parent.uid === 'string' &&
    typeof at === 'string' &&
    Array.isArray(plans) &&
    plans.every((name) => typeof name === 'string')
  );
}
