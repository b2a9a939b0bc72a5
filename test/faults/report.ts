/** The report of a session, in the shape of a test run's: what was wrong stands in it by name. */
import { writeFile } from 'node:fs/promises';

/** What there is to tell of a session. */
export interface SessionOutcome {
  /** How many faults struck. */
  struck: number;
  violations: readonly string[];
  /** What was not struck though it had to be. */
  missing: readonly string[];
}

/** Writes a report that says of each violation what it was, and of too little struck where. */
export async function writeReport(
  path: string,
  { struck, violations, missing }: SessionOutcome,
): Promise<void> {
  const failed = [
    ...violations.map((why) => ({ fullName: 'a promise is kept under faults', why })),
    ...(struck === 0 ? ['no fault struck'] : missing).map((why) => ({
      fullName: 'every boundary is struck',
      why,
    })),
  ];
  const report = {
    numPassedTests: struck,
    numFailedTests: failed.length,
    testResults: [
      {
        name: 'test/faults/main.ts',
        status: failed.length > 0 ? 'failed' : 'passed',
        assertionResults: failed.map(({ fullName, why }) => ({
          status: 'failed',
          fullName,
          failureMessages: [why],
        })),
      },
    ],
  };
  await writeFile(path, JSON.stringify(report));
}
