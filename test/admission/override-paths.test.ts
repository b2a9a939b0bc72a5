/** Admission warnings about JSON patches whose path does not exist. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Kind } from '../../api/core/group.js';
import type { Action } from '../../api/plan/types.js';
import { createAccount, grant } from '../support/accounts.js';
import { openSites } from '../support/sites.js';
import type { Sites } from '../support/sites.js';
import { openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { submitObject } from './submit-object.js';
import type { SubmitResult } from './submit-object.js';

let stack: Stack;
let sites: Sites;
beforeAll(async () => {
  stack = await openStack('override-paths');
  sites = await openSites(stack.kube, { sites: ['a'], feeds: ['web'] });
});
afterAll(async () => {
  await sites.close();
  await stack.close();
});

const localize = (value: string, more: object = {}): Action => ({
  name: 'scale',
  type: 'Localization',
  localization: {
    name: 'scale',
    namespace: sites.namespaceOf('a'),
    feed: sites.feed('web'),
    overrides: [{ name: 'o', type: 'JSONPatch', value }],
    ...more,
  },
});
const PATCH = '- op: replace\n  path: /spec/replicas\n  value: 3\n';

const send = (kind: Kind, spec: unknown, name = unique('x')): Promise<SubmitResult> =>
  submitObject(stack.namespace, kind, name, spec, { dryRun: true });
const plan = (name: string, more: object = {}) => ({
  stages: [{ name: 's', workflows: [{ workflowRef: { name } }] }],
  ...more,
});
async function workflow(actions: Action[], more: object = {}): Promise<string> {
  const name = unique('w');
  await stack.workflow(name, { actions, ...more });
  return name;
}
/** Retries, because on a busy machine a read can outlast admission's timeout, and then there is no warning. */
const pollForWarning = (submit: () => Promise<SubmitResult>, warning: RegExp): Promise<SubmitResult> =>
  poll(submit, ({ warnings }) => warnings.some((one) => warning.test(one)));

describe('a plan with a patch whose path does not exist', () => {
  it('is admitted with a warning that shows the path, the value and the existing keys [S3.35]', async () => {
    const name = await workflow([localize(PATCH)]);
    const response = await pollForWarning(() => send('DRPlan', plan(name)), /\/spec\/replicas/);
    expect(response.status).toBe(201);
    const where = `spec.stages[0].workflows[0].workflowRef(${stack.namespace}/${name}).spec.actions[0].localization.overrides[0].value`;
    const [warning = ''] = response.warnings.filter((one) => one.startsWith(where));
    expect(warning.slice(where.length)).toMatch(
      /^: "o": operation 1 \(replace 3\) at \/spec\/replicas, where the object has apiVersion, data, kind, metadata/,
    );
  });

  it('gets no warning if the path exists or an earlier patch creates it', async () => {
    const make = '- {op: add, path: /spec, value: {}}\n- {op: add, path: /spec/replicas, value: 1}\n';
    const name = await workflow([
      localize('- {op: replace, path: /data/mode, value: active}'),
      { ...localize(make, { name: 'earlier', priority: 400 }), name: 'earlier' },
      { ...localize(PATCH, { name: 'later', priority: 600 }), name: 'later' },
      // This one is evaluated last, so its warning shows that the others have been evaluated too.
      { ...localize('- {op: remove, path: /data/nothing}', { name: 'last', priority: 700 }), name: 'last' },
    ]);
    const response = await pollForWarning(() => send('DRPlan', plan(name)), /\/data\/nothing/);
    expect(response.warnings.filter((one) => one.includes('overrides[0]'))).toHaveLength(1);
  });

  it("gets a warning when an execution's parameter supplies the path [S3.35]", async () => {
    const name = await workflow([localize('- {op: remove, path: "/data/{{ .params.key }}"}')], {
      parameters: [{ name: 'key', default: 'mode' }],
    });
    await stack.plan(name, plan(name));
    const execute = (value: string): Promise<SubmitResult> =>
      send('DRPlanExecution', { planRef: name, operationType: 'Execute', params: [{ name: 'key', value }] });
    const response = await pollForWarning(
      () => execute('color'),
      /remove\) at \/data\/color, where \/data has mode/,
    );
    expect(response.status).toBe(201);
    expect((await execute('mode')).warnings.join()).not.toContain('/data/');
  });

  it("is checked as the plan's service account, and reveals nothing that the account cannot read", async () => {
    const [unauthorized, authorized] = [unique('blind'), unique('seeing')];
    const reads = ['manifests', 'localizations', 'globalizations'];
    const rules = [{ apiGroups: ['apps.clusternet.io'], resources: reads, verbs: ['list'] }];
    await createAccount(stack.kube, { namespace: stack.namespace, name: unauthorized }, []);
    await createAccount(stack.kube, { namespace: stack.namespace, name: authorized }, []);
    const subject = { kind: 'ServiceAccount', name: authorized, namespace: stack.namespace } as const;
    for (const namespace of [sites.namespaceOf('a'), 'clusternet-reserved']) {
      await grant(stack.kube, { namespace, name: authorized }, rules, subject);
    }
    const rbac = 'rbac.authorization.k8s.io';
    const metadata = { name: authorized };
    await stack.kube.create({ apiVersion: `${rbac}/v1`, kind: 'ClusterRole', metadata, rules });
    await stack.kube.create({
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata,
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: authorized },
      subjects: [subject],
    });
    const name = await workflow([localize(PATCH)]);
    await pollForWarning(
      () => send('DRPlan', plan(name, { serviceAccountName: authorized })),
      /\/spec\/replicas/,
    );
    const response = await send('DRPlan', plan(name, { serviceAccountName: unauthorized }));
    expect(response.status).toBe(201);
    expect(response.warnings.join()).not.toContain('/spec/replicas');
    await stack.kube.delete({ apiVersion: `${rbac}/v1`, kind: 'ClusterRole', name: authorized });
    await stack.kube.delete({ apiVersion: `${rbac}/v1`, kind: 'ClusterRoleBinding', name: authorized });
  });

  it('gets no warning for a missing feed, which the plan may create', async () => {
    const name = await workflow([localize(PATCH, { feed: sites.feed('later') })]);
    const response = await send('DRPlan', plan(name));
    expect(response.status).toBe(201);
    expect(response.warnings.join()).not.toContain('/spec/replicas');
  });
});
