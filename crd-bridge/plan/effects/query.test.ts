import { describe, expect, it } from 'vitest';
import { hasFieldEnded } from '../../../api/plan/effects/ends.js';
import { createHistory, writeDeployment, type SampleStep } from '../testing/histories.js';
import { findLaterWriter, listEndedWrites } from './query.js';

const WEB = { kind: 'Deployment', namespace: 'west', name: 'web' };
const scale = (replicas: number, name = 'web') => writeDeployment(name, { spec: { replicas } });
const start = writeDeployment('web', { spec: { replicas: 1, containers: [{ name: 'app', image: 'a' }] } });
const failed = (step: SampleStep, effect?: 'None'): SampleStep => ({
  ...step,
  status: { phase: 'Failed', effect },
});
const reverted = { revertedBy: { name: 'undo' } };

describe('the end of a write', () => {
  const FIELDS: Record<string, string[]> = {
    replicas: ['spec', 'replicas'],
    image: ['spec', 'containers', 'app', 'image'],
    object: [],
  };
  const ALL = Object.keys(FIELDS);
  const withList = (operation: string) =>
    writeDeployment('web', { spec: { containers: [{ name: 'sidecar', image: 'b' }] } }, operation);

  const mergePatch = {
    ...withList('Patch'),
    resource: { ...withList('Patch').resource, patchType: 'merge' },
  };

  it.each<[string, SampleStep[], object, string[]]>([
    ['a write of one field', [scale(0)], {}, ['replicas']],
    ['a write by a run that failed later', [scale(0), failed(scale(1, 'db'))], {}, ['replicas']],
    ['a write from another namespace', [scale(0)], { namespace: 'team' }, ['replicas']],
    ['a write that a revert has left', [scale(0)], { status: reverted }, ['replicas']],
    ['a deletion', [writeDeployment('web', {}, 'Delete')], {}, ALL],
    ['a merge patch of the list', [mergePatch], {}, ['image']],
    ['a patch of another list item', [withList('Patch')], {}, []],
    ['a Delete run of the plan', [scale(0, 'db')], { plan: 'failover', spec: { mode: 'Delete' } }, ALL],
    ['a Delete run of another plan', [scale(0, 'db')], { spec: { mode: 'Delete' } }, []],
    ['a write of another list item', [withList('Apply')], {}, []],
    ['a write of another object', [scale(0, 'db')], {}, []],
    ['a write in another cluster', [{ ...scale(0), target: { kubeconfigSecretRef: { name: 'b' } } }], {}, []],
    ['a write in doubt', [failed(scale(0))], {}, []],
    ['an undone write', [scale(0)], { status: { ...reverted, undone: ['0/0/0'] } }, []],
    ['a fenced drill', [scale(0)], { status: { drillCoverage: {} } }, []],
  ])('after %s', async (_, steps, more, expected) => {
    const history = createHistory();
    const { run } = history.add('failover', [start]);
    history.add('later', steps, more);
    const ends = await listEndedWrites(history.deps, run);
    expect(ALL.filter((field) => hasFieldEnded(ends, '0/0/0', WEB, FIELDS[field]))).toEqual(expected);
  });

  it('comes with a later action of the same run', async () => {
    const history = createHistory();
    const { run } = history.add('restart', [scale(0), scale(3)]);
    expect(await listEndedWrites(history.deps, run)).toMatchObject([{ position: '0/0/0', by: 'restart' }]);
  });

  it('tells an undo from what a revert has left', async () => {
    const history = createHistory();
    const { run } = history.add('x', [scale(0), scale(1, 'db')], {
      status: { ...reverted, undone: ['0/0/1'] },
    });
    expect(await listEndedWrites(history.deps, run)).toMatchObject([
      { position: '0/0/1', cause: 'Undone' },
      { position: '0/0/0', cause: 'Left' },
    ]);
  });

  it('names no run of another namespace', async () => {
    const history = createHistory();
    const { run } = history.add('failover', [start]);
    history.add('hidden', [scale(0)], { namespace: 'team' });
    expect(JSON.stringify(await listEndedWrites(history.deps, run))).not.toContain('hidden');
  });

  it('is not presumed from a later run whose snapshot is lost, because its cluster is unknown', async () => {
    const history = createHistory();
    const { run, snapshot } = history.add('failover', [start]);
    history.add('failback', [scale(0)]);
    history.snapshots.clear();
    expect(await listEndedWrites(history.deps, run, snapshot)).toEqual([]);
  });

  it('costs no read for earlier or unrelated runs, and one for a run that is repeated', async () => {
    const history = createHistory();
    const first = history.add('failover', [start]);
    for (let n = 0; n < 300; n += 1) history.add(`other-${n}`, [scale(1, `app-${n}`)]);
    for (let n = 0; n < 300; n += 1) history.add(`hourly-${n}`, [scale(2)], { plan: 'hourly' });
    const last = history.add('last', [scale(3)]);
    expect([await listEndedWrites(history.deps, last.run), history.reads]).toEqual([[], []]);
    await listEndedWrites(history.deps, first.run);
    expect(history.reads).toEqual(['last', 'hourly-299']);
  });
});

describe('a later writer of the target of a step', () => {
  const post = (path: string, body: string): SampleStep => ({
    type: 'HTTP',
    http: { method: 'POST', url: `https://a.example/${path}`, body },
  });
  const terraform = (name: string, runType?: 'plan_only'): SampleStep => ({
    type: 'Terraform',
    terraform: { workspaceRef: { name }, runType },
  });
  const move = (placement: object): SampleStep => ({ type: 'Failover', placement });
  const shop = move({ name: 'shop', cluster: 'b' });

  it.each<[string, SampleStep, SampleStep, object, object | undefined]>([
    ['the object', scale(0), scale(1), {}, { name: 'later', subject: 'Deployment west/web' }],
    ['the object, in doubt', scale(0), failed(scale(1)), {}, { name: 'later' }],
    ['the object, from another namespace', scale(0), scale(1), { namespace: 'team' }, { name: undefined }],
    [
      'the URL',
      post('site', 'off'),
      post('site', 'on'),
      {},
      { subject: 'the target of the same HTTP action' },
    ],
    ['the Workspace', terraform('a'), terraform('a'), {}, { subject: 'Workspace dr/a' }],
    ['the placement', shop, move({ name: 'shop', cluster: 'a' }), {}, { name: 'later' }],
    ['all placements of a cluster', shop, move({ from: 'b' }), {}, { name: 'later' }],
    ['nothing', scale(0), failed(scale(1), 'None'), {}, undefined],
    ['nothing on record in another namespace', scale(0), failed(scale(1)), { namespace: 'team' }, undefined],
    ['another URL', post('site', 'off'), post('chat', 'off'), {}, undefined],
    ['only a Terraform plan', terraform('a'), terraform('a', 'plan_only'), {}, undefined],
  ])('that has written %s', async (_, step, later, more, expected) => {
    const history = createHistory();
    history.add('earlier', [step]);
    const { run, snapshot } = history.add('emergency', [{ ...step, status: { phase: 'Skipped' } }]);
    history.add('later', [later], more);
    expect(await findLaterWriter(history.deps, run, snapshot, '0/0/0')).toEqual(
      expected && expect.objectContaining(expected),
    );
  });
});
