import { describe, expect, it } from 'vitest';
import { validateExecutionSpec, validatePlan, validateWorkflow } from './index.js';

const get = (name: string, url: string, more = {}) => ({ name, type: 'HTTP', http: { url }, ...more });
const ACTIONS = [
  get('read', 'https://x.example/{{ .params.endpoint }}'),
  { name: 'sleep', type: 'Wait', wait: { duration: '{{ .params.delay }}' } },
];
const parameters = ['endpoint', 'delay', 'site', 'apiToken'].map((name) => ({ name, default: '1s' }));

function check(spec: object, actions: object[] = ACTIONS): string[] {
  const workflow = { metadata: { name: 'w', namespace: 'shop' }, spec: { parameters, actions } };
  const stages = [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }];
  const plan = { metadata: { name: 'p', namespace: 'shop' }, spec: { stages, ...spec } };
  return validatePlan(plan, () => workflow as never).map(
    ({ severity, path, message }) => `${severity} ${path}: ${message}`,
  );
}

describe('spec.drill', () => {
  it('accepts exact names', () => {
    const fence = {
      namespaces: ['shop-drill'],
      hosts: ['a.example:8443', '[::1]:80'],
      clusters: ['10.0.0.1'],
      placements: ['shop/web'],
    };
    expect(check({ drill: { fence, holdFor: '24h', params: [{ name: 'site', value: 'b' }] } })).toEqual([]);
  });

  it.each([
    [
      { fence: { namespaces: ['*'] } },
      /^error spec.drill.fence.namespaces\[0\]: is "\*"; must be the exact name of a namespace/,
    ],
    [{ fence: { namespaces: ['shop'] } }, /^error .*namespaces\[0\]: is "shop", the plan's own namespace/],
    [{ fence: { hosts: ['*.example.com'] } }, /^error .*hosts\[0\]: .*without wildcards/],
    [{ fence: { clusters: ['https://a.example'] } }, /^error .*clusters\[0\]/],
    [{ fence: { placements: ['web'] } }, /^error .*placements\[0\]: .*namespace\/name/],
    [{ fence: {}, holdFor: '25h' }, /^error spec.drill.holdFor: is "25h"; must be a duration at most 24h/],
    [{ fence: {}, timeout: '0s' }, /^error spec.drill.timeout: is "0s"/],
    [
      { fence: {}, params: [{ name: 'sit', value: 'b' }] },
      /^warning spec.drill.params\[0\].name: is "sit".*did you mean "site"/,
    ],
    [
      {
        fence: {},
        params: [
          {
            name: 'site',
            valueFrom: { manifestRef: { apiVersion: 'v1', kind: 'ConfigMap', name: 'c', jsonPath: '{.a}' } },
          },
        ],
      },
      /^error spec.drill.params\[0\].valueFrom/,
    ],
  ])('reports %j [O4.1] [O4.4]', (drill, problem) => {
    expect(check({ drill })).toEqual([expect.stringMatching(problem)]);
  });

  it('warns if an action that runs reads one that does not [O4.2]', () => {
    const reader = get('use', 'https://x.example/{{ .outputs.read.httpResponse.statusCode }}', {
      drill: 'Run',
    });
    expect(check({ drill: { fence: {} } }, [...ACTIONS, reader])).toEqual([
      expect.stringMatching(/^warning spec.drill: runs action "use".*outputs of "read"/),
    ]);
    expect(check({ drill: { fence: {}, default: 'Run' } }, [...ACTIONS, reader])).toEqual([]);
  });
});

describe('changeable parameters', () => {
  const changing = (name: string, more = {}) =>
    check({ onFailure: 'Pause', steering: { changeableParams: [name] }, ...more });
  const stage = (more: object, use = {}) => ({
    globalParams: [{ name: 'endpoint', value: 'a' }],
    stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' }, ...use }], ...more }],
  });

  it('must not be secret or fixed when the run starts [O2.3]', () => {
    expect(changing('endpoint')).toEqual([]);
    expect(changing('apiToken')).toEqual([expect.stringContaining('suggests a secret')]);
    expect(changing('delay')).toEqual([expect.stringContaining('duration of Wait "sleep"')]);
    expect(changing('endpoint', stage({ when: 'params.endpoint == "a"' }))).toEqual([
      expect.stringContaining('condition of stage "s"'),
    ]);
    expect(changing('endpoint', stage({}, { forEach: { param: 'endpoint', items: ['a'] } }))).toEqual([
      expect.stringContaining('forEach'),
    ]);
    // A continuation can change it.
    expect(changing('endpoint', { onFailure: 'Stop' })).toEqual([]);
  });
});

it('rejects emergency settings on an Approval [O3.4]', () => {
  const ask = {
    name: 'ask',
    type: 'Approval',
    approval: { message: 'go?', approvers: { users: ['a', 'b'] } },
    emergency: { tolerateFailure: true },
  };
  expect(validateWorkflow({ spec: { actions: [ask] } })).toMatchObject([
    { severity: 'error', path: 'spec.actions[0].emergency' },
  ]);
});

it.each([
  [{ runMode: 'Drill', previewOf: 'Planned' }, 'spec.previewOf'],
  [{ operationType: 'Revert', revertExecutionRef: 'a', runMode: 'Preview' }, 'spec.runMode'],
])('rejects the execution %j, which would change something real [O3.3] [O4.9]', (spec, path) => {
  expect(validateExecutionSpec({ spec: { planRef: 'p', operationType: 'Execute', ...spec } })).toMatchObject([
    { severity: 'error', path },
  ]);
});
