import { expect, it } from 'vitest';
import type { Action } from '../../../api/plan/types.js';
import { acceptedFinding, problemFinding, untriedFinding } from '../../core/finding.js';
import type { NamedObject, PreflightFinding } from '../../core/finding.js';
import { findCure } from './cures.js';
import type { ActionPreflight, CheckedStep } from './checked-step.js';

const GONE = { kind: 'Deployment', name: 'gone', namespace: 'shop' };
const step = (action: Partial<Action>, result: Partial<ActionPreflight> = {}): CheckedStep =>
  ({
    step: { body: { action } },
    result: { type: action.type, server: 'here', writes: [], findings: [untriedFinding('')], ...result },
  }) as CheckedStep;
const write = (operation: 'Create' | 'Apply' | 'Patch', kind: string, name: string, server = 'here') => {
  const object = { apiVersion: 'example.io/v1', kind, metadata: { name, namespace: 'shop' } };
  return step({ type: 'KubernetesResource' }, { server, writes: [{ operation, object }], findings: [] });
};
const wait = (object?: NamedObject) =>
  step(
    { type: 'Wait', wait: { for: { apiVersion: 'apps/v1', kind: 'Deployment' } } },
    { findings: [{ ...acceptedFinding(''), object }] },
  );
const unrendered = (operation: 'Create' | 'Patch', kind: string) =>
  step({ type: 'KubernetesResource', resource: { operation, manifest: `kind: ${kind}` } });
const problem = (reason: string, object?: NamedObject, message = ''): PreflightFinding => ({
  ...problemFinding({ reason, message }),
  object,
});
const isExcused = (earlier: CheckedStep, found = problem('NotFound', GONE)): boolean =>
  findCure(found, step({ type: 'KubernetesResource' }), [earlier]) !== undefined;

it.each<[string, CheckedStep]>([
  ['a request', step({ type: 'HTTP', http: { url: 'http://db/promote', method: 'POST' } })],
  ['a command', step({ type: 'Exec' })],
  ['a Job', step({ type: 'Job' })],
  ['an Approval', step({ type: 'Approval' })],
  ['a Patch of a custom resource', write('Patch', 'Cluster', 'db')],
  ['an Apply of a custom resource', write('Apply', 'Cluster', 'db')],
  ['a Patch that suspends an Application', write('Patch', 'Application', 'shop')],
  ['a write of its Namespace', write('Apply', 'Namespace', 'shop')],
  ['a Create of another object', write('Create', 'Deployment', 'other')],
  ['a Create in another cluster', write('Create', 'Deployment', 'gone', 'there')],
  ['a Wait for another object', wait({ ...GONE, name: 'old' })],
  ['a Wait in another namespace', wait({ ...GONE, namespace: 'pay' })],
  ['a Wait that holds already', wait()],
  ['a Patch that reads outputs', unrendered('Patch', 'Deployment')],
  [
    'a Terraform plan',
    step({ type: 'Terraform', terraform: { workspaceRef: { name: 'w' }, runType: 'plan_only' } }),
  ],
])('does not excuse a missing Deployment by %s [O5.21]', (_, earlier) => {
  expect(isExcused(earlier)).toBe(false);
});

it.each<[string, CheckedStep]>([
  ['its Create', write('Create', 'Deployment', 'gone')],
  ['a Wait for it', wait(GONE)],
  ['a Wait with a selector', wait({ ...GONE, name: undefined })],
  ['a Create that reads outputs', unrendered('Create', 'Deployment')],
  ['a Restore', write('Create', 'Restore', 'shop')],
  ['a Restore that reads outputs', unrendered('Create', 'Restore')],
  ['a Wait for an Application', wait({ kind: 'Application', name: 'shop' })],
  ...(['HelmChart', 'Subscription', 'Terraform', 'Failover', 'Plan'] as const).map(
    (type): [string, CheckedStep] => [`a ${type} action`, step({ type })],
  ),
])('excuses a missing Deployment by %s [O5.21]', (_, earlier) => {
  expect(isExcused(earlier)).toBe(true);
});

it('excuses a missing Secret only by a step that names it [O5.21]', () => {
  const missing = problem(
    'SecretNotFound',
    undefined,
    'Secret shop/token, referenced by header x, does not exist',
  );
  expect(['token', 'tok'].map((name) => isExcused(write('Apply', 'Secret', name), missing))).toEqual([
    true,
    false,
  ]);
});

it('excuses an unknown kind only by a CRD of its group [O5.21]', () => {
  const missing = problem('KindNotFound', { apiVersion: 'a.org/v1', kind: 'Widget', name: 'w' });
  const earlier = [
    write('Apply', 'CustomResourceDefinition', 'widgets.a.org'),
    write('Apply', 'CustomResourceDefinition', 'widgets.b.org'),
    write('Apply', 'Widget', 'w'),
  ];
  expect(earlier.map((one) => isExcused(one, missing))).toEqual([true, false, false]);
});

it('excuses missing Pods by a write of a workload [O5.21]', () => {
  const missing = problem('NothingSelected', { kind: 'Pod', namespace: 'shop' });
  expect(['StatefulSet', 'ConfigMap'].map((kind) => isExcused(write('Patch', kind, 'db'), missing))).toEqual([
    true,
    false,
  ]);
});
