/** Writes a session's report in the JSON format of a test run. */
import { writeFile } from 'node:fs/promises';

export interface SessionSummary {
  /** The number of injected faults. */
  injected: number;
  violations: readonly string[];
  /** Required faults that were not injected. */
  missing: readonly string[];
}

/** Writes a report with one failed test for each violation and for each gap in coverage. */
export async function writeSessionReport(
  path: string,
  { injected, violations, missing }: SessionSummary,
): Promise<void> {
  const failed = [
    ...violations.map((why) => ({ fullName: 'the guarantees hold under faults', why })),
    ...(injected === 0 ? ['no fault was injected'] : missing).map((why) => ({
      fullName: 'every boundary is covered',
      why,
    })),
  ];
  const report = {
    numPassedTests: injected,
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
