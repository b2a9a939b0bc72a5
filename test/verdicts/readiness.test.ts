/** Readiness against the run that follows it, over generated plans with one defect or none. */
import { readFile } from 'node:fs/promises';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { API_VERSION, GROUP } from '../../api/core/group.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { startRelay, type Relay } from '../../local/network/relay.js';
import { createCertificateAuthority, issueCertificate, validFor } from '../../runtime/keys/x509.js';
import { createAccount, grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { condition, openStack, poll, unique, type Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
let site: Relay;
const [restricted, createOnly] = [unique('restricted'), unique('create-only')];
const openSite = async () => startRelay(parseKubeconfig(await readFile(servers.kubeconfig, 'utf8')));
const object = (kind: string, name: unknown, more: { metadata?: object } = {}) => ({
  apiVersion: 'v1',
  kind,
  ...more,
  metadata: { name, ...more.metadata },
});
const put = (kind: string, name, more = {}) =>
  stack.create(object(kind, name, { metadata: { namespace: stack.namespace }, ...more }));

beforeAll(async () => {
  [stack, recorder, site] = await Promise.all([openStack('predict'), startRecorder(), openSite()]);
  const { kube, namespace } = stack;
  const rules = [
    {
      apiGroups: ['', 'batch'],
      resources: ['configmaps', 'secrets', 'serviceaccounts', 'jobs', 'pods', 'events'],
      verbs: ['*'],
    },
  ];
  await createAccount(kube, { namespace, name: 'dr' }, rules);
  await stack.create(
    object('Namespace', restricted, {
      metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
    }),
  );
  await stack.create(object('Namespace', createOnly));
  const account = { kind: 'ServiceAccount', name: 'dr', namespace };
  await grant(kube, { namespace: restricted, name: 'dr' }, rules, account);
  await grant(
    kube,
    { namespace: createOnly, name: 'dr' },
    [
      { apiGroups: ['batch'], resources: ['jobs'], verbs: ['create'] },
      { ...rules[0], resources: ['pods'] },
    ],
    account,
  );
  await put('Secret', 'site', { stringData: { kubeconfig: site.kubeconfig } });
  const validity = validFor(new Date('2020-01-01'), 86_400_000);
  const pair = await issueCertificate(await createCertificateAuthority('old', validity), {
    commonName: 'old',
    hosts: [],
    usage: ['client'],
    validity,
  });
  await put('Secret', 'expired', { stringData: { 'tls.crt': pair.cert, 'tls.key': pair.key } });
});
afterAll(() => {
  site.close();
  return Promise.all([recorder.close(), stack.close()]);
});

const write = (operation, written, more = {}, resource = {}) => ({
  type: 'KubernetesResource',
  resource: { operation, manifest: JSON.stringify(written), ...resource },
  ...more,
});
const map = (name, more = {}) => object('ConfigMap', name, { data: { a: 'new' }, ...more });
const call = (http = {}, more = {}) => ({
  type: 'HTTP',
  http: { url: recorder.url, ...http },
  retryPolicy: { limit: 0 },
  ...more,
});
const job = (namespace, pod = {}) => ({
  type: 'Job',
  timeout: '8s',
  retryPolicy: { limit: 0 },
  job: {
    namespace,
    template: {
      spec: {
        template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'tool' }], ...pod } },
      },
    },
  },
});
const GONE = { secretKeyRef: { name: 'gone', key: 'k' } };
const withoutSecret = (more = {}) => call({ headersFrom: [{ name: 'X-T', ...GONE }] }, more);
const onSite = (name = 'site') => ({ target: { kubeconfigSecretRef: { name } } });
const existing = (name: string, actions: object[], more = {}) =>
  put('ConfigMap', name, { data: { a: 'old' }, ...more }).then(() => actions);
const patch = (written) => write('Patch', written, { rollback: write('Patch', written) });

/** Each returns the actions of a stage. The first action is named `a0`. */
type Part = (name: string) => object[] | Promise<object[]>;

const WORKING: Record<string, Part> = {
  apply: (name) => [write('Apply', map(name))],
  pause: () => [{ type: 'Wait', wait: { duration: '10ms' } }],
  request: () => [call()],
  beforeCreate: (name) =>
    existing(name, [write('Create', map(name), { hookCleanup: { beforeCreate: true } })]),
  recreate: (name) =>
    existing(name, [write('Delete', map(name)), write('Apply', map(name))], { immutable: true }),
  conditional: (name) =>
    existing(name, [
      call({}, { outputs: { s: 'response.status' } }),
      write('Create', map(name), { when: 'outputs.a0.values.s == 404' }),
    ]),
  definedLater: (name) => [{ ...patch(map(name)), dependsOn: ['a1'] }, write('Create', map(name))],
  namespaceOnTarget: (name) => [
    write('Apply', object('Namespace', name), onSite()),
    write('Apply', map(name, { metadata: { namespace: name } }), onSite()),
  ],
  madeByAnother: (name) => [
    write('Apply', map(name, { metadata: { namespace: stack.namespace } }), onSite()),
    { type: 'Wait', wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name }, ready: true } },
    patch(map(name)),
  ],
  secretFirst: (name) => [
    write('Apply', object('Secret', name, { stringData: { k: 'a-token' } })),
    call({ headersFrom: [{ name: 'X-T', secretKeyRef: { name, key: 'k' } }] }),
  ],
  optionalMessage: () => [
    { type: 'Notify', notify: { type: 'Slack', urlFrom: GONE }, retryPolicy: { limit: 0 } },
  ],
};

/** With the reason that readiness must name. */
const DEFECTS: Record<string, [string, Part]> = {
  missingObject: ['NotFound', (name) => [patch(map(name))]],
  deletedEarlier: ['NotFound', (name) => existing(name, [write('Delete', map(name)), patch(map(name))])],
  createdTwice: ['AlreadyExists', (name) => [write('Create', map(name)), write('Create', map(name))]],
  condition: ['InvalidCondition', (name) => [write('Apply', map(name), { when: 'int(runMode) > 0' })]],
  missingSecret: ['SecretNotFound', () => [withoutSecret()]],
  emergency: ['SecretNotFound', () => [withoutSecret({ when: 'runMode == "Emergency"' })]],
  emptySelector: [
    'NothingSelected',
    (name) => [write('Patch', map(undefined), {}, { selector: { matchLabels: { name } } })],
  ],
  forbiddenWait: [
    'Forbidden',
    (name) => [{ type: 'Wait', wait: { for: { apiVersion: 'v1', kind: 'Service', name }, ready: true } }],
  ],
  forbiddenWithOutput: [
    'Forbidden',
    (name) => [
      call({}, { outputs: { s: 'response.status' } }),
      write(
        'Apply',
        map(name, { metadata: { namespace: createOnly }, data: { a: '{{ .outputs.a0.values.s }}' } }),
      ),
    ],
  ],
  jobUnwatched: ['Forbidden', () => [job(createOnly)]],
  podSecurity: ['PodSecurity', () => [job(restricted)]],
  jobAccount: ['NotFound', () => [job(stack.namespace, { serviceAccountName: 'gone' })]],
  certificate: [
    'CertificateExpired',
    () => [call({ url: site.url, tls: { secretRef: { name: 'expired' } } })],
  ],
};

async function createPlan(parts: Part[], spec = {}): Promise<string> {
  const stages = [];
  for (const part of parts) {
    const name = unique('part');
    await stack.workflow(name, {
      actions: (await part(name)).map((action, n) => ({ name: `a${n}`, ...action })),
    });
    stages.push({ name, workflows: [{ workflowRef: { name } }] });
  }
  return (await stack.plan(unique('plan'), { stages, serviceAccountName: 'dr', readiness: {}, ...spec }))
    .metadata.name;
}

async function check(name: string) {
  const request = unique('now');
  const key = { apiVersion: API_VERSION, kind: 'DRPlan', namespace: stack.namespace, name };
  await stack.kube.patch(
    key,
    { metadata: { annotations: { [`${GROUP}/check-readiness`]: request } } },
    { kind: 'merge' },
  );
  const plan = await poll(
    () => stack.getPlan(name),
    ({ status }) => status.readiness?.request === request,
  );
  return { ...plan.status.readiness, ...condition(plan, 'RecoveryReady') };
}
const run = async (name: string, runMode = 'Planned', more = {}) =>
  (await stack.ended(await stack.execute(name, { runMode, ...more }))).status;

const SEED = Number(process.env.DROVER_MODEL_SEED ?? 1);
const surroundings = (n: number): [string[], string[]] => {
  const some = fc.array(fc.constantFrom(...Object.keys(WORKING)), { maxLength: 2 });
  return fc.sample(fc.tuple(some, some), { seed: SEED * 100 + n, numRuns: 1, unbiased: true })[0];
};
const working = (names: string[]) => names.map((name) => WORKING[name]);

describe.concurrent('readiness', () => {
  it.for(Object.keys(WORKING).map((name, n) => [name, ...surroundings(n)] as const))(
    'is True for %s between %j and %j, which works [O5.9]',
    async ([part, before, after], { expect }) => {
      const name = await createPlan(working([...before, part, ...after]), { readiness: { gate: true } });
      const ready = await check(name);
      expect(ready.status, ready.message).toBe('True');
      const status = await run(name);
      expect(status.phase, status.message).toBe('Succeeded');
    },
  );

  it.for(Object.keys(DEFECTS).map((name, n) => [name, ...surroundings(50 + n)] as const))(
    'names the defect %s between %j and %j, which fails the run [O5.9]',
    async ([defect, before, after], { expect }) => {
      const [reason, part] = DEFECTS[defect]!;
      const name = await createPlan([...working(before), part, ...working(after)]);
      const ready = await check(name);
      expect(['Warnings', 'ChecksFailed']).toContain(ready.reason);
      expect(ready.findings.filter(({ at }) => at.startsWith(`${before.length}/`))).toContainEqual(
        expect.objectContaining({ reason }),
      );
      const first = await run(name, defect === 'emergency' ? 'Emergency' : 'Planned');
      const isRefused = first.reason === 'Refused';
      expect(isRefused && ready.status).not.toBe('True');
      const reached = isRefused ? await run(name, 'Planned', { accept: first.unaccepted }) : first;
      expect(reached).toHaveProperty(['stageStatuses', before.length, 'phase'], 'Failed');
    },
  );

  it('says that all checks passed only if every step was checked [O5.9]', async ({ expect }) => {
    const name = await createPlan(working(['apply', 'pause']));
    expect((await check(name)).message).toBe('all checks passed (2 steps passed, 0 failed, 0 not checked)');
    expect(await drover('preflight', name, '--strict', '-n', stack.namespace)).toMatchObject({ code: 0 });
    expect((await check(await createPlan(working(['apply', 'request'])))).message).toBe(
      'no check failed (1 step passed, 0 failed, 1 not checked)',
    );
  });

  it('is False if no earlier step can create what is missing [O5.9]', async ({ expect }) => {
    const name = await createPlan([...working(['apply', 'request', 'pause']), (own) => [patch(map(own))]]);
    expect((await check(name)).status).toBe('False');
  });

  it('outlasts a brief error of an API server [O5.9]', async ({ expect, onTestFinished }) => {
    const flaky = await openSite();
    onTestFinished(flaky.close);
    await put('Secret', 'flaky', { stringData: { kubeconfig: flaky.kubeconfig } });
    let failures = 0;
    flaky.failAt(
      ({ url }) => url.includes('dryRun') && (failures += 1) && setTimeout(() => void flaky.restore(), 2000),
      '503',
    );
    const ready = await check(await createPlan([(name) => [write('Apply', map(name), onSite('flaky'))]]));
    expect([failures, ready.reason]).toEqual([1, 'ChecksPassed']);
  });

  it('follows a nested plan [O5.2]', async ({ expect }) => {
    const inner = await createPlan([() => [patch(map('needed'))]]);
    expect((await check(inner)).status).toBe('False');
    const outer = await createPlan([() => [{ type: 'Plan', plan: { name: inner } }]]);
    expect(await check(outer)).toMatchObject({
      reason: 'Warnings',
      message: expect.stringContaining(`NestedPlansReady: plan "${inner}"`),
    });
    await existing('needed', []);
    await check(inner);
    await poll(async () => condition(await stack.getPlan(outer), 'RecoveryReady').reason === 'ChecksPassed');
  });

  it.for([
    ['Run', 'failed'],
    ['DryRun', 'ran no action'],
  ])('warns about a drill with the default %s that %s [O5.2] [O6.1]', async ([mode, text], { expect }) => {
    const drill = { fence: { hosts: ['127.0.0.1'] }, default: mode };
    const name = await createPlan([() => [call({ url: `${recorder.url}?status=404` })]], {
      drill,
      objectives: { rto: '1h' },
      readiness: { maxDrillAge: '1h' },
    });
    expect((await run(name, 'Drill')).objectives.rto.measured).toBeUndefined();
    expect((await check(name)).checks.slice(2, -1)).toMatchObject([
      { name: 'NewestDrill', message: expect.stringContaining(text) },
      { name: 'DrillRecent', status: 'False' },
      { name: 'DrillWithinRTO', status: 'Unknown' },
    ]);
  });
});
