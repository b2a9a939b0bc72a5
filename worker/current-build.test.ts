import { pino } from 'pino';
import { expect, it } from 'vitest';
import { becomeCurrent } from './current-build.js';

type Service = Parameters<typeof becomeCurrent>[0];

const build = { deploymentName: 'drover-c', buildId: 'new', pinsRuns: true };

/**
 * Runs `becomeCurrent` against a fake Temporal with these builds, and returns the build IDs that it made current.
 * `wasCurrent` marks a build that has been the current version before.
 */
async function after(
  builds: { buildId: string; wasCurrent: boolean }[],
  current?: string,
): Promise<string[]> {
  const set: string[] = [];
  const service = {
    describeWorkerDeployment: () =>
      Promise.resolve({
        conflictToken: new Uint8Array([1]),
        workerDeploymentInfo: {
          versionSummaries: builds.map(({ buildId, wasCurrent }) => ({
            deploymentVersion: { deploymentName: 'drover-c', buildId },
            ...(wasCurrent && { lastCurrentTime: { seconds: 1 } }),
          })),
          routingConfig: { currentDeploymentVersion: current === undefined ? null : { buildId: current } },
        },
      }),
    setWorkerDeploymentCurrentVersion: ({ buildId }: { buildId: string }) => {
      set.push(buildId);
      return Promise.resolve({});
    },
  } as unknown as Service;
  const { signal } = new AbortController();
  const log = pino({ level: 'silent' });
  await becomeCurrent(service, build, { namespace: 'default', identity: 'test', log, signal });
  return set;
}

it('promotes a build that has never been current', async () => {
  expect(await after([{ buildId: 'new', wasCurrent: false }])).toEqual(['new']);
  const old = { buildId: 'old', wasCurrent: true };
  expect(await after([old, { buildId: 'new', wasCurrent: false }], 'old')).toEqual(['new']);
});

it('does not promote a build that was replaced or is already current', async () => {
  const both = ['old', 'new'].map((buildId) => ({ buildId, wasCurrent: true }));
  expect(await after(both, 'old')).toEqual([]);
  expect(await after(both, 'new')).toEqual([]);
  // An operator has routed runs back to unversioned workers.
  expect(await after(both)).toEqual([]);
});
