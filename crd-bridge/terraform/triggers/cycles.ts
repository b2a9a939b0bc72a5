/** Which triggers close a circle (T12.2). Pure. */
import type { RunTrigger } from '../../../api/terraform/schema/run-trigger.js';

/** What decides about a trigger. */
export type TriggerEdge = Pick<RunTrigger, 'metadata' | 'spec'>;

/** Runs that may follow each other by triggers. */
export const MAX_DEPTH = 10;

const sourceOf = ({ metadata, spec }: TriggerEdge): string =>
  `${spec.source.namespace ?? metadata.namespace ?? ''}/${spec.source.name}`;
const targetOf = ({ metadata, spec }: TriggerEdge): string =>
  `${metadata.namespace ?? ''}/${spec.target.name}`;

/** Older ones first. */
function byAge(one: TriggerEdge, other: TriggerEdge): number {
  // What is not stored yet has no time, and is the youngest.
  const ageOf = ({ metadata }: TriggerEdge): string => metadata.creationTimestamp ?? '~';
  return (
    ageOf(one).localeCompare(ageOf(other)) ||
    (one.metadata.uid ?? '~').localeCompare(other.metadata.uid ?? '~')
  );
}

/**
 * The circles that triggers would close with older ones that close none, by the uid of the trigger: workspaces in the order in
 * which runs would follow each other, the first one again at the end. Disabled ones count, as they may be switched on.
 */
export function circlesOf(triggers: readonly TriggerEdge[]): Map<string, string[]> {
  const next = new Map<string, string[]>();
  const circles = new Map<string, string[]>();
  for (const trigger of triggers.toSorted(byAge)) {
    const [source, target] = [sourceOf(trigger), targetOf(trigger)];
    const path = source === target ? [source] : pathOf(next, target, source);
    if (path === undefined) next.set(source, [...(next.get(source) ?? []), target]);
    else circles.set(trigger.metadata.uid ?? '', source === target ? [source, source] : [source, ...path]);
  }
  return circles;
}

/** A way from one workspace to another along triggers. */
function pathOf(next: ReadonlyMap<string, string[]>, from: string, to: string): string[] | undefined {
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

/** Why a trigger is not used: the circle, for a person. */
export const circleMessage = (circle: readonly string[]): string =>
  `it would close a circle of triggers: ${circle.join(' -> ')}; runs would follow each other without end`;
