/** A run's parameters cannot send a Secret to another server, checked at both servers. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { ANNOTATIONS } from '../../api/core/group.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { actionAt, openStack, unique, type Stack } from '../support/stack.js';

const TOKEN = 'canary-DNS-TOKEN';
let stack: Stack;
let own: Recorder;
let other: Recorder;
beforeAll(async () => {
  [stack, own, other] = await Promise.all([openStack('hosts'), startRecorder(), startRecorder()]);
  const lists = { plain: {}, listed: { [ANNOTATIONS.allowedHosts]: '127.0.0.1' } };
  for (const [name, annotations] of Object.entries(lists)) {
    const metadata = { name, namespace: stack.namespace, annotations };
    await stack.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { token: TOKEN } });
  }
});
afterAll(() => Promise.all([own.close(), other.close(), stack.close()]));

const headersFrom = (name = 'plain') => [{ name: 'X-Token', secretKeyRef: { name, key: 'token' } }];
const request = (path: string, secret?: string) => ({
  method: 'POST',
  url: `{{ .params.api }}/${path}`,
  headersFrom: headersFrom(secret),
});
const send = (name: string, more = {}) => ({
  name,
  type: 'HTTP',
  retryPolicy: { limit: 0 },
  http: request(name),
  ...more,
});
const first = (name: string) => send(name, { http: { method: 'POST', url: `${own.url}/${name}` } });
const api = (value: string) => ({ params: [{ name: 'api', value }] });
const plan = async (actions: object[], spec = {}) => {
  const more = { plan: { globalParams: api(own.url).params, ...spec } };
  return (await stack.simplePlan(unique('plan'), actions, more)).metadata.name;
};
const run = async (name: string, spec = {}) => stack.ended(await stack.execute(name, spec));
const tokensAt = (server: Recorder, path: string) => server.of(path).map(({ headers }) => headers['x-token']);

describe.concurrent('a Secret', () => {
  it.for(['Planned', 'Emergency'])(
    'is not redirected by a run of mode %s, which writes nothing [S8.12]',
    async (runMode, { expect }) => {
      const id = runMode.toLowerCase();
      const name = await plan([first(`${id}-first`), send(id)]);
      const { status } = await run(name, { ...api(other.url), runMode });
      expect(status).toMatchObject({ phase: 'Failed', reason: 'SecretHostRefused' });
      expect(status.message).toMatch(/Secret \S+\/plain may not be sent to 127\.0\.0\.1: .*allowed-hosts/);
      expect(JSON.stringify(status)).not.toContain(TOKEN);
      expect([own.of(`/${id}-first`), other.of(`/${id}`)]).toEqual([[], []]);

      await run(name, { ...api(`${own.url}/v2`), runMode });
      expect(tokensAt(own, `/v2/${id}`)).toEqual([TOKEN]);
    },
  );

  it('goes to a host that it lists [S8.12]', async ({ expect }) => {
    await run(await plan([send('listed', { http: request('listed', 'listed') })]), api(other.url));
    expect(tokensAt(other, '/listed')).toEqual([TOKEN]);
  });

  it('covers the token that a login returns, which may go back to its issuer [S8.12]', async ({ expect }) => {
    const login = (url: string) =>
      send('login', { http: { method: 'POST', url: `${url}/login?length=6&of=qz` } });
    const use = (path: string) => {
      const headers = { 'X-Token': '{{ .outputs.login.httpResponse.body }}' };
      return send('use', { http: { method: 'POST', url: `{{ .params.api }}/${path}`, headers } });
    };
    const name = await plan([login(own.url), use('session')]);
    expect(actionAt(await run(name, api(other.url)), 0, 0, 1)?.reason).toBe('SecretHostRefused');
    await run(name);
    expect([tokensAt(own, '/session'), other.of('/session')]).toEqual([['qzqzqzqzqzqz'], []]);

    await run(await plan([login('{{ .params.api }}'), use('issuer')]), api(other.url));
    expect(tokensAt(other, '/issuer')).toEqual(['qzqzqzqzqzqz']);
  });

  it('is not redirected through an output that copies a parameter [S8.12]', async ({ expect }) => {
    const lookup = { ...first('lookup'), outputs: { base: 'params.api' } };
    const use = send('use', {
      http: { ...request('copied'), url: '{{ .outputs.lookup.values.base }}/copied' },
    });
    const name = await plan([lookup, use]);
    expect(actionAt(await run(name, api(other.url)), 0, 0, 1)?.reason).toBe('SecretHostRefused');
    await run(name);
    expect([tokensAt(own, '/copied'), other.of('/copied')]).toEqual([[TOKEN], []]);
  });

  it('goes to a host that a parameter only selects [S8.12]', async ({ expect }) => {
    const lookup = { ...first('members'), outputs: { base: `{"b": "${other.url}"}[params.api]` } };
    const url = '{{ .outputs.members.values.base }}/selected';
    await run(await plan([lookup, send('use', { http: { ...request('selected'), url } })]), api('b'));
    expect(tokensAt(other, '/selected')).toEqual([TOKEN]);
  });

  it('is not redirected by a revert [S8.12]', async ({ expect }) => {
    const done = await run(await plan([send('do', { rollback: { http: request('undo') } })]));
    const refused = await stack.ended(await stack.revert(done, api(other.url)));
    expect(actionAt(refused, 0, 0, 0)?.reason).toBe('SecretHostRefused');
    await stack.ended(await stack.revert(done));
    expect([tokensAt(own, '/undo'), other.of('/undo')]).toEqual([[TOKEN], []]);
  });

  it('is not redirected by a continuation [S8.12]', async ({ expect }) => {
    const steering = { changeableParams: ['api'] };
    const name = await plan([send('again', { http: request('again?status=400') })], { steering });
    const { metadata } = await run(name);
    const next = await run(name, { continueExecutionRef: metadata.name, reason: 'test', ...api(other.url) });
    expect(actionAt(next, 0, 0, 0)?.reason).toBe('SecretHostRefused');
    expect(other.of('/again')).toEqual([]);
  });

  it('is not redirected in a notification [S8.12]', async ({ expect }) => {
    const pagerDuty = { routingKeySecretRef: { name: 'plain', key: 'token' } };
    const notify = { type: 'PagerDuty', url: '{{ .params.api }}/page', template: 'down', pagerDuty };
    const done = await run(await plan([{ name: 'page', type: 'Notify', notify }]), {
      ...api(other.url),
      runMode: 'Emergency',
    });
    expect(actionAt(done, 0, 0, 0)?.message).toContain('/plain may not be sent to 127.0.0.1');
    expect(other.of('/page')).toEqual([]);
  });

  it('goes to the host that an outer plan has fixed, and to no other [S8.12]', async ({ expect }) => {
    const inner = await plan([send('inner')], {
      globalParams: [{ name: 'api', value: 'http://127.0.0.1:1' }],
      readiness: undefined,
    });
    const nest = { name: 'nest', type: 'Plan', plan: { name: inner, ...api('{{ .params.api }}') } };
    const name = await plan([first('outer-first'), nest]);
    const refused = await run(name, api(other.url));
    expect(refused.status?.message).toContain('may not be sent to 127.0.0.1');
    expect(own.of('/outer-first')).toEqual([]);
    await run(name, { ...api(other.url), runMode: 'Emergency' });
    expect(own.of('/outer-first')).toHaveLength(1);
    await run(name, { ...api(own.url), rerun: 'Allowed' });
    expect([tokensAt(own, '/inner'), other.of('/inner')]).toEqual([[TOKEN], []]);
  });
});
