import { expect, it } from 'vitest';
import { createWaitJudge } from './wait-judge.js';

const pod = (phase: string, owner: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: phase, ownerReferences: [{ apiVersion: 'apps/v1', kind: owner, name: 'db', uid: '1' }] },
  status: { phase, conditions: [{ type: 'Ready', status: phase === 'Running' ? 'True' : 'False' }] },
});

it.each([
  ['met', [pod('Running', 'ReplicaSet'), pod('Failed', 'ReplicaSet')]],
  ['waiting', [pod('Failed', 'ReplicaSet')]],
  ['failed', [pod('Running', 'Job'), pod('Failed', 'Job')]],
])('ready ignores a failed pod only if a ReplicaSet replaces it: %s', (kind, pods) => {
  const wait = {
    for: { apiVersion: 'v1', kind: 'Pod', selector: { matchLabels: { app: 'db' } } },
    ready: true,
  };
  expect(createWaitJudge(wait, {} as never, { expectsStatus: true }).judge(pods).kind).toBe(kind);
});

it.each([
  ['waiting', '120', false],
  ['met', '120', true],
  ['met', null, false],
  ['met', undefined, false],
])('is %s if failWhen cannot compare %j, lenient: %s [S8.8]', (kind, lag, isLenient) => {
  const wait = { for: { apiVersion: 'v1', kind: 'Db', name: 'db' }, failWhen: 'object.spec.lag > 60' };
  const { judge } = createWaitJudge(wait, {} as never, { expectsStatus: false, isLenient });
  expect(judge([{ metadata: { name: 'db' }, spec: lag === undefined ? {} : { lag } }]).kind).toBe(kind);
});
