import { expect, it } from 'vitest';
import { listRevertStoppers } from './refused-revert.js';

const http = { method: 'POST', url: 'https://db.example.com/{{ .params.site }}' };
const post = (name, more = {}) => ({ name, type: 'HTTP', http, ...more });
const fence = post('fence', { rollback: { http } });
const nest = (name) => ({ name: 'nested', type: 'Plan', plan: { name } });
const TOLERATED = { tolerateFailure: true };
const create = (kind) => ({
  name: 'create',
  type: 'KubernetesResource',
  resource: { manifest: `{ apiVersion: networking.k8s.io/v1, kind: ${kind}, metadata: { name: a } }` },
});

/** Each plan has one workflow of its own name, with a parameter that only an execution sets. */
function listOf(actionsByPlan: object) {
  const metadataOf = (name) => ({ name, namespace: 'shop' });
  const workflows = Object.entries(actionsByPlan).map(([name, actions]) => ({
    metadata: metadataOf(name),
    spec: { parameters: [{ name: 'site', required: true }], actions },
  }));
  const plans = Object.keys(actionsByPlan).map((name) => ({
    metadata: metadataOf(name),
    spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name } }] }] },
  }));
  return listRevertStoppers(plans[0], { plans, workflows });
}

it.each([
  ['follows a fence', { p: [fence, post('promote')] }, ['p/s/p/promote']],
  ['depends on a fence', { p: [post('promote', { dependsOn: ['fence'] }), fence] }, ['p/s/p/promote']],
  ['comes first', { p: [post('announce'), fence] }, []],
  ['needs none', { p: [fence, post('flush', { accept: ['NoRollback'] })] }, []],
  ['is a rollback hook', { p: [fence, post('check', { hookType: 'pre-rollback' })] }, []],
  ['is nested after a fence', { p: [fence, nest('q')], q: [post('promote')] }, ['q/s/q/promote']],
  ['is nested before a fence', { p: [nest('q'), fence], q: [post('announce')] }, []],
  ['is in a plan that nests itself', { p: [post('announce'), nest('q')], q: [nest('p')] }, []],
  [
    'precedes a tolerated step',
    { p: [post('promote'), { ...fence, emergency: TOLERATED }] },
    ['p/s/p/promote'],
  ],
  ['precedes a network policy', { p: [post('promote'), create('NetworkPolicy')] }, ['p/s/p/promote']],
  ['precedes another object', { p: [post('announce'), create('Ingress')] }, []],
  ['is in an invalid workflow', { p: [fence, post('promote'), null] }, []],
])('an action without an undo that %s [S16.8]', (_, plans, expected) => {
  expect(listOf(plans)).toEqual(expected);
});
