/** The CLI validates files the same way that admission validates the same objects. */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import { buildProgram } from '../../client/cli/program.js';
import { createStyle } from '../../client/cli/core/render/style.js';
import { servers } from '../support/servers.js';
import { http, openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { submitObject } from './submit-object.js';

let stack: Stack;
/** A namespace without admission, for objects as bcs-drplan-controller left them. */
let legacy: Stack;
let folder: string;
beforeAll(async () => {
  stack = await openStack('files');
  legacy = await openStack('legacy', { admission: 'disabled' });
  folder = await mkdtemp(join(tmpdir(), 'drover-files-'));
  await stack.workflow('ok', { actions: [http('a', 'http://x/')] });
  await stack.workflow('typed', {
    parameters: [{ name: 'count', type: 'number', required: true }],
    actions: [http('a', 'http://x/{{ .params.count }}')],
  });
  await stack.plan('ready', { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'ok' } }] }] });
  await stack.plan('asks', { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'typed' } }] }] });
});
afterAll(async () => {
  await rm(folder, { recursive: true, force: true });
  await legacy.close();
  await stack.close();
});

async function drover(...args: string[]): Promise<{ code: number; out: string }> {
  const style = createStyle({ color: false, unicode: true });
  const out: string[] = [];
  let code = -1;
  const program = buildProgram({
    version: '1',
    environment: { env: {}, asKubectlPlugin: false },
    terminal: () => ({
      out: (text) => void out.push(text),
      note: () => undefined,
      outStyle: style,
      noteStyle: style,
      interactive: false,
      screen: undefined,
      width: undefined,
    }),
    exit: (value) => {
      code = value;
    },
  });
  await program.parseAsync([...args, '--kubeconfig', servers.kubeconfig], { from: 'user' });
  return { code, out: out.join('\n') };
}

const use = (name: string, more: object = {}): object => ({
  stages: [{ name: 's', workflows: [{ workflowRef: { name }, ...more }] }],
});
const run = (planRef: string, more: object = {}): object => ({ planRef, operationType: 'Execute', ...more });

describe('validate', () => {
  it.each<['DRWorkflow' | 'DRPlan' | 'DRPlanExecution', string, object]>([
    ['DRWorkflow', 'that is valid', { actions: [http('a', 'http://x/')] }],
    ['DRWorkflow', 'of an unknown type', { actions: [{ name: 'a', type: 'Magic' }] }],
    [
      'DRWorkflow',
      'with an unused parameter',
      { parameters: [{ name: 'x' }], actions: [http('a', 'http://x/')] },
    ],
    [
      'DRWorkflow',
      'that reads an output that HTTP actions do not have',
      { actions: [http('a', 'http://x/'), http('b', 'http://x/{{ .outputs.a.jobRef.name }}')] },
    ],
    ['DRPlan', 'that is valid', use('ok')],
    ['DRPlan', 'with a missing workflow', use('nowhere')],
    [
      'DRPlan',
      'with a value of the wrong type',
      use('typed', { params: [{ name: 'count', value: 'many' }] }),
    ],
    ['DRPlan', 'with a policy that does not exist', { ...use('ok'), failurePolicy: 'Maybe' }],
    ['DRPlanExecution', 'that is valid', run('ready')],
    ['DRPlanExecution', 'with a missing plan', run('nowhere')],
    ['DRPlanExecution', 'without a required parameter', run('asks')],
    [
      'DRPlanExecution',
      'with the required parameter',
      run('asks', { params: [{ name: 'count', value: '3' }] }),
    ],
    ['DRPlanExecution', 'that is a revert without a target', { planRef: 'ready', operationType: 'Revert' }],
  ])('agrees with admission on a %s %s', async (kind, _, spec) => {
    const name = 'asked-for';
    const response = await submitObject(stack.namespace, kind, name, spec, { dryRun: true });
    const file = join(folder, 'object.json');
    await writeFile(file, JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name }, spec }));
    const result = await drover('validate', file, '--cluster', '-n', stack.namespace);
    expect([201, 403, 422]).toContain(response.status);
    expect(result.code, `${result.out}\n${response.message}`).toBe(response.status === 201 ? 0 : 1);
  });
});

describe('import', () => {
  it('reads a cluster without changing it and writes manifests that can be applied', async () => {
    await legacy.workflow('copy', {
      actions: [
        {
          name: 'sync',
          type: 'Job',
          timeout: '5m',
          job: {
            template: {
              spec: {
                template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'x' }] } },
              },
            },
          },
        },
      ],
    });
    await legacy.create({
      apiVersion: API_VERSION,
      kind: 'DRPlan',
      metadata: { name: 'p', namespace: legacy.namespace },
      spec: use('copy'),
    });
    const before = await legacy.getPlan('p');
    const to = join(folder, 'converted');
    const { code, out } = await drover(
      ...['import', '--cluster', '-n', legacy.namespace, '--to', to],
      ...['--service-account', 'runner', '--job-timeout', '1h'],
    );
    expect(out).toMatch(/convert +JobTimeout spec\.actions\[0\]\.timeout: becomes 1h/);
    expect(out).toMatch(/convert +NoServiceAccount spec\.serviceAccountName: becomes runner/);
    expect(code).toBe(0);
    expect((await legacy.getPlan('p')).spec).toEqual(before.spec);
    const written = join(to, legacy.namespace);
    expect((await readdir(written)).sort()).toEqual(['drplan-p.yaml', 'drworkflow-copy.yaml']);
    for (const file of await readdir(written))
      await legacy.apply(await readFile(join(written, file), 'utf8'));
    expect((await legacy.getPlan('p')).spec.serviceAccountName).toBe('runner');
  });
});
