/** Evidence against a success, and the healthy cases that are nearest to it, in whole runs. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { actionAt, http, openStack, poll, unique, type Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('doubt'), startRecorder()]);
});
afterAll(() => Promise.all([recorder.close(), stack.close()]));

const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const selector = { matchLabels: { app: 'old' } };

async function start(actions: Action[], spec: object = {}): Promise<DRPlanExecution> {
  return stack.execute((await stack.simplePlan(unique('plan'), actions)).metadata.name, spec);
}
const run = async (actions: Action[], spec: object = {}) => stack.ended(await start(actions, spec));
const first = (execution: DRPlanExecution) => actionAt(execution, 0, 0, 0);
const write = (operation: string, object: object, more: object = {}): Action => ({
  name: 'write',
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify(object), ...more },
});
const isGone = (namespace: string, timeout = '4s'): Action => ({
  name: 'is-gone',
  type: 'Wait',
  timeout,
  wait: { for: { apiVersion: 'v1', kind: 'Pod', namespace, selector }, condition: 'size(objects) == 0' },
});
const toNamespace = (name: string) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
const old = (namespace: string) => ({ ...MAP, metadata: { name: 'old', namespace } });

describe.concurrent('a namespace that does not exist [S8.22]', () => {
  it('fails a Wait for the absence of its objects', async ({ expect }) => {
    expect(first(await run([isGone('shop-prd')]))).toMatchObject({
      reason: 'Timeout',
      message: expect.stringContaining('"shop-prd" does not exist'),
    });
  });

  it('holds that Wait only until it exists', async ({ expect }) => {
    const name = unique('late');
    const execution = await start([isGone(name, '1m')]);
    await stack.until(execution, (now) => first(now)?.message?.includes('does not exist') === true);
    await stack.kube.create(toNamespace(name));
    const { phase, reason } = first(await stack.ended(execution));
    expect([phase, reason]).toEqual(['Succeeded', undefined]);
  });

  it('holds no Wait if the run has deleted it', async ({ expect }) => {
    const name = unique('old');
    await stack.kube.create(toNamespace(name));
    const ended = await run([write('Delete', toNamespace(name), { keepClaims: false }), isGone(name)]);
    expect([ended.status.phase, actionAt(ended, 0, 0, 1).reason]).toEqual(['Succeeded', undefined]);
  });

  it.for([
    write('Delete', old('shop-prd')),
    write('Patch', { ...old('shop-prd'), data: { a: 'b' } }, { allowEmpty: true }),
    write('Delete', { ...MAP, metadata: { namespace: 'shop-prd' } }, { selector, allowEmpty: true }),
  ])('fails a write that finds nothing, unless it is an emergency: %#', async (action, { expect }) => {
    const [planned, urgent] = await Promise.all([
      run([action]),
      run([action], { runMode: 'Emergency', reason: 'the site is down' }),
    ]);
    expect(first(planned)).toMatchObject({ phase: 'Failed', reason: 'NotFound', effect: 'None' });
    expect(first(urgent)).toMatchObject({ phase: 'Succeeded', reason: 'NoEvidence' });
  });

  it('is not assumed for an object that is absent', async ({ expect }) => {
    expect((await run([write('Delete', old('default')), isGone('default')])).status.phase).toBe('Succeeded');
  });
});

describe.concurrent('a custom resource', () => {
  const DATABASE = { apiVersion: 'doubt.example.com/v1', kind: 'Database' };
  const isReady = (name: string): Action => ({
    name: 'is-ready',
    type: 'Wait',
    timeout: '4s',
    wait: { for: { ...DATABASE, name }, ready: true },
  });
  const create = (name: string, status?: object) =>
    poll(() =>
      stack.kube
        .create({ ...DATABASE, metadata: { name, namespace: stack.namespace }, status })
        .catch(() => undefined),
    );
  beforeAll(async () => {
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    await stack.kube.create({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'databases.doubt.example.com' },
      spec: {
        group: 'doubt.example.com',
        scope: 'Namespaced',
        names: { plural: 'databases', kind: 'Database' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    });
  });

  it('is not ready while Synced is False [S8.15]', async ({ expect }) => {
    const conditions = [
      { type: 'Ready', status: 'True' },
      { type: 'Synced', status: 'False', message: 'promotion denied' },
    ];
    await create('denied', { conditions });
    expect(first(await run([isReady('denied')]))).toMatchObject({
      reason: 'Timeout',
      message: expect.stringContaining('promotion denied'),
    });
  });

  it('is ready if its kind has no status [S8.15]', async ({ expect }) => {
    await create('plain');
    expect(first(await run([isReady('plain')]))).toMatchObject({ phase: 'Succeeded', reason: 'NoEvidence' });
  });
});

describe.concurrent('an HTTP error', () => {
  it('does not end a poll that does not test the status [S8.6]', async ({ expect }) => {
    const url = `${recorder.url}/lag?status=401&body={}`;
    const gate = {
      name: 'gate',
      type: 'HTTP',
      timeout: '3s',
      http: { url, until: '!has(response.json.pending)' },
    };
    expect(first(await run([gate]))).toMatchObject({
      reason: 'Timeout',
      message: expect.stringContaining('tests response.status'),
    });
  });

  it('above 499 is retried with the same key [S3.8]', async ({ expect }) => {
    const retryPolicy = { limit: 3, interval: '100ms' };
    await run([http('switch', `${recorder.url}/switch?fail=2`, { retryPolicy })]);
    expect([recorder.of('/switch').length, recorder.effects('/switch')]).toEqual([3, 1]);
  });

  it.for([401, 403, 503])(
    '%i is tolerated, and reported as alive if it refuses access',
    async (code, { expect }) => {
      const emergency = { timeout: '10s', retryLimit: 0, tolerateFailure: true };
      const drain = http('drain', `${recorder.url}/drain?status=${code}`, { emergency });
      const step = first(await run([drain], { runMode: 'Emergency', reason: 'the site is down' }));
      expect([step?.reason, step?.message?.includes('is alive')]).toEqual([
        'ToleratedInEmergency',
        code < 500,
      ]);
    },
  );
});
