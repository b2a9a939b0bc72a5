/** Tests version skew between the bridge, worker, CLI and CRDs of two releases, in both directions. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { forEachConcurrently } from '../../../bench/lib/load.js';
import { applyCrds, readObjects } from '../../../local/apply.js';
import { startRecorder } from '../../support/recorder.js';
import type { Recorder } from '../../support/recorder.js';
import { kill, repairStack } from '../../support/stack-processes.js';
import { servers } from '../../support/servers.js';
import { http, openStack, unique } from '../../support/stack.js';
import type { Stack } from '../../support/stack.js';
import { logResult } from '../../soak/sizes.js';
import { buildNextRelease, buildLastRelease, memoizeBuild, thisBuild } from './builds.js';
import type { Build } from './builds.js';
import { createFleet } from './fleet.js';
import type { Fleet } from './fleet.js';
import { checkUpgradeRun, prepareUpgradeRun, SHAPE_NAMES } from './shapes.js';
import type { PreparedUpgradeRun } from './shapes.js';

const RUN_TIMEOUT_MS = 180_000;
const PARALLEL = 6;

const current = await thisBuild();
const others: [string, () => Promise<Build>][] = [
  ['the next release', memoizeBuild(buildNextRelease)],
  ['the last release', memoizeBuild(buildLastRelease)],
];
/** The parts that come from the other build. */
type Part = 'bridge' | 'worker' | 'definitions';
const skews = others.flatMap(([label, other]) =>
  ([['bridge'], ['worker'], ['bridge', 'worker'], ['bridge', 'definitions']] satisfies Part[][]).map(
    (parts): [string, () => Promise<Build>, Part[]] => [`${parts.join(' and ')} of ${label}`, other, parts],
  ),
);

let stack: Stack;
let recorder: Recorder;
let fleet: Fleet;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('skew', { admission: 'disabled' }), startRecorder()]);
  await kill('bridge', 'worker');
  fleet = createFleet();
});
afterAll(async () => {
  await fleet.close();
  await define(current);
  await repairStack();
  await recorder.close();
  await stack.temporal.connection.close();
});

const define = async ({ root }: Build): Promise<void> =>
  applyCrds(stack.kube, await readObjects(join(root, 'deploy', 'crds')));

/** Runs the CLI of a build. */
function drover({ root }: Build, ...args: string[]): Promise<{ code: number; out: string }> {
  const all = [join(root, 'bin', 'drover.js'), ...args, '--kubeconfig', servers.kubeconfig];
  const env = { ...process.env, NO_COLOR: '1', TEMPORAL_ADDRESS: servers.temporal };
  return new Promise((resolve) => {
    execFile(process.execPath, all, { env }, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code), out: stdout + stderr });
    });
  });
}

describe('version skew', () => {
  it.each(skews)('executes runs of all shapes with the %s', async (title, build, parts: Part[]) => {
    const other = await build();
    const of = (part: Part): Build => (parts.includes(part) ? other : current);
    const [bridge, worker, crds] = [of('bridge'), of('worker'), of('definitions')];
    await fleet.close();
    await define(crds);
    await fleet.start('worker', worker);
    await fleet.start('bridge', bridge);
    const ready: PreparedUpgradeRun[] = [];
    const stem = unique('skew');
    await forEachConcurrently(
      SHAPE_NAMES,
      async (shape) => {
        ready.push(
          await prepareUpgradeRun({ stack, recorder }, { shape, moment: title, id: `${stem}-${shape}` }),
        );
      },
      PARALLEL,
    );
    const runs = await Promise.all(ready.map((one) => one.begin()));
    const outcomes = await Promise.all(
      runs.map((run) => checkUpgradeRun({ stack, recorder }, run, RUN_TIMEOUT_MS)),
    );
    const bad = outcomes.filter(
      ({ lost, repeated, stuck }) => lost.length + repeated.length + stuck.length > 0,
    );
    logResult(`${title}: ${outcomes.length - bad.length} of ${outcomes.length} runs had the expected result`);
    expect(bad).toEqual([]);

    // Each CLI can start runs on the other release and read their status.
    const name = unique('cli');
    await stack.simplePlan(name, [http('a', `${recorder.url}/${name}`)]);
    for (const build of [current, bridge]) {
      const at = ['-n', stack.namespace];
      const ran = await drover(build, 'run', name, '--yes', '--watch', '--rerun', ...at);
      expect(ran.code, ran.out).toBe(0);
      const execution = new RegExp(`${name}-[a-z0-9]{5}`).exec(ran.out)?.[0] ?? '';
      expect((await drover(build, 'describe', execution, ...at)).out).toMatch(/Succeeded/);
      expect((await drover(build, 'get', 'executions', ...at)).out).toContain(execution);
    }
    expect(recorder.effects(`/${name}`)).toBe(2);
    const check = await drover(current, 'upgrade', '--check', '--temporal', servers.temporal);
    expect(check.out).toMatch(/^(safe now|not now)/m);
  });
});
