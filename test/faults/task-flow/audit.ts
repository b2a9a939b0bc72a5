/** What has to be true at the end of a journey, whatever was done to the programs meanwhile. */
import { eventually } from '../../../scripts/task-flow/eventually.js';
import { repeatsIn } from '../../../scripts/task-flow/oceanbase.js';
import type { Space } from '../../../scripts/task-flow/space.js';

/** The simulator is struck too. */
export const insisting = <T>(ask: () => Promise<T>): Promise<T> =>
  eventually('the simulator', () => ask().catch(() => undefined));

/** @returns a violation, unless the two are the same */
export const compare = (what: string, found: unknown, wanted: unknown): string[] =>
  JSON.stringify(found) === JSON.stringify(wanted)
    ? []
    : [`${what}: ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`];

/**
 * @param wanted.effects how often each statement has taken effect
 * @param wanted.servers how many OBServers were ever made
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
      'what the simulator has seen',
      await insisting(() => stand.simulator.violations(namespace)),
      [],
    ),
    ...compare('OBServers ever made', servers.length, wanted.servers),
  ];
}
