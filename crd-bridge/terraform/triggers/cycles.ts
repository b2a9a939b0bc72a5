/** Detects triggers that create a cycle (T12.2). Pure. */
import type { RunTrigger } from '../../../api/terraform/schema/run-trigger.js';

/** The parts of a trigger that cycle detection needs. */
export type TriggerEdge = Pick<RunTrigger, 'metadata' | 'spec'>;

/** The maximum length of a chain of triggered runs. */
export const MAX_TRIGGER_DEPTH = 10;

const sourceOf = ({ metadata, spec }: TriggerEdge): string =>
  `${spec.source.namespace ?? metadata.namespace ?? ''}/${spec.source.name}`;
const targetOf = ({ metadata, spec }: TriggerEdge): string =>
  `${metadata.namespace ?? ''}/${spec.target.name}`;

/** Sorts oldest first. */
function byAge(one: TriggerEdge, other: TriggerEdge): number {
  // A trigger that is not stored yet has no timestamp and sorts last.
  const ageOf = ({ metadata }: TriggerEdge): string => metadata.creationTimestamp ?? '~';
  return (
    ageOf(one).localeCompare(ageOf(other)) ||
    (one.metadata.uid ?? '~').localeCompare(other.metadata.uid ?? '~')
  );
}

/**
 * Returns, by trigger uid, the cycle that a trigger would form with older, acyclic triggers. A cycle lists the
 * workspaces in run order and repeats the first one at the end. Disabled triggers count, because they can be enabled.
 */
export function findTriggerCycles(triggers: readonly TriggerEdge[]): Map<string, string[]> {
  const next = new Map<string, string[]>();
  const cycles = new Map<string, string[]>();
  for (const trigger of triggers.toSorted(byAge)) {
    const [source, target] = [sourceOf(trigger), targetOf(trigger)];
    const path = source === target ? [source] : findPath(next, target, source);
    if (path === undefined) next.set(source, [...(next.get(source) ?? []), target]);
    else cycles.set(trigger.metadata.uid ?? '', source === target ? [source, source] : [source, ...path]);
  }
  return cycles;
}

/** Finds a path of triggers from one workspace to another. */
function findPath(next: ReadonlyMap<string, string[]>, from: string, to: string): string[] | undefined {
  const cameFrom = new Map<string, string | undefined>([[from, undefined]]);
  const queue = [from];
  for (let at = queue.shift(); at !== undefined; at = queue.shift()) {
    if (at === to) {
      const path: string[] = [];
      for (let step: string | undefined = at; step !== undefined; step = cameFrom.get(step))
        path.unshift(step);
      return path;
    }
    for (const each of next.get(at) ?? []) {
      if (cameFrom.has(each)) continue;
      cameFrom.set(each, at);
      queue.push(each);
    }
  }
  return undefined;
}

/** Explains that a trigger is not used because of a cycle. */
export const formatCycleMessage = (cycle: readonly string[]): string =>
  `it would create a trigger cycle: ${cycle.join(' -> ')}; runs would trigger each other forever`;
