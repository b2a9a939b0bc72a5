/** The invariants that must hold at the end of a scenario, whatever faults were injected. */
import { eventually } from '../../../scripts/task-flow/eventually.js';
import { repeatsIn } from '../../../scripts/task-flow/oceanbase.js';
import type { Space } from '../../../scripts/task-flow/space.js';

/** Retries a call to the simulator, which is also a target of faults. */
export const insisting = <T>(ask: () => Promise<T>): Promise<T> =>
  eventually('the simulator', () => ask().catch(() => undefined));

/** @returns a violation if the two values differ */
export const compare = (what: string, found: unknown, wanted: unknown): string[] =>
  JSON.stringify(found) === JSON.stringify(wanted)
    ? []
    : [`${what}: ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`];

/**
 * @param expected.effects how many times each statement must have taken effect
 * @param expected.servers how many OBServers must have been created in total
 * @returns the violations
 */
export async function audit(
  space: Space,
  wanted: { effects: Record<string, number>; servers: number },
): Promise<string[]> {
  const { stand, namespace } = space;
  const effects = (await insisting(() => stand.simulator.log(namespace))).filter(
    ({ refused }) => refused === undefined,
  );
  const servers = [...stand.traces.keys()].filter((key) => key.startsWith(`OBServer/${namespace}/`));
  return [
    ...Object.entries(wanted.effects).flatMap(([name, times]) =>
      compare(name, effects.filter(({ statement }) => statement === name).length, times),
    ),
    ...compare('repeated statements', await insisting(() => repeatsIn(space)), []),
    ...compare(
      'violations reported by the simulator',
      await insisting(() => stand.simulator.violations(namespace)),
      [],
    ),
    ...compare('OBServers created in total', servers.length, wanted.servers),
  ];
}
