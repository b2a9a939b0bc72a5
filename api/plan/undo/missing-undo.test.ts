import { expect, it } from 'vitest';
import { changesNothing } from '../actions/action-defaults.js';
import { isMissingUndo, lacksUndo, needsNoUndo } from './missing-undo.js';
import { planUndo } from './undo.js';
import type { Action } from '../types.js';

const MARK = { accept: ['NoRollback'] };
const JOB = 'apiVersion: batch/v1\nkind: Job';
const fence = { type: 'KubernetesResource', resource: { operation: 'Apply', manifest: 'kind: ConfigMap' } };
const post = { type: 'HTTP', http: { method: 'POST', url: 'https://example.com' } };
const job = { type: 'Job', job: { script: {} } };
const apply = { type: 'Terraform', terraform: { workspaceRef: { name: 'site' } } };
const ask = { type: 'Approval', approval: {} };
const work = { type: 'Approval', approval: { readOnly: false } };

/** Plans the undo of actions that have succeeded in this order, and returns the names at which it stops. */
function listStops(actions: (Action & { status?: object })[], request = {}) {
  const named = actions.map((action, index) => ({ name: `a${index}`, ...action }));
  const inputs = named.map((action) => ({
    name: action.name,
    type: action.type,
    dependsOn: [],
    rollback: action.rollback,
    harmless: changesNothing(action) || undefined,
    lacksUndo: lacksUndo(action, changesNothing(action)) || undefined,
    needsNoUndo: needsNoUndo(action) || undefined,
    isFence: action.isFence,
  }));
  const actionStatuses = named.map(({ name, type, status }, index) => ({
    name,
    type,
    phase: 'Succeeded',
    order: index + 1,
    ...status,
  }));
  return planUndo({
    stages: [{ index: 0, name: 's', dependsOn: [], workflows: [{ actions: inputs }] }],
    statuses: [{ name: 's', phase: 'Succeeded', workflowExecutions: [{ workflowRef: {}, actionStatuses }] }],
    undone: [],
    ...request,
  })
    .flatMap(({ steps }) => steps.filter(isMissingUndo))
    .map(({ input }) => input.name);
}

it.each([
  ['a request', post],
  ['a request that may have arrived', { ...post, status: { phase: 'Failed', effect: 'Unknown' } }],
  ['a command', { type: 'Exec', exec: { command: ['promote'] } }],
  ['a Job', job],
  ['a Job in a manifest', { type: 'KubernetesResource', resource: { manifest: JOB } }],
  ['a Terraform action whose undo is omitted', apply],
  ['an Approval that stands for work', work],
  ['an Approval of a plan that 0.4.0 generated', { ...ask, name: 'data-is-moved' }],
])('an undo stops at %s after a write, and before one only if that is a known fence [S16.8]', (_, action) => {
  expect(listStops([fence, action])).toEqual([action.name ?? 'a1']);
  expect(listStops([action, fence])).toEqual([]);
  expect(listStops([action, { ...fence, isFence: true }])).toEqual([action.name ?? 'a0']);
  expect(listStops([fence, { ...action, ...MARK }])).toEqual([]);
  expect(listStops([fence, action], { skip: ['0/0/1'] })).toEqual([]);
  expect(listStops([fence, action], { accepted: ['0/0/1'] })).toEqual([]);
});

it.each([
  ['a read', { type: 'HTTP', http: { method: 'GET', url: 'https://example.com' } }],
  ['a request with a rollback', { ...post, rollback: post }],
  ['a request that was refused', { ...post, status: { phase: 'Failed', effect: 'None' } }],
  ['a wait', { type: 'Wait', wait: { duration: '1s' } }],
  ['a message', { type: 'Notify', notify: {} }],
  ['an Approval', ask],
  ['an Approval for work that was rejected', { ...work, status: { phase: 'Failed', effect: 'None' } }],
  ['a read-only Job', { type: 'Job', job: { readOnly: true } }],
  ['a hook Job', { ...job, hookType: 'post-install' }],
  [
    'a hook Job in a manifest',
    { type: 'KubernetesResource', resource: { manifest: JOB }, hookType: 'pre-upgrade' },
  ],
  ['a Terraform action with undo None', { type: 'Terraform', terraform: { undo: 'None' } }],
  [
    'a Terraform run without changes',
    { ...apply, status: { outputs: { run: { phase: 'planned_and_finished' } } } },
  ],
])('an undo goes past %s [S16.8]', (_, action) => {
  expect(listStops([fence, action])).toEqual([]);
});

it.each([post, { type: 'Plan', plan: { name: 'promote' } }])(
  'an undo stops at a $type action that a lost run may have taken [S16.8]',
  (action) => {
    expect(listStops([fence, { ...action, status: { phase: 'Skipped', unobserved: true } }])).toEqual(['a1']);
  },
);

it('deleting an earlier Job is no reason to stop, but the undo of a parent is [S16.8]', () => {
  expect(listStops([job, post])).toEqual([]);
  expect(listStops([job, post], { isFollowed: true })).toEqual(['a1', 'a0']);
});
