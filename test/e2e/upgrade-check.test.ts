/** Runs `upgrade --check` against real servers and running components. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { FoundComponent } from '../../client/cli/plan/upgrade/components.js';
import type { UpgradeAssessment, UpgradeState } from '../../client/cli/plan/upgrade/assess.js';
import type { Action } from '../../api/plan/types.js';
import { drover } from '../support/drover.js';
import { actionAt, openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('upgrade-check');
});
afterAll(() => stack.close());

const wait: Action = { name: 'wait', type: 'Wait', wait: { duration: '10m' } };

it('upgrade --check lists components, CRDs and runs [S6.25]', async () => {
  await stack.simplePlan('long', [wait]);
  const execution = await stack.execute('long');
  await stack.until(execution, (now) => actionAt(now, 0, 0, 0)?.phase === 'Running');
  const name = `${stack.namespace}/${execution.metadata.name}`;

  const { code, out, err } = await drover('upgrade', '--check', '-o', 'json');
  expect(code, err).toBe(0);
  const found = JSON.parse(out) as UpgradeState & UpgradeAssessment;
  const version = found.target.version;
  expect(found).toMatchObject({ from: version, direction: 'same', isSafe: true });
  expect(found.definitions.map(({ state }) => state)).toEqual(found.definitions.map(() => 'same'));
  const seen = (program: FoundComponent['program']) => found.programs.find((one) => one.program === program);
  expect(seen('bridge')).toMatchObject({ where: 'Temporal', version, build: version });
  // The CLI knows the build ID of a worker from its own release.
  expect(seen('worker')).toMatchObject({
    where: 'Temporal',
    version,
    build: found.target.build,
    isPinning: false,
  });
  expect(found.runs.find((run) => `${run.namespace}/${run.name}` === name)).toMatchObject({
    phase: 'Running',
    build: { buildId: found.target.build, isPinned: false },
  });

  const text = await drover('upgrade', '--check');
  expect(text.out).toMatch(/COMPONENT[^]*CRD +COMPARED WITH[^]*RUNS OF BUILD[^]*\nsafe now: /);

  expect((await drover('cancel', execution.metadata.name, '-n', stack.namespace, '--yes')).code).toBe(0);
  await stack.ended(execution);
  const after = await drover('upgrade', '--check', '-o', 'json');
  const left = (JSON.parse(after.out) as UpgradeState).runs.map((run) => `${run.namespace}/${run.name}`);
  expect(left).not.toContain(name);
});
