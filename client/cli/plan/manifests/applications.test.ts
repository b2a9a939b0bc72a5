import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { API_VERSION } from '../../../../api/core/group.js';
import { startCommand } from '../../testing/run-command.js';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'drover-applications-'));
});
afterEach(() => rm(dir, { recursive: true }));

const object = (kind: string, name: string, spec: object) => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name },
  spec,
});
const application = (spec = {}) =>
  object('DRApplication', 'shop', {
    serviceAccountName: 'dr',
    namespaces: ['shop'],
    sites: ['east', 'west'],
    traffic: [],
    ...spec,
  });
const uses = (params?: object[]) =>
  application({ traffic: [{ name: 'dns', workflowRef: { name: 'dns' }, params }] });
const DNS = object('DRWorkflow', 'dns', {
  parameters: [{ name: 'to', required: true }],
  actions: [
    {
      name: 'record',
      type: 'Wait',
      target: { kubeconfigSecretRef: { name: '{{ .params.to }}' } },
      wait: {
        for: { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'dns', name: 'zone' },
        condition: 'object != null',
      },
    },
  ],
});

async function run(command: string, objects: object[]) {
  await writeFile(join(dir, 'a.yaml'), objects.map((one) => stringify(one)).join('---\n'));
  return startCommand(join(dir, 'no-kubeconfig'), `${command} ${dir}`).ended;
}

describe('an application in files [O13.10]', () => {
  it('is valid with its workflow, and with a run of its plan', async () => {
    const execution = object('DRPlanExecution', 'move', {
      planRef: 'shop-to-west',
      operationType: 'Execute',
    });
    expect(await run('validate --strict', [uses(), DNS, execution])).toMatchObject({ code: 0, out: '' });
  });

  it.each([
    [[application({ traffic: undefined })], /^\S+ error InvalidField spec\.approvers/],
    [
      [application({ data: [{ name: 'db', covers: [], disposable: true }] })],
      /spec\.data\[0\]\.covers: is empty/,
    ],
    [[application({ serviceAccountName: undefined })], /^\S+ warning NoServiceAccount[^\n]*$/],
    [[uses()], /^\S+ warning WorkflowNotFound spec\.traffic\[0\]\.workflowRef[^\n]*$/],
    [[uses([{ name: 'zoen', value: 'a' }]), DNS], /^\S+ error \w+ spec\.traffic\[0\]\.params[^\n]*$/],
    [[application(), { ...DNS, metadata: { name: 'shop-move-stop' } }], /owns DRWorkflow "shop-move-stop"/],
  ])('has problem %# named once', async (objects, problem) => {
    expect(await run('validate --strict', objects)).toMatchObject({
      code: 1,
      out: expect.stringMatching(problem),
    });
  });

  it('gets one set of roles, by kind and for its workflows', async () => {
    expect((await run('rbac', [uses(), DNS])).out).not.toContain('drover-plan:');
    const { out, err } = await run('rbac --target-secret west --target-user dr', [uses(), DNS]);
    expect(err).toBe('');
    expect(out).toMatch(/resources: \[deployments\/scale\]\n +verbs/);
    expect(out).toMatch(/resources: \[configmaps\]\n +resourceNames: \[zone\]/);
  });
});
