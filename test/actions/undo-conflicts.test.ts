/** `resource.onConflict`: what an automatic undo does with an object that another client has changed. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { containing, openActionTestEnvironment } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import { captureAndRun, driveResource, otherClient, resourceAction } from '../support/resource-actions.js';
import type { ResourceFields } from '../support/resource-actions.js';
import { servers } from '../support/servers.js';
import { condition, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap' };

let testEnv: ActionTestEnvironment;
let stack: Stack;
let place: ActionTestEnvironment | Stack;
/** Three objects. Another client changes the one in the middle. */
let names: [string, string, string];
beforeAll(async () => {
  [testEnv, stack] = await Promise.all([
    openActionTestEnvironment(servers.kubeconfig),
    openStack('conflicts'),
  ]);
});
beforeEach(() => {
  [place, names] = [testEnv, [unique('a'), unique('b'), unique('c')]];
});
afterAll(() => Promise.all([testEnv.close(), stack.close()]));

const maps = otherClient(() => place, CONFIG_MAP);
const contents = () => Promise.all(names.map(async (name) => (await maps.read(name))?.data));
const [OLD, NEW, THEIRS] = [{ site: 'old' }, { site: 'new' }, { site: 'theirs' }];

/** Creates the objects, and returns an action that changes them all. */
async function prepare(operation: string, onConflict: ResourceFields['onConflict']): Promise<ResourceFields> {
  await Promise.all(names.map((name) => maps.create(name, { data: OLD })));
  const manifest = names.map((name) => ({ ...CONFIG_MAP, metadata: { name }, data: NEW }));
  return { operation, onConflict, manifest };
}

async function run(operation: string, onConflict: ResourceFields['onConflict']) {
  const action = driveResource(testEnv, await prepare(operation, onConflict));
  expect(await captureAndRun(action)).toMatchObject({ kind: 'succeeded' });
  return action;
}

describe.each(['Apply', 'Patch', 'Replace'])('the undo of %s', (operation) => {
  it('stops at a changed object by default, and has a command for each choice [S8.19]', async () => {
    const action = await run(operation, undefined);
    await maps.edit(names[1], { data: THEIRS });
    const result = await action.undo();
    for (const text of [
      'data.site was "new" after the action and is "theirs" now',
      '--overwrite 0/0/',
      '--skip 0/0/',
    ])
      expect(result).toMatchObject({ kind: 'failed', reason: 'Conflict', message: containing(text) });
    const fields = [{ field: 'data.site', prior: '"old"', written: '"new"', found: '"theirs"' }];
    expect(result).toMatchObject({ outputs: { conflict: { canOverwrite: true, fields } } });
    expect(await contents()).toEqual([NEW, THEIRS, OLD]);
  });

  it('with Overwrite restores the fields of the action, and keeps the others [S8.20]', async () => {
    const action = await run(operation, 'Overwrite');
    await maps.edit(names[1], { data: { ...THEIRS, added: 'later' } });
    expect(await action.undo()).toMatchObject({
      kind: 'succeeded',
      message: containing('overwriting later changes to data.site'),
    });
    expect(await contents()).toEqual([OLD, { ...OLD, added: 'later' }, OLD]);
  });

  it('with Overwrite never writes to another object with the name, or creates one [S8.20]', async () => {
    const action = await run(operation, 'Overwrite');
    const replacement = await maps.replace(names[1], { data: THEIRS });
    const result = await action.undo();
    expect(result).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      message: containing('never overwritten'),
    });
    expect(result).not.toMatchObject({ message: containing('--overwrite') });
    expect(await maps.read(names[1])).toEqual(replacement);
    await maps.remove(names[1]);
    expect(await action.undo()).toMatchObject({
      kind: 'failed',
      reason: 'Conflict',
      message: containing('deleted'),
    });
    expect(await maps.read(names[1])).toBeUndefined();
  });

  it.each([
    ['changed', () => maps.edit(names[1], { data: THEIRS })],
    ['replaced', () => maps.replace(names[1], { data: THEIRS })],
    ['deleted', () => maps.remove(names[1]).then(() => undefined)],
  ])('with Skip leaves a %s object as it is, and restores the others [S8.20]', async (how, interfere) => {
    const action = await run(operation, 'Skip');
    const left = await interfere();
    expect(await action.undo()).toMatchObject({
      kind: 'skipped',
      reason: 'ConflictSkipped',
      message: containing(`has since been ${how}`),
    });
    expect(await contents()).toEqual([OLD, left?.data, OLD]);
    expect(await maps.read(names[1])).toEqual(left);
  });

  it('with Skip succeeds if nothing conflicts [S8.20]', async () => {
    expect(await (await run(operation, 'Skip')).undo()).toMatchObject({ kind: 'succeeded' });
    expect(await contents()).toEqual([OLD, OLD, OLD]);
  });
});

it.each([
  ['Overwrite', { kind: 'failed', reason: 'Conflict' }],
  ['Skip', { kind: 'skipped', reason: 'ConflictSkipped' }],
] as const)(
  'the undo of Delete with %s keeps an object that has taken the name [S8.20]',
  async (onConflict, result) => {
    const action = await run('Delete', onConflict);
    const replacement = await maps.create(names[1], { data: THEIRS });
    expect(await action.undo()).toMatchObject(result);
    expect(await maps.read(names[1])).toEqual(replacement);
  },
);

describe.each([
  ['Overwrite', OLD, 'True'],
  ['Skip', THEIRS, 'False'],
] as const)('onConflict %s', (onConflict, middle, fullyReverted) => {
  beforeEach(() => {
    place = stack;
  });

  it('lets a revert finish [S8.20]', async () => {
    const plan = unique('plan');
    await stack.simplePlan(plan, [{ name: 'change', ...resourceAction(await prepare('Apply', onConflict)) }]);
    const ended = await stack.ended(await stack.execute(plan));
    await maps.edit(names[1], { data: THEIRS });
    const revert = await stack.ended(await stack.revert(ended));
    expect(revert.status).toMatchObject({ phase: 'Succeeded' });
    expect(condition(revert, 'FullyReverted')).toMatchObject({ status: fullyReverted });
    expect(await contents()).toEqual([OLD, middle, OLD]);
  });

  it('applies to onFailure: Rollback [S8.20]', async () => {
    const plan = unique('plan');
    const [gate, missing] = [unique('gate'), unique('missing')];
    const actions = [
      { name: 'change', ...resourceAction(await prepare('Apply', onConflict)) },
      {
        name: 'gate',
        type: 'Wait',
        wait: { for: { ...CONFIG_MAP, name: gate }, condition: 'object != null' },
      },
      {
        name: 'fail',
        ...resourceAction({ operation: 'Replace', manifest: { ...CONFIG_MAP, metadata: { name: missing } } }),
      },
    ];
    await stack.simplePlan(plan, actions, { plan: { onFailure: 'Rollback' } });
    const execution = await stack.execute(plan);
    await poll(contents, (found) => found.every((data) => JSON.stringify(data) === JSON.stringify(NEW)));
    await maps.edit(names[1], { data: THEIRS });
    await maps.create(gate, {});
    expect((await stack.ended(execution)).status).toMatchObject({ phase: 'Failed' });
    expect(await contents()).toEqual([OLD, middle, OLD]);
  });
});
