/**
 * Plants a distinct value wherever a secret can enter, runs, fails, continues and reverts, and then searches everything
 * that a viewer or a Temporal client can read. `scripts/mutations/secrets.ts` removes each protection in turn.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import { listActionStatuses } from '../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { keyOf } from '../../kube/client.js';
import { startConsole, type ConsoleProcess } from '../../scripts/console-process.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { openStack, poll, unique } from '../support/stack.js';
import { startStandInPod } from '../support/stand-in-pod.js';
import { createDefinitions, WEBHOOK_PATH, type Site } from './planted/definitions.js';
import { listObjects, readCommands, readConsole, readHistories } from './planted/sources.js';
import { readLogs, readMetrics, readObjects, type Texts } from './planted/sources.js';
import { base64, decodeLayers, findPlanted, planted, TYPED, type PlantedName } from './planted/values.js';

/**
 * Each source, the texts that prove that it was read, and the values that it has by design. There are two exceptions:
 * - What a user has typed into a spec is in that spec, in its snapshot and its backup, and in the Job that it describes.
 * - Drover cannot recognize `logLine`, an arbitrary line in a failed Job's log. It explains the failure, so the
 *   action's message quotes it. Events and notifications have more readers, and leave it out.
 */
const SOURCES = {
  specs: { has: ['DB_PASSWORD', 'PGPASSWORD', 'ControllerRevision'], allows: TYPED },
  status: { has: ['no session [redacted]', 'site-b', 'ContainsSecret'], allows: ['logLine'] },
  Events: { has: ['no session [redacted]', 'its output is in the status'] },
  histories: { has: ['drStage', 'no session [redacted]', '/flaky', 'site-b'], allows: ['logLine'] },
  reports: { has: ['dbPassword', 'failed-command', '<html'], allows: ['logLine'] },
  runbook: { has: ['DB_PASSWORD', 'PGPASSWORD', 'db.example/status', 'dbPassword'] },
  console: { has: ['no session [redacted]', 'given [redacted]', 'will be created'], allows: ['logLine'] },
  CLI: {
    has: ['no session [redacted]', 'given [redacted]', 'will be created', 'DB_PASSWORD'],
    allows: ['logLine'],
  },
  logs: { has: ['switchover', 'a user signed in'] },
  metrics: { has: ['drover_bridge_actions_ended_total', 'HTTP'] },
  notifications: { has: ['RunWaiting', 'RunFailed', 'RunSucceeded', 'task_completed', 'task_failed'] },
  backups: { has: ['no session [redacted]', 'no archive was written'], allows: [...TYPED, 'logLine'] },
} satisfies Record<string, { has: string[]; allows?: readonly PlantedName[] }>;

type Source = keyof typeof SOURCES;
const SOURCE_NAMES = Object.keys(SOURCES) as Source[];

let site: Site;
let runs: Record<'first' | 'continued' | 'revert' | 'failures' | 'redirected', DRPlanExecution>;
let sources: Record<Source, Texts>;
/** What the cluster had between the continuation and the revert, and what the script's pod was given. */
const written: Partial<Record<'app' | 'rotated' | 'script' | 'scriptSecret', string>> = {};
const cleanUps: (() => Promise<unknown>)[] = [];

const read = async (kind: string, name: string) =>
  JSON.stringify(
    await site.stack.kube.get({ apiVersion: 'v1', kind, namespace: site.stack.namespace, name }),
  );

async function runSwitchover({ stack }: Site) {
  const first = await stack.ended(await stack.execute('switchover'));
  const again = { continueExecutionRef: first.metadata.name, repeatActions: ['flaky'], reason: 'checked' };
  const continued = await stack.ended(await stack.execute('switchover', again));
  [written.app, written.rotated] = [await read('PodTemplate', 'app'), await read('Secret', 'rotated')];
  return { first, continued, revert: await stack.ended(await stack.revert(continued)) };
}

/** Plays the scheduler and the kubelet for the script. */
async function runFailures({ stack, pod: node }: Site): Promise<DRPlanExecution> {
  const run = await stack.execute('failures');
  const pod = await poll(async () =>
    (await listObjects(stack, 'v1', 'Pod')).find(({ metadata }) => metadata.name !== node),
  );
  const { name, ownerReferences } = pod.metadata;
  written.script = JSON.stringify(pod);
  written.scriptSecret = await poll(() => read('Secret', ownerReferences[0].name));
  await stack.kube.raw({
    method: 'POST',
    path: `/api/v1/namespaces/${stack.namespace}/pods/${name}/binding`,
    body: { apiVersion: 'v1', kind: 'Binding', metadata: { name }, target: { kind: 'Node', name: node } },
  });
  const terminated = { exitCode: 1, message: JSON.stringify({ password: planted.terminationField }) };
  const [container] = (pod.spec as { containers: { name: string }[] }).containers;
  const status = { phase: 'Failed', containerStatuses: [{ name: container.name, state: { terminated } }] };
  const key = keyOf({ ...pod, apiVersion: 'v1', kind: 'Pod' });
  await stack.kube.patch(key, { status }, { kind: 'merge', subresource: 'status' });
  return stack.ended(run);
}

async function runRedirect({ stack, inbox }: Site): Promise<DRPlanExecution> {
  await stack.ended(await stack.execute('redirect'));
  const params = [{ name: 'api', value: inbox.url }];
  return stack.ended(await stack.execute('redirect', { params, rerun: 'Allowed' }));
}

/** Reports, notifications and Events follow the end of a run. */
async function waitForAftermath({ stack, inbox }: Site): Promise<void> {
  const { metadata } = runs.revert;
  const mentions = (items: object[]) => JSON.stringify(items).includes(metadata.name);
  await poll(async () => mentions(await listObjects(stack, API_VERSION, 'DRReport')));
  await poll(async () => mentions(await listObjects(stack, 'v1', 'Event')));
  await poll(() => mentions(inbox.requests.filter(({ body }) => body.includes('RunSucceeded'))));
}

async function readSources(
  { stack, inbox }: Site,
  web: ConsoleProcess,
  since: Date,
): Promise<typeof sources> {
  const failures = runs.failures.metadata.name;
  const tfRuns = await listObjects(stack, 'iac.drover.dev/v1alpha1', 'TerraformRun');
  const failed = tfRuns.find(({ spec }) => JSON.stringify(spec).includes('"fails"')).metadata.name;
  const inNamespace = (...commands: string[]) =>
    readCommands(commands.map((one) => `${one} -n ${stack.namespace}`));
  const pages = Object.entries(await readConsole(stack, web));
  const isRunbook = ([topic]: [string, string]) => /^object\/[^/]+\/(drplans|drworkflows)\//.test(topic);
  return {
    console: Object.fromEntries(pages.filter((page) => !isRunbook(page))),
    runbook: {
      ...Object.fromEntries(pages.filter(isRunbook)),
      ...(await inNamespace('describe plan switchover')),
    },
    CLI: await inNamespace(
      ...['describe', 'explain', 'logs'].map((verb) => `${verb} ${failures}`),
      ...['show', 'logs'].map((verb) => `tf ${verb} ${failed}`),
      'preflight switchover --render',
    ),
    backups: await readCommands(['backup - --without-secrets', 'backup - --with-secrets']),
    ...(await readObjects(stack)),
    histories: await readHistories(stack, since),
    notifications: Object.fromEntries(
      inbox.requests.map((one, at) => [`${one.path} ${at}`, JSON.stringify(one)]),
    ),
    logs: { ...(await readLogs()), 'the console': web.log() },
    metrics: await readMetrics(),
  };
}

beforeAll(async () => {
  const since = new Date();
  const [stack, target, inbox, web, folder] = await Promise.all([
    openStack('planted'),
    startRecorder(),
    startRecorder(),
    startConsole(servers.kubeconfig, {
      'iac-server-url': servers.endpoints.server,
      'iac-account': 'drover-system/drover-person',
    }),
    mkdtemp(join(tmpdir(), 'planted-')),
  ]);
  site = { stack, target, inbox, pod: unique('db') };
  const pod = await startStandInPod(stack.kube, { namespace: stack.namespace, name: site.pod }, target.url);
  cleanUps.push(pod.close, () => Promise.all([web.kill(), target.close(), inbox.close(), stack.close()]));
  cleanUps.push(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'generated'), planted.tfOutput);
  await createDefinitions(site, join(folder, 'generated'));
  const [switchover, failures, redirected] = await Promise.all([
    runSwitchover(site),
    runFailures(site),
    runRedirect(site),
  ]);
  runs = { ...switchover, failures, redirected };
  await waitForAftermath(site);
  sources = await readSources(site, web, since);
});
afterAll(async () => {
  for (const cleanUp of cleanUps) await cleanUp();
});

describe('the search', () => {
  it.for([
    ['plain', (text: string) => text],
    ['URL-encoded', encodeURIComponent],
    ['base64', base64],
    ['base64 after other data', (text: string) => `path/${base64(`u:${text}`)}`],
    ['base64 in gzip in base64', (text: string) => gzipSync(`"${base64(text)}"`).toString('base64')],
  ] as const)('finds a value that is %s', ([, encode]) => {
    expect(Object.keys(findPlanted(encode(planted.header)))).toEqual(['header']);
  });

  it.for(SOURCE_NAMES)('has read the %s', (source) => {
    const text = decodeLayers(Object.entries(sources[source]).join('\n'));
    expect(SOURCES[source].has.filter((proof) => !text.includes(proof))).toEqual([]);
  });
});

describe('the planted values', () => {
  const received = (path: string) => Object.keys(findPlanted(JSON.stringify(site.target.of(path)))).sort();
  const actionOf = ({ status }: DRPlanExecution, name: string) =>
    listActionStatuses(status.stageStatuses).find((action) => action.name === name);

  it('pass through a failure, a continuation and a revert', () => {
    const { first, continued, revert } = runs;
    expect(actionOf(first, 'flaky').phase, first.status.message).toBe('Failed');
    for (const { status } of [continued, revert]) expect(status.phase, status.message).toBe('Succeeded');
    expect(runs.redirected.status.message).toContain('may not be sent to 127.0.0.1');
  });

  it('reach their targets', () => {
    const passed = ['header', 'output', 'passedBody', 'secretOutput'];
    const variables = ['tfEnvironment', 'tfVarFile', 'tfVariable'];
    const expected = {
      '/login': ['password'],
      '/parameter': ['parameter'],
      '/use': passed,
      '/undo': passed,
      '/echo': ['header', 'secretOutput'],
      '/encoded': ['password'],
      '/expired': ['output'],
      '/send': ['redirected'],
      [WEBHOOK_PATH]: ['webhook'],
      '/applies': variables,
      '/fails': variables,
    };
    expect(Object.fromEntries(Object.keys(expected).map((path) => [path, received(path)]))).toEqual(expected);
    expect(site.target.of('/undo')[0].body).toBe(`${planted.output} ${planted.passedBody}`);
  });

  it('are written to the cluster, and restored', async () => {
    const texts = [
      written.app,
      written.rotated,
      written.script,
      written.scriptSecret,
      await read('Secret', 'rotated'),
    ];
    expect(texts.map((text) => Object.keys(findPlanted(text)))).toEqual([
      ['manifestEnv'],
      ['manifestSecret'],
      ['scriptSource'],
      ['scriptSecret'],
      ['priorState'],
    ]);
  });

  it('come back from their targets, whose errors stay readable', async () => {
    expect(['/notice', '/command'].map((path) => site.target.of(path).length)).toEqual([1, 1]);
    const quotes = {
      echo: 'bad [redacted] [redacted]',
      encoded: 'bad [redacted] ',
      denied: '\\"refresh_token\\":\\"[redacted]',
      hook: 'no hook at ',
      'failed-command': 'bad [redacted] at redis://u:[redacted]@db',
      script: `{"password":"[redacted]"}; last log lines: ${planted.logLine} | [redacted] | postgres://u:[redacted]@db`,
      wait: 'is a hidden value',
    };
    for (const [name, quote] of Object.entries(quotes))
      expect.soft(actionOf(runs.failures, name).message).toContain(quote);
    const { out } = await drover('tf', 'state', 'pull', 'fails', '-n', site.stack.namespace);
    expect(out).toContain(planted.tfOutput);
  });

  it.for(SOURCE_NAMES)('do not leak into the %s [SEC9] [S6.14]', (source) => {
    const { allows = [] }: { has: string[]; allows?: readonly string[] } = SOURCES[source];
    const leaks = Object.entries(sources[source]).flatMap(([part, text]) =>
      Object.entries(findPlanted(text))
        .filter(([name]) => !allows.includes(name))
        .map(([name, before]) => `${name} is in ${part}, after: ${before}`),
    );
    expect(leaks).toEqual([]);
  });
});
