/** The invariants that must hold at the end of a scenario, whatever faults were injected. */
import { eventually } from '../../../scripts/task-flow/eventually.js';
import { findRepeatedStatements } from '../../../scripts/task-flow/oceanbase.js';
import type { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';

/** The statements whose effect the harness delays. */
export const LATE_STATEMENTS = ['switchover to standby', 'switchover to primary'];

/** Retries a call to the simulator, which is also a target of faults. */
export const retrySimulatorCall = <T>(call: () => Promise<T>): Promise<T> =>
  eventually('the simulator', () => call().catch(() => undefined));

/** @returns a violation if the two values differ */
export const findMismatch = (what: string, actual: unknown, expected: unknown): string[] =>
  JSON.stringify(actual) === JSON.stringify(expected)
    ? []
    : [`${what}: ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`];

/**
 * @param expected.effects how many times each statement must have taken effect
 * @param expected.servers how many OBServers must have been created in total
 * @param expected.repeats statements of `effects` that differ only in a password, which the log redacts
 * @returns the violations
 */
export async function auditFlowEffects(
  testNamespace: OperatorTestNamespace,
  expected: { effects: Record<string, number>; servers: number; repeats?: string[] },
): Promise<string[]> {
  const { environment, namespace } = testNamespace;
  const effects = (await retrySimulatorCall(() => environment.simulator.log(namespace))).filter(
    ({ refused }) => refused === undefined,
  );
  const servers = [...environment.traces.keys()].filter((key) => key.startsWith(`OBServer/${namespace}/`));
  return [
    ...Object.entries(expected.effects).flatMap(([name, times]) =>
      findMismatch(name, effects.filter(({ statement }) => statement === name).length, times),
    ),
    ...findMismatch(
      'repeated statements',
      // No read can tell a `late` statement from a lost one, so it is sent again (F8.4). Its effects are counted above.
      (await retrySimulatorCall(() => findRepeatedStatements(testNamespace))).filter(
        (line) =>
          ![...LATE_STATEMENTS, ...(expected.repeats ?? [])].some(
            (name) => name in expected.effects && line.includes(` ${name} `),
          ),
      ),
      [],
    ),
    ...findMismatch(
      'violations reported by the simulator',
      await retrySimulatorCall(() => environment.simulator.violations(namespace)),
      [],
    ),
    ...findMismatch('OBServers created in total', servers.length, expected.servers),
  ];
}
