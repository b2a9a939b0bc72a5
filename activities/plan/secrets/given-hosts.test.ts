import { afterEach, expect, it } from 'vitest';
import { policyFor } from '../../../api/plan/policy.js';
import { closeServers, serve } from '../actions/http/testing/requests.js';
import { runningPod, servePodApi } from '../pods/testing/pod-api.js';
import { runStep } from '../pods/testing/run-step.js';

afterEach(closeServers);

const stages = [{ workflows: [{ workflowRef: { name: 'w' } }] }];
const url = '{{ .params.api }}';

it.each([
  ['a secret output', { headers: { 'X-Token': '{{ .outputs.login.secrets.token }}' } }],
  [
    'a cloud identity',
    {
      auth: {
        awsSigV4: { roleArn: 'arn:aws:iam::111122223333:role/dr', region: 'us-east-1', service: 'route53' },
      },
    },
  ],
])('sends %s to a given host only if a policy lists hosts [S8.12]', async (_, fields) => {
  const { kube } = await servePodApi([runningPod('a')], () => undefined);
  const own = await serve((_request, response) => response.end('{"issued": "canary"}'));
  const other = await serve((_request, response) => response.end());
  const login = {
    name: 'login',
    type: 'HTTP',
    http: { url: own.url },
    secretOutputs: { token: 'response.json.issued' },
  };
  await runStep(kube, login);
  const params = [{ name: 'api', value: other.url }];
  const snapshot = {
    plan: { namespace: 'plans', spec: { stages } },
    workflows: {},
    params,
    givenParams: ['api'],
  };
  const send = (policies: { hosts: string[] }[]) =>
    runStep(
      kube,
      { name: 'use', type: 'HTTP', http: { url, ...fields } },
      {
        earlier: [login],
        params: { api: other.url },
        attempt: {
          snapshots: { read: () => Promise.resolve(snapshot) },
          policy: policyFor('plans', policies),
        },
      },
    );
  expect(await send([])).toMatchObject({ reason: 'SecretHostRefused', effect: 'None' });
  expect(other.seen).toEqual([]);
  expect(await send([{ hosts: ['127.0.0.1'] }])).not.toMatchObject({ reason: 'SecretHostRefused' });
  expect(other.seen).toHaveLength('headers' in fields ? 1 : 0);
});
