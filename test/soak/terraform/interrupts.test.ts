/**
 * Measures what each engine loses for each way of terminating an apply. Writes the table that docs/terraform/runs.md
 * links to.
 */
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { ENGINE_NAMES } from '../../../api/terraform/engine/engine.js';
import { startCounter, thing, type Counter } from '../../iac/counter.js';
import { prepareEngines } from '../../iac/prepare.js';
import { drover } from '../../support/drover.js';
import { openStack, poll, type Stack } from '../../support/stack.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from '../../terraform/support/workspaces.js';

let stack: Stack;
let iac: WorkspaceHelpers;
let cloud: Counter;
beforeAll(async () => {
  await prepareEngines();
  stack = await openStack('tf-engines');
  iac = createWorkspaceHelpers(stack);
});
beforeEach(async () => {
  cloud = await startCounter();
});
afterEach(() => cloud.close());
afterAll(() => stack.close());

const tf = async (...args: string[]): Promise<string> =>
  (await drover('tf', ...args, '-n', stack.namespace)).out;

async function finishGracefully(run: string): Promise<void> {
  await iac.interrupted(run);
  cloud.release();
}

const TERMINATIONS: Record<string, (run: string) => Promise<void>> = {
  async '`tf cancel --interrupt`'(run) {
    await iac.annotate('TerraformRun', run, { 'iac.drover.dev/cancel': 'interrupt' });
    await finishGracefully(run);
  },
  async 'SIGTERM, then SIGINT, to the runner'(run) {
    const runner = await iac.pidOf(run, 'runner.lock');
    process.kill(runner, 'SIGTERM');
    await iac.interrupted(run);
    process.kill(runner, 'SIGINT');
    await finishGracefully(run);
  },
  async 'SIGKILL to the runner'(run) {
    process.kill(await iac.pidOf(run, 'runner.lock'), 'SIGKILL');
    cloud.release();
  },
  async 'SIGKILL to the engine'(run) {
    process.kill(await iac.pidOf(run, 'engine.json'), 'SIGKILL');
  },
};

/** Starts an apply and waits until it has replaced one resource, created another, and is creating a third. */
async function startPartialApply(
  engine: (typeof ENGINE_NAMES)[number],
): Promise<{ name: string; run: string }> {
  const name = await iac.workspace(cloud.header + thing('replaced', { name: 'old' }), { engine });
  expect(await iac.ended(await iac.start(name))).toMatchObject({ phase: 'applied' });
  const text =
    thing('replaced') +
    thing('done', { after: 'replaced' }) +
    thing('slow', { after: 'done' }) +
    thing('last', { after: 'slow' });
  await iac.change('Workspace', name, { configuration: { files: { 'main.tf': cloud.header + text } } });
  const run = await iac.start(name);
  await poll(
    () => Promise.resolve(cloud.created),
    (names) => names.includes('slow'),
  );
  return { name, run };
}

const rows: string[] = [];
const cases = ENGINE_NAMES.flatMap((engine) =>
  Object.entries(TERMINATIONS).map(([way, end]) => [engine, way, end] as const),
);

it.each(cases)(
  '%s, %s: exactly the resources missing from the state are in doubt [T7.7] [T8.7] [T8.9]',
  async (engine, way, end) => {
    const { name, run } = await startPartialApply(engine);
    await end(run);
    const { phase, reason, inDoubt = [] } = await iac.ended(run);
    const state = await tf('state', 'pull', name);
    const things = [...cloud.things.values()];
    const lost = things.filter(({ id }) => !state.includes(`"${id}"`));
    const names = (list: typeof things): string => list.map((each) => each.name).join(', ') || 'nothing';
    rows.push(`| ${engine} | ${way} | \`${phase}\`, \`${reason}\` | ${names(things)} | ${names(lost)} |`);
    expect(inDoubt.map(({ address, id }) => [address, id])).toEqual(
      lost.map((each) => [`counter_thing.${each.name}`, each.name === 'slow' ? undefined : each.id]),
    );
    expect(cloud.created).toEqual([...new Set(cloud.created)]);
  },
);

it('the table in the manual matches the observed results', async () => {
  await expect(
    [
      '# What an interrupted apply loses',
      '',
      'Written by `interrupts.test.ts`. The apply has replaced `replaced`, created `done`, and is creating `slow`; `last` would follow.',
      '',
      '| Engine | Ended by | The run ends | Exists | Missing in the state, and named by `inDoubt` |',
      '| --- | --- | --- | --- | --- |',
      ...rows,
      '',
    ].join('\n'),
  ).toMatchFileSnapshot('interrupts.md');
});
