import { describe, expect, it } from 'vitest';
import { compileRun } from '../snapshot/compile.js';
import { takeSnapshot } from '../snapshot/snapshot.js';
import { resolveRevertChoices } from '../undo/revert-choices.js';
import { validatePlan } from './plan.js';
import { validateWorkflow } from './workflow.js';

const url = 'https://db.example/';
const http = (block = {}, more = {}) => ({ name: 'a', type: 'HTTP', http: { url, ...block }, ...more });
const wait = (block, more = {}) => ({ name: 'w', type: 'Wait', wait: block, ...more });
const DEPLOYMENT = '{apiVersion: apps/v1, kind: Deployment, spec: {replicas: 0}}';
const NAMED = '{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 0}}';
const selector = { matchLabels: { tier: 'web' } };
const resource = (block, more = {}) => ({
  name: 'r',
  type: 'KubernetesResource',
  resource: { operation: 'Apply', manifest: DEPLOYMENT, selector, ...block },
  ...more,
});
const pods = { apiVersion: 'v1', kind: 'Pod' };
const members = http({}, { name: 'members', outputs: { leader: 'response.json.leader' } });
const secretRef = { name: 'creds' };
const problemsOf = (...actions) => validateWorkflow({ spec: { actions } });

describe('admission of an action', () => {
  it.each([
    [members, http({ until: 'response.json.leader == outputs.members.values.leader', interval: '200ms' })],
    [resource({ operation: 'Patch' }), wait({ for: { ...pods, selector }, condition: 'size(objects) == 0' })],
    [
      resource({ subresource: 'scale', onConflict: 'Skip' }),
      wait({ for: { ...pods, name: 'p' } }, { outputs: { ip: 'object.status.podIP' } }),
    ],
  ])('accepts runbook steps (%#)', (...actions) => expect(problemsOf(...actions)).toEqual([]));

  it.each([
    ['outputs.x', 'expected CEL over response.status', http({}, { outputs: { x: 'response.json.(' } })],
    ['outputs.x', 'jsn', http({}, { outputs: { x: 'response.jsn.a' } })],
    ['outputs.x', 'object', http({}, { outputs: { x: 'object.a' } })],
    ['outputs.x', 'map may only select a field', http({}, { outputs: { x: 'response.json.map(a, a + a)' } })],
    ['outputs["a b"]', 'starts with a letter', http({}, { outputs: { 'a b': '1' } })],
    [
      'outputs',
      'at most 20',
      http({}, { outputs: Object.fromEntries(Array.from({ length: 21 }, (_, n) => [`o${n}`, '1'])) }),
    ],
    ['outputs', 'no result to read', wait({ duration: '1s' }, { outputs: { x: '1' } })],
    [
      'http',
      'does not declare; it declares leader',
      http({ url: `${url}{{ .outputs.members.values.leeder }}` }),
    ],
    ['when', 'does not declare', http({}, { when: 'outputs.members.values.x == 1' })],
    ['http.until', 'does not declare', http({ until: 'outputs.members.values.x == 1' })],
    [
      'http.until',
      'would repeat a POST',
      http({ until: 'true', method: 'POST' }, { rollback: { http: { url } } }),
    ],
    ['http.until', 'must be true or false', http({ until: 'response.status' })],
    ['http.failWhen', 'without braces', http({ failWhen: 'response.body == "{{ .planName }}"' })],
    ['http.interval', 'at least 200ms', http({ until: 'true', interval: '10ms' })],
    [
      'http.auth',
      'set exactly one',
      http({ auth: { basic: { secretRef }, awsSigV4: { region: 'r', service: 's', secretRef } } }),
    ],
    [
      'http.auth',
      'Authorization header',
      http({ auth: { basic: { secretRef } }, headers: { Authorization: 'x' } }),
    ],
    [
      'http.auth.oauth2.tokenUrl',
      'not a complete URL',
      http({ auth: { oauth2: { tokenUrl: 'login', secretRef } } }),
    ],
    ['http.tls', 'uses http', http({ url: 'http://localhost/', tls: { secretRef } })],
    ['resource.selector', 'is empty', resource({ selector: {} })],
    [
      'resource.selector',
      'needs at least one value',
      resource({ selector: { matchExpressions: [{ key: 'a', operator: 'In' }] } }),
    ],
    ['resource.selector', 'operation Create', resource({ operation: 'Create' })],
    ['resource.manifest', 'has the name "web"', resource({ manifest: NAMED })],
    [
      'resource.manifest',
      'sets spec.replicas, but the status subresource',
      resource({ subresource: 'status' }),
    ],
    [
      'resource.manifest',
      'cannot be the source',
      resource({ manifest: '{apiVersion: v1, kind: Secret}' }, { outputs: { x: 'object' } }),
    ],
    [
      'wait.for.kind',
      'cannot be the source',
      wait({ for: { apiVersion: 'v1', kind: 'Secret', name: 's' } }, { outputs: { x: 'object' } }),
    ],
    [
      'wait.for',
      'both a selector and the name',
      wait({ for: { ...pods, name: 'p', selector }, ready: true }),
    ],
    ['wait', 'condition and ready', wait({ for: { ...pods, name: 'p' }, ready: true, condition: 'true' })],
    [
      'wait.condition',
      'only with for.selector',
      wait({ for: { ...pods, name: 'p' }, condition: 'size(objects) == 0' }),
    ],
  ])('rejects %s: %s [S8.1] [S8.4] [S8.6] [S8.13]', (path, text, action) => {
    expect(problemsOf(members, action)).toMatchObject([
      { severity: 'error', path: `spec.actions[1].${path}`, message: expect.stringContaining(text) },
    ]);
  });

  it('rejects a read of a sensitive body [S8.4]', () => {
    const reader = http({}, { name: 'b', when: 'outputs.a.httpResponse.body == ""' });
    expect(problemsOf(http({ sensitive: true }), reader)).toMatchObject([
      { message: expect.stringContaining('is sensitive') },
    ]);
  });

  it.each([
    ['NoContentType', { body: '{"a": 1}' }],
    [
      'InvalidBody',
      { body: '{"a": "{{ .planName }}", oops', headers: { 'Content-Type': 'application/json' } },
    ],
    [undefined, { body: '{{ .planName }}', headers: { 'Content-Type': 'application/json' } }],
    [undefined, { body: '<a>{{ .planName }}</a>' }],
    [undefined, { body: '<a>{{ .planName }}</a>', escape: 'XML' }],
    [undefined, { body: '{"a": 1}', headers: { 'content-type': 'application/json' } }],
  ])('warns with %s about %j [S8.11]', (reason, block) => {
    const problems = problemsOf(http({ method: 'PUT', ...block }, { rollback: { http: { url } } }));
    expect(problems.map((problem) => problem.reason)).toEqual(reason === undefined ? [] : [reason]);
  });
});

describe('a plan', () => {
  const apply = resource({ selector: { matchLabels: { app: '{{ .params.app }}' } } });
  function check(forEach, { actions = [apply], globalParams = [], params = [] } = {}) {
    const workflow = {
      metadata: { name: 'w' },
      spec: { parameters: [{ name: 'app', default: 'none' }], actions },
    };
    const workflows = [{ workflowRef: { name: 'w' }, forEach }];
    const plan = {
      metadata: { name: 'p', namespace: 'ns' },
      spec: { globalParams, stages: [{ name: 's', workflows }] },
    };
    const execution = { metadata: { name: 'e' }, spec: { planRef: 'p', operationType: 'Execute', params } };
    const { snapshot } = takeSnapshot({ plan, execution, lookup: () => workflow });
    const compiled = compileRun({ snapshot });
    return {
      snapshot,
      admitted: validatePlan(plan, () => workflow),
      compiled,
      copies: compiled.ok ? compiled.stages[0].workflows : [],
    };
  }
  const bodyOf = (action: object) =>
    (action as { body: { params: { app: string }; manager: string; values: unknown } }).body;
  const fromList = { param: 'app', itemsFrom: 'apps' };
  const withList = (value: string) => ({
    globalParams: [{ name: 'apps', value: 'x' }],
    params: [{ name: 'apps', value }],
  });
  const numbered = (count: number) => ({
    param: 'app',
    items: Array.from({ length: count }, (_, n) => `a${n}`),
  });

  it.each(['shop, pay', '["shop", "pay"]'])(
    'repeats a workflow over %s, and the item outranks other values [S8.17] [S8.18]',
    (list) => {
      const { admitted, copies } = check(fromList, {
        ...withList(list),
        globalParams: [
          { name: 'apps', value: 'x' },
          { name: 'app', value: 'y' },
        ],
      });
      expect(admitted).toEqual([]);
      expect(copies.map(({ item, actions }) => [item, bodyOf(actions[0]).params.app])).toEqual([
        ['shop', 'shop'],
        ['pay', 'pay'],
      ]);
    },
  );

  it('gives a copy the same field manager at any position [S8.18]', () => {
    const managers = (list: string) =>
      check(fromList, withList(list)).copies.map(({ actions }) => bodyOf(actions[0]).manager);
    const [shop, pay] = managers('shop,pay');
    expect(shop).not.toBe(pay);
    expect(managers('new,pay,shop').slice(1)).toEqual([pay, shop]);
  });

  it('skips the reference for an empty list [S8.17]', () => {
    expect(check(fromList, withList('[]')).copies).toMatchObject([
      { actions: [{ skip: { reason: 'NoItems' } }] },
    ]);
  });

  it.each([
    ['a,b,a', 'has the item "a" twice'],
    ['a,,b', 'has an empty item'],
    ['a b', 'has an item with a space'],
    ['[{"a": 1}]', 'has an object as an item'],
    ['["a"', 'is not a JSON array'],
    [numbered(2001).items.join(), 'has 2001 items'],
  ])('rejects an execution with a bad list (%#) [S8.17]', (list, text) => {
    expect(check(fromList, withList(list)).compiled.problems).toMatchObject([
      {
        path: expect.stringContaining('spec.stages[0].workflows[0].forEach'),
        message: expect.stringContaining(text),
      },
    ]);
  });

  it('is rejected for duplicate or too many items, and an execution for setting the item [S8.17] [S8.18]', () => {
    expect(check({ param: 'app', items: [1, '1'] }).admitted).toMatchObject([
      { severity: 'error', reason: 'InvalidItems' },
    ]);
    expect(check(numbered(1001), { actions: [apply, http()] }).admitted).toMatchObject([
      { reason: 'PlanTooLarge' },
    ]);
    expect(check(numbered(2), { params: [{ name: 'app', value: 'x' }] }).compiled.problems).toMatchObject([
      { path: 'execution.spec.params[0].name', reason: 'ReservedParameter' },
    ]);
  });

  it('counts declared outputs toward its size [S8.3]', () => {
    const reading = (more?: object) => http({ url: `${url}{{ .params.app }}` }, more);
    const undone = reading({ rollback: { http: { url: `${url}{{ .outputs.members.values.leader }}` } } });
    const fits = check(numbered(128), { actions: [members, undone] });
    expect(fits.admitted).toEqual([]);
    expect(bodyOf(fits.copies[0].actions[0]).values).toEqual({ kept: ['leader'] });
    expect(check(numbered(129), { actions: [members, undone] }).admitted).toMatchObject([
      { reason: 'PlanTooLarge', message: expect.stringContaining('516 KiB') },
    ]);
    const many = check(numbered(512), { actions: [members, reading({})] });
    expect(many.admitted).toMatchObject([
      { severity: 'warning', message: expect.stringContaining('limited to 2048 bytes') },
    ]);
  });
});

describe('the selection of a Failover action [P28.5]', () => {
  const failover = (placement: object) => ({ name: 'f', type: 'Failover', placement });
  const named = { name: 'shop', cluster: 'west' };

  it.each([
    [{ from: 'east', allNamespaces: true, selector }, []],
    [{}, ['name', 'cluster']],
    [{ ...named, from: 'East' }, ['from', 'name', 'cluster']],
    [{ ...named, allNamespaces: true, selector }, ['allNamespaces', 'selector']],
    [{ from: 'east', allNamespaces: true, namespace: 'shop', selector: {} }, ['selector', 'namespace']],
  ])('of %j has the invalid fields %j', (placement, fields) => {
    expect(problemsOf(failover(placement)).map(({ path }) => path.split('.').at(-1))).toEqual(fields);
  });
});

describe('the choices of a revert [S8.19]', () => {
  const copy = (item: string) => ({
    workflowRef: { name: 'move' },
    item,
    actionStatuses: [
      { name: 'grow', type: 'KubernetesResource' },
      ...(item === 'a' ? [{ name: 'notify', type: 'HTTP' }] : []),
    ],
  });
  const stages = [{ name: 'apps', workflowExecutions: [copy('a'), copy('b')] }];

  it('are names, positions or paths', () => {
    expect(
      resolveRevertChoices(
        { skipActions: ['notify'], overwriteActions: ['0/0/0', 'apps/move[b]/grow'] },
        stages,
      ),
    ).toEqual({
      choices: { skip: ['0/0/1'], overwrite: ['0/0/0', '0/1/0'] },
      problems: [],
    });
  });

  it.each([
    [
      { skipActions: ['grow'] },
      'names 2 actions; use a position: 0/0/0 (apps/move[a]/grow), 0/1/0 (apps/move[b]/grow)',
    ],
    [
      { skipActions: ['notfy'] },
      'is not an action of the execution to undo; use a name or a position: 0/0/1',
    ],
    [{ overwriteActions: ['notify'] }, 'no prior values'],
    [{ skipActions: ['0/0/0'], overwriteActions: ['0/0/0'] }, 'also skipped'],
  ])('reject %j', (spec, text) => {
    expect(resolveRevertChoices(spec, stages).problems).toMatchObject([
      { message: expect.stringContaining(text) },
    ]);
  });
});
