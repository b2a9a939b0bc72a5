import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import type { Problem } from '../../core/problem.js';
import { ALARM_AUDIENCE } from '../triggers/names.js';
import { checkPolicy } from './policy/policy.js';
import { validatePolicySpec } from './policy/spec.js';
import { validateWorkflow } from './workflow.js';

const tokenUrl = 'https://login.example/token';
const secretRef = { name: 'creds' };
const role = { region: 'eu-west-1', roleArn: 'arn:aws:iam::111122223333:role/dr' };
const wait = {
  name: 'a',
  type: 'Wait',
  wait: { for: { apiVersion: 'v1', kind: 'Pod', name: 'p' }, ready: true },
};
const http = (auth: object) => ({ name: 'a', type: 'HTTP', http: { url: 'https://api.example', auth } });
const target = (auth: object) => ({ ...wait, target: { kubeconfigSecretRef: secretRef, auth } });
const aws = (more = {}) => http({ awsSigV4: { ...role, service: 'route53', ...more } });
const exchange = (more = {}) => http({ oauth2: { tokenUrl, audience: 'pool', tokenExchange: {}, ...more } });
const format = (problems: Problem[]) => problems.map(({ path, message }) => `${path}: ${message}`);
const validate = (action: object) => format(validateWorkflow({ spec: { actions: [action] } }));

function admit(action: object, policies: object[], { account }: { account?: string } = { account: 'dr' }) {
  const plan = {
    metadata: { name: 'p', namespace: 'shop' },
    spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] },
  };
  return format(checkPolicy(plan, () => ({ spec: { actions: [action] } }) as never, policies, account));
}

describe('the fields of a cloud identity [S13.9]', () => {
  it.each([
    [aws({ secretRef }), 'awsSigV4: has secretRef and roleArn; set exactly one'],
    [aws({ roleArn: undefined }), 'awsSigV4: has no method'],
    [aws({ roleArn: 'dr' }), 'roleArn: is "dr"; must be the ARN of a role'],
    [aws({ roleArn: undefined, secretRef, stsUrl: tokenUrl }), 'stsUrl: applies only with roleArn'],
    [aws({ stsUrl: 'sts' }), 'stsUrl: URL "sts"'],
    [exchange({ secretRef }), 'oauth2: has secretRef and tokenExchange'],
    [exchange({ audience: undefined }), 'oauth2.audience: is missing'],
    [exchange({ audience: 'drover-server' }), 'is an audience of the API server or of Drover'],
    [exchange({ params: { client_secret: 's' } }), '"client_secret"; use the field secretRef'],
    [exchange({ params: { 'a b': 'c' } }), '"a b"; a name must'],
    [target({}), 'target.auth: has no method; set exactly one of eks and oauth2'],
    [target({ oauth2: { tokenUrl } }), 'set exactly one of clientAssertion and tokenExchange'],
    [target({ eks: { ...role, clusterName: 'arn:aws:eks' } }), 'eks.clusterName: is "arn:aws:eks"'],
  ])('are rejected (%#)', (action, text) =>
    expect(validate(action)).toEqual([expect.stringContaining(text)]),
  );

  it("are accepted in the manual's examples, under its policy", () => {
    const blocks = [...readFileSync('docs/plans/cloud.md', 'utf8').matchAll(/```yaml\n([^`]+)```/g)].map(
      ([, text]) => parse(text) as Record<string, object>,
    );
    const policy = blocks.find(({ spec }) => spec);
    const actions = blocks
      .filter((block) => block.http ?? block.target)
      .map((block) => ({ ...(block.http ? aws() : wait), ...block }));
    expect(validatePolicySpec(policy)).toEqual([]);
    expect(actions).toHaveLength(4);
    expect(actions.flatMap((action) => [...validate(action), ...admit(action, [policy.spec])])).toEqual([]);
  });
});

describe('the audiences of a DRPolicy [S13.2]', () => {
  const audiences = [
    { name: 'pool', tokenUrls: [tokenUrl] },
    { name: 'sts.amazonaws.com', tokenUrls: ['https://sts.example'] },
  ];

  it.each([
    [exchange(), [], 'audience "pool" is not among the audiences'],
    [exchange(), [{ allow: ['Credentials'] }], 'shop (none)'],
    [exchange(), [{ audiences, namespaces: ['other'] }], 'shop (none)'],
    [exchange({ audience: '{{ .params.a }}' }), [], 'shop (none)'],
    [exchange({ tokenUrl: 'https://sts.example' }), [{ audiences }], `shop (${tokenUrl})`],
    [exchange(), [{ audiences }, { hosts: ['api.example'] }], 'login.example:443 is not among the hosts'],
    [{ ...wait, rollback: aws() }, [], 'rollback.http.auth.awsSigV4: audience'],
    [target({ eks: role }), [{ audiences }], 'target.auth.eks: https://sts.eu-west-1.amazonaws.com is not'],
  ])('refuse a plan (%#)', (action, policies, text) =>
    expect(admit(action, policies)).toEqual([expect.stringContaining(text)]),
  );

  it('leave values from placeholders to the worker', () => {
    expect(admit(aws({ region: '{{ .params.region }}' }), [{ audiences }])).toEqual([]);
  });

  it('do not apply to a plan that acts as the controller [S13.1]', () => {
    expect(admit(exchange(), [{ audiences }], {})).toEqual([
      expect.stringContaining('set spec.serviceAccountName'),
    ]);
  });

  it.each([
    ['https://kubernetes.default.svc.cluster.local', tokenUrl, 'name'],
    [ALARM_AUDIENCE, tokenUrl, 'name'],
    ['*', tokenUrl, 'name'],
    ['pool', 'https://login.example/*', 'tokenUrls[0]'],
    ['pool', 'login.example', 'tokenUrls[0]'],
  ])('cannot include %s at %s [S13.3]', (name, url, field) => {
    expect(validatePolicySpec({ spec: { audiences: [{ name, tokenUrls: [url] }] } })).toMatchObject([
      { path: `spec.audiences[0].${field}` },
    ]);
  });
});
