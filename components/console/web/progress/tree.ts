/** Turns the steps of a view into the rows of the timeline. */
import type { ViewStep } from '../../../../api/core/view/model.js';

export interface TreeRow {
  step: ViewStep;
  depth: number;
  /** Undefined if the step has no children. */
  isOpen: boolean | undefined;
}

/** A small run starts with everything open, and a large one only with what needs attention. */
const MAX_OPEN_STEPS = 60;

/** @param toggled the steps that the user has opened or closed */
export function listTreeRows(
  steps: readonly ViewStep[],
  toggled: ReadonlyMap<string, boolean>,
  selectedId?: string,
): TreeRow[] {
  const selected = selectedId === undefined ? undefined : withAncestors(steps, [selectedId]);
  const children = new Map<string | undefined, ViewStep[]>();
  for (const step of steps) {
    const siblings = children.get(step.parent) ?? [];
    siblings.push(step);
    children.set(step.parent, siblings);
  }
  const listChildren = ({ id }: ViewStep): ViewStep[] => {
    const own = children.get(id) ?? [];
    // The only workflow of a stage would repeat the stage's row.
    const [only] = own.length === 1 && own[0]?.level === 'workflow' ? own : [];
    return (only && children.get(only.id)) ?? own;
  };
  const visit = (step: ViewStep, depth: number): TreeRow[] => {
    const below = listChildren(step);
    if (below.length === 0) return [{ step, depth, isOpen: undefined }];
    const isOpen =
      toggled.get(step.id) ??
      (steps.length <= MAX_OPEN_STEPS || needsAttention(step) || selected?.has(step.id) === true);
    return [{ step, depth, isOpen }, ...(isOpen ? below.flatMap((child) => visit(child, depth + 1)) : [])];
  };
  return (children.get(undefined) ?? []).flatMap((step) => visit(step, 0));
}

export const needsAttention = ({ tone }: ViewStep): boolean =>
  tone === 'running' || tone === 'waiting' || tone === 'failure';

/** A closed step stands for the steps inside it. */
export function withAncestors(steps: readonly ViewStep[], ids: readonly string[]): Set<string> {
  const parents = new Map(steps.map(({ id, parent }) => [id, parent]));
  const all = new Set(ids);
  // Iterating a Set also visits what is added meanwhile.
  for (const id of all) all.add(parents.get(id) ?? id);
  return all;
}
