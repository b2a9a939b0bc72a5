import { pino } from 'pino';
import { expect, it } from 'vitest';
import { makeBuildCurrent } from './current-build.js';

type Service = Parameters<typeof makeBuildCurrent>[0];

const build = { deploymentName: 'drover-c', buildId: 'new', pinsRuns: true };

/**
 * Runs `makeBuildCurrent` against a fake Temporal with these builds, and returns the build IDs that it made current.
 * `wasCurrent` marks a build that has been the current version before.
 */
async function promotedBuilds(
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
  await makeBuildCurrent(service, build, { namespace: 'default', identity: 'test', log, signal });
  return set;
}

it('promotes a build that has never been current', async () => {
  expect(await promotedBuilds([{ buildId: 'new', wasCurrent: false }])).toEqual(['new']);
  const old = { buildId: 'old', wasCurrent: true };
  expect(await promotedBuilds([old, { buildId: 'new', wasCurrent: false }], 'old')).toEqual(['new']);
});

it('does not promote a build that was replaced or is already current', async () => {
  const both = ['old', 'new'].map((buildId) => ({ buildId, wasCurrent: true }));
  expect(await promotedBuilds(both, 'old')).toEqual([]);
  expect(await promotedBuilds(both, 'new')).toEqual([]);
  // An operator has routed runs back to unversioned workers.
  expect(await promotedBuilds(both)).toEqual([]);
});
