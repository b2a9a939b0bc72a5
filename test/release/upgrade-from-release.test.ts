/** Builds each release from git history, leaves runs in a data directory with it, and continues them with this build. */
import { existsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findPrograms } from '../../local/binaries/binaries.js';
import { programNames } from '../../local/binaries/lookup.js';
import { ensureEngine } from '../../local/binaries/engines.js';
import { packageRoot } from '../../runtime/package-root.js';
import { packageVersion } from '../../runtime/package-version.js';
import { buildRelease } from './upgrade/builds.js';
import { RELEASES, type Release } from '../compat/releases.js';
import { openCli, type Cli } from '../compat/systems/cli.js';
import { MAIN_ENVIRONMENT, MIGRATION_ENVIRONMENT, SINGLE_ENVIRONMENTS } from '../compat/systems/index.js';
import { plan } from '../compat/systems/plan.js';
import { listWorkflows, type WorkflowSummary } from '../compat/systems/temporal.js';

const TIMEOUT_MS = 1_200_000;
/** It has DR plans only, and its runs have no seals. */
const FIRST_RELEASE = '0.1.0-078949f';
/** Releases before 0.3.0 have the second. */
const BINARIES_MODULES = ['dist/local/binaries/binaries.js', 'dist/local/binaries.js'];

/** Returns the CLIs of a release and of this build, for one new data directory. */
async function openBuilds(release: Release): Promise<{ released: Cli; current: Cli }> {
  const { root } = await buildRelease(release);
  const dataDir = await mkdtemp(join(tmpdir(), 'upgrade-'));
  const progress = ({ message }: { message: string }) => void process.stderr.write(`${message}\n`);
  // A release does not know every source of binaries, and would spend minutes building its own copies.
  // The exception is kwok: releases rely on the built-in node stages of their own version.
  const names = programNames.filter((name) => name !== 'kwok');
  const programs = await findPrograms({ names: [...names, 'rclone'], progress });
  const folders = Object.values(programs).map(({ path }) => dirname(path));
  const env = { ...(await ensureEngine({ progress })), PATH: [process.env.PATH, ...folders].join(delimiter) };
  // On a busy machine, the first build of that kwok would use up the time limit of `up`.
  const module = BINARIES_MODULES.map((path) => join(root, path)).find((path) => existsSync(path));
  const binaries: { findPrograms: typeof findPrograms } = await import(module);
  await binaries.findPrograms({ names: ['kwok'], env, progress });
  return { released: openCli(root, dataDir, env), current: openCli(packageRoot(), dataDir, env) };
}

const UPGRADES = RELEASES.filter(({ name }) => name !== FIRST_RELEASE)
  .flatMap((release) =>
    [MAIN_ENVIRONMENT, MIGRATION_ENVIRONMENT, ...Object.values(SINGLE_ENVIRONMENTS)].map((environment) => ({
      release,
      ...environment,
      systems: environment.systems.filter(
        ({ since = '0.1.0' }) => since.localeCompare(release.version, 'en', { numeric: true }) <= 0,
      ),
    })),
  )
  .filter(({ systems }) => systems.length > 0);

describe.each(UPGRADES)(
  'an upgrade from release $release.name with $name',
  { timeout: TIMEOUT_MS },
  ({ release, upFlags, systems }) => {
    let current: Cli | undefined;
    let check: unknown;
    let waiting: WorkflowSummary[];
    const upgraded = (): Cli => current ?? expect.unreachable('the release did not build');

    beforeAll(async () => {
      const builds = await openBuilds(release);
      current = builds.current;
      await builds.released.run('up', ...upFlags);
      await Promise.all(systems.map((system) => system.start(builds.released, release.version)));
      waiting = (await listWorkflows(current.dataDir)).filter(({ status }) => status === 'RUNNING');
      check = JSON.parse(await current.run('upgrade', '--check', '-o', 'json'));
      await builds.released.run('down');
      await current.run('up', ...upFlags);
    }, TIMEOUT_MS);
    afterAll(() => current?.run('down'));

    it('passes upgrade --check', () => {
      expect(check).toMatchObject({
        from: release.version,
        target: { version: packageVersion() },
        direction: release.version === packageVersion() ? 'same' : 'upgrade',
        isSafe: true,
        obstacles: [],
      });
    });

    it.concurrent.for(systems)('finishes a waiting $name [S6.21]', async (system, { expect: expectHere }) => {
      await system.finish(upgraded(), release.version);
      // The bridge replaces a failed workflow of a long-lived object, so a correct result alone proves too little.
      const now = await listWorkflows(upgraded().dataDir);
      expectHere(now).not.toEqual([]);
      for (const type of system.waitingWorkflows) {
        const runIds = waiting.filter((each) => each.type === type).map(({ runId }) => runId);
        expectHere(runIds, `${type} was waiting`).not.toEqual([]);
        for (const runId of runIds)
          expectHere(now.find((each) => each.runId === runId)?.status, type).toMatch(
            /^(COMPLETED|RUNNING|CONTINUED_AS_NEW)$/,
          );
      }
    });
  },
);

describe.each(RELEASES.filter(({ name }) => name === FIRST_RELEASE))(
  'an upgrade from release $name',
  (release) => {
    it(
      'finishes a waiting run, and reverts a finished one',
      { timeout: TIMEOUT_MS },
      async ({ onTestFinished }) => {
        const { released, current } = await openBuilds(release);
        onTestFinished(async () => void (await current.run('down')));
        await released.run('up');
        await released.applyExample('minimal/plan.yaml');
        await released.waitFor('.status.phase', 'Ready', 'drplan/hello');
        await released.run('run', 'hello', '--name', 'first', '--watch', '--yes');
        await plan.start(released, release.version);
        await released.run('down');

        await current.run('up');
        await plan.finish(current, release.version);
        expect(await current.run('describe', 'first')).toMatch(/Succeeded[^]*say-hello/);
        expect(await current.read('.data.by', 'configmap/hello')).toBe('hello');
        await current.run('revert', 'first', '--watch', '--yes');
        expect(await current.read('.data.by', 'configmap/hello', '--ignore-not-found')).toBe('');
      },
    );
  },
);
