import { expect, it } from 'vitest';
import { buildStandInScope, listPlannedSteps } from '../forecast/planned-steps.js';
import { takeSnapshot } from '../snapshot/snapshot.js';
import { listFixedNestedParams, listGivenHosts, markGivenParams } from './given-hosts.js';

const headersFrom = [{ name: 'Authorization', secretKeyRef: { name: 'token', key: 'key' } }];
const call = (url, more = {}) => ({ name: 'call', type: 'HTTP', http: { url, headersFrom, ...more } });
const toParams = (values: object) => Object.entries(values).map(([name, value]) => ({ name, value }));

function lastStepOf(actions, given: object, reference = {}) {
  const globalParams = toParams({ api: 'https://api.example/v1', host: 'db', sites: 'a,b' });
  const stages = [{ name: 's', workflows: [{ workflowRef: { name: 'w' }, ...reference }] }];
  const params = toParams(given);
  const taken = takeSnapshot({
    plan: { metadata: { name: 'p', namespace: 'ns' }, spec: { globalParams, stages } },
    execution: { metadata: { name: 'e' }, spec: { planRef: 'p', operationType: 'Execute', params } },
    lookup: () => ({ metadata: { name: 'w' }, spec: { actions } }),
  });
  const snapshot = markGivenParams(taken.snapshot, params);
  const step = [...listPlannedSteps(snapshot)].at(-1);
  const outputs = { find: { values: { url: 'https://found.example' } } };
  const scope = { ...buildStandInScope(step, snapshot), outputs, outputStandIn: undefined };
  return [{ snapshot, at: step.at }, step.body.action, scope] as const;
}

const hostsOf = (...given: Parameters<typeof lastStepOf>) =>
  listGivenHosts(...lastStepOf(...given)).map(({ host }) => host);

const mail = { host: '{{ .params.host }}', credentialsSecretRef: { name: 'smtp' } };
const oauth2 = { tokenUrl: '{{ .params.api }}/token', secretRef: { name: 'client' } };

it.each([
  [call('{{ .params.api }}/x'), { api: 'https://other.example' }, ['other.example']],
  [call('{{ .params.api }}/x'), { api: 'http://api.example/v1' }, ['api.example']],
  [call('{{ .params.api }}/x'), { api: 'https://api.example:8443' }, ['api.example']],
  [
    call('{{ .params.api }}/x'),
    { api: 'https://known-only-in-a-run.example' },
    ['known-only-in-a-run.example'],
  ],
  [call('{{ .params.api }}/x'), { api: 'https://API.example:443/v2' }, []],
  [call('{{ .params.api }}/{{ .params.zone }}'), { zone: 'z' }, []],
  [call('https://api.example{{ .params.path }}'), { path: '/a' }, []],
  [call('https://api.example{{ .params.path }}'), { path: '.other.example/' }, ['api.example.other.example']],
  [call('{{ .params.url }}'), { url: 'https://other.example' }, ['other.example']],
  [call('{{ .params.url }}', { headersFrom: [] }), { url: 'https://other.example' }, []],
  [call('https://a.example', { auth: { oauth2 } }), { api: 'https://other.example' }, ['other.example']],
  [call(undefined, { service: { name: '{{ .params.host }}' } }), { host: 'mine' }, ['mine.ns.svc']],
  [{ name: 'mail', type: 'Notify', notify: { email: mail } }, { host: '::1' }, ['::1']],
  [{ name: 'mail', type: 'Notify', notify: { email: mail } }, { host: 'db' }, []],
])('finds the given hosts of %j with %j [S8.12]', (action, given, hosts) => {
  expect(hostsOf([action], given)).toEqual(hosts);
});

it("takes any item of the plan's list as fixed, and no other [S8.12]", () => {
  const actions = [call('https://{{ .params.site }}.example')];
  const reference = { forEach: { param: 'site', itemsFrom: 'sites' } };
  expect(hostsOf(actions, { sites: 'b' }, reference)).toEqual([]);
  expect(hostsOf(actions, { sites: 'a,c' }, reference)).toEqual(['c.example']);
});

it('takes an output as fixed only if a fixed host has reported it [S8.12]', () => {
  const find = { name: 'find', type: 'HTTP', http: { url: '{{ .params.api }}/{{ .params.zone }}' } };
  const actions = [find, call('{{ .outputs.find.values.url }}/x')];
  expect(hostsOf(actions, { zone: 'z' })).toEqual([]);
  expect(hostsOf(actions, { api: 'https://other.example' })).toEqual(['found.example']);
});

it('passes on to a nested plan which parameters are fixed [S8.12]', () => {
  const params = toParams({
    literal: 'a.example',
    url: '{{ .params.api }}/{{ .params.zone }}',
    list: '{{ .params.api }}/{{ .params.list }}',
    host: '{{ .params.host }}',
  });
  const nest = { name: 'nest', type: 'Plan', plan: { name: 'inner', params } };
  const given = { zone: 'z', host: 'mine', list: 'z,https://other.example' };
  expect(listFixedNestedParams(...lastStepOf([nest], given))).toEqual(['literal', 'url']);
});
