/** The command that the CLI prints for a lack of consent works as printed. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { keyOf } from '../../kube/client.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import type { CliResult } from '../support/drover-in.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { resourceAction } from '../support/resource-actions.js';
import { openStack, poll, unique, type Stack } from '../support/stack.js';
import { API_VERSION } from '../../api/core/group.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('accept'), startRecorder()]);
});
afterAll(() => Promise.all([recorder.close(), stack.close()]));

const build = (kind, fields = {}, metadata = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: unique('o'), namespace: stack.namespace, ...metadata },
  ...fields,
});
const buildClaim = (metadata = {}) =>
  build(
    'PersistentVolumeClaim',
    { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } },
    metadata,
  );
const bind = (claim: KubeObject) =>
  stack.kube.patch(keyOf(claim), { status: { phase: 'Bound' } }, { kind: 'merge', subresource: 'status' });
const write = (operation, manifest) => ({ name: unique('a'), ...resourceAction({ operation, manifest }) });
const request = (path: string, method = 'GET', more = {}) => ({
  name: unique('a'),
  type: 'HTTP',
  http: { method, url: `${recorder.url}/${path}` },
  retryPolicy: { limit: 0 },
  ...more,
});
const entryOf = ({ metadata }: KubeObject) => `DeletesData:${metadata.namespace}/${metadata.name}`;
async function isKept(object: KubeObject) {
  const found = await stack.kube.get(keyOf(object));
  return found !== undefined && found.metadata.deletionTimestamp === undefined;
}
async function createPlan(actions: Action[]) {
  const name = unique('plan');
  await stack.simplePlan(name, actions);
  return name;
}
const cli = (...words: string[]) => drover(...words, '-n', stack.namespace);
const findCommand = ({ out, err }: CliResult) => /drover (\w+ .*--accept .*?) -n /.exec(out + err)?.[1];
const follow = (command: string) =>
  cli(
    ...command.match(/'[^']*'|\S+/g).map((word) => word.replaceAll("'", '')),
    '--yes',
    '--watch',
    '-o',
    'json',
  );

describe.concurrent('the printed command [S16.10]', { timeout: 300_000 }, () => {
  it.for([
    ['Planned', 1, 'run'],
    ['Emergency', 0, 'continue'],
  ])('does what a %s run has not deleted', async ([runMode, code, verb], { expect }) => {
    const manifest = build('ConfigMap');
    const { name, uid } = (await stack.kube.create(manifest)).metadata;
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid }];
    const claim = await bind(await stack.kube.create(buildClaim({ ownerReferences })));
    const plan = await createPlan([write('Delete', manifest)]);
    const first = await cli('run', plan, '--run-mode', runMode, '--yes', '--watch');
    expect([first.code, await isKept(claim)], first.err).toEqual([code, true]);
    expect(findCommand(first), first.err).toMatch(new RegExp(`^${verb} `));
    const second = await follow(findCommand(first));
    expect(second.code, second.err).toBe(0);
    expect(second.err).toMatch(`${entryOf(claim)}  Drover may delete a bound claim`);
    expect((JSON.parse(second.out) as DRPlanExecution).status.interventions).toContainEqual(
      expect.objectContaining({ verb: 'accept', verified: true, message: `accepts ${entryOf(claim)}` }),
    );
    await poll(async () => !(await isKept(claim)));
  });

  it('leads from a refused revert, past one that keeps a claim, to the last deletion', async ({ expect }) => {
    const claims = [buildClaim(), buildClaim()];
    const promote = {
      name: 'promote',
      type: 'HTTP',
      http: { method: 'POST', url: `${recorder.url}/promote` },
    };
    const plan = await createPlan([...claims.map((claim) => write('Create', claim)), promote]);
    const { name } = (await stack.ended(await stack.execute(plan), 120_000)).metadata;
    await Promise.all(claims.map(bind));
    const accept = ['--accept', entryOf(claims[0])];

    const dry = await cli('revert', name, '--dry-run', ...accept);
    expect([dry.code, findCommand(dry).split('--accept').length - 1], dry.err).toEqual([1, 3]);
    expect(dry.err).not.toContain('--overwrite');
    const refused = await cli('revert', name, '--yes', ...accept);
    expect(refused.code, refused.err).toBe(1);

    const kept = await follow(findCommand(refused));
    expect(kept.err).toContain('If you do nothing');
    expect(await Promise.all(claims.map(isKept))).toEqual([false, true]);
    const keeper = (JSON.parse(kept.out) as DRPlanExecution).metadata.name;
    const shown = await Promise.all(['describe', 'explain'].map((verb) => cli(verb, `execution/${keeper}`)));
    expect(shown.map(findCommand)).toEqual([findCommand(kept), findCommand(kept)]);
    const last = await follow(findCommand(kept));
    expect([last.code, await isKept(claims[1])], last.err).toEqual([0, false]);
  });

  it('deletes a claim that the revert of a nested plan has kept', async ({ expect }) => {
    const claim = buildClaim();
    const inner = await createPlan([write('Create', claim)]);
    const plan = await createPlan([{ name: 'db', type: 'Plan', plan: { name: inner } }]);
    const { name } = (await stack.ended(await stack.execute(plan), 120_000)).metadata;
    await bind(claim);
    const kept = await cli('revert', name, '--yes', '--watch');
    expect([kept.code, await isKept(claim)], kept.err).toEqual([1, true]);
    const last = await follow(findCommand(kept));
    expect([last.code, await isKept(claim)], last.err).toEqual([0, false]);
  });

  it('deletes a claim that the revert of an earlier attempt has kept', async ({ expect }) => {
    const claim = buildClaim();
    const plan = await createPlan([write('Apply', claim), request(`${unique('check')}?fail=1`)]);
    await stack.ended(await stack.execute(plan), 120_000);
    await bind(claim);
    const { name } = (await stack.ended(await stack.execute(plan), 120_000)).metadata;
    const kept = await cli('revert', name, '--yes', '--watch');
    expect([kept.code, await isKept(claim)], kept.err).toEqual([1, true]);
    const last = await follow(/revert \S+ --accept [\w:/-]+/.exec(kept.out + kept.err)?.[0]);
    expect([last.code, await isKept(claim)], last.err).toEqual([0, false]);
  });
});

describe.concurrent('a second attempt with only requests [S5.65]', { timeout: 300_000 }, () => {
  it.for([
    ['the same plan', '', false, undefined],
    ['a step before the fence', '', true, undefined],
    ['a rollback that names its run', '?by={{ .executionName }}', false, 'NoRollback'],
  ] as const)(
    'lifts the fence after the demotion, with %s',
    async ([, query, isEdited, refusal], { expect }) => {
      const [id, name] = [unique('order'), unique('plan')];
      const post = (path: string, undo: string) =>
        request(`${id}/${path}`, 'POST', { rollback: request(`${id}/${undo}`, 'POST') });
      const actions = [
        post('fence', `unfence${query}`),
        post('promote', 'demote'),
        request(`${id}/check?status=409`),
      ];
      await stack.simplePlan(name, actions);
      await stack.ended(await stack.execute(name), 120_000);
      if (isEdited) {
        const key = { apiVersion: API_VERSION, kind: 'DRWorkflow', namespace: stack.namespace, name };
        await stack.kube.patch(
          key,
          { spec: { actions: [request(`${id}/look`), ...actions] } },
          { kind: 'merge' },
        );
      }
      const second = await stack.ended(await stack.execute(name), 120_000);
      expect(recorder.of(`/${id}/look`)).toHaveLength(isEdited ? 1 : 0);
      const first = await stack.ended(await stack.revert(second), 120_000);
      const accept = first.status?.unaccepted;
      expect(accept && first.status?.reason).toBe(refusal);
      const last = accept ? await stack.ended(await stack.revert(second, { accept }), 120_000) : first;
      expect(last.status?.phase, last.status?.message).toBe('Succeeded');
      const undos = recorder.requests.filter(({ path }) => new RegExp(`^/${id}/(unfence|demote)`).test(path));
      expect(undos.map(({ path }) => path.split('/').at(-1))).toEqual(['demote', 'unfence']);
    },
  );
});
