import { expect, it } from 'vitest';
import { KubeError } from '../../../kube/error.js';
import { findHubKafkaUser, findMissingGrant, type KafkaUser } from './kafka-users.js';

const userWith = (acl: object, observedGeneration = 2): KafkaUser => ({
  metadata: { namespace: 'global', name: 'a-kafka-user', generation: 2 },
  spec: { authorization: { acls: [{ resource: { type: 'topic', name: 'gh-migration' }, ...acl }] } },
  status: { observedGeneration, conditions: [{ type: 'Ready', status: 'True' }] },
});
const check = (user: KafkaUser) => findMissingGrant(user, 'gh-migration', ['Read', 'Write']);

it.each([
  { operations: ['Read', 'Write'] },
  { operation: 'All', resource: { type: 'topic', name: '*' } },
  { operations: ['All'], resource: { type: 'topic', name: 'gh-', patternType: 'prefix' } },
])('accepts the ACL %j once Strimzi has applied it [M9.12]', (acl) => {
  expect(check(userWith(acl))).toBeUndefined();
  expect(check(userWith(acl, 1))).toContain('global/a-kafka-user is not Ready');
});

it.each([
  [{ operations: ['Describe', 'Read'] }, 'have Write on'],
  [{ operations: ['All'], type: 'deny' }, 'have Read and Write on'],
  [{ operations: ['All'], resource: { type: 'topic', name: 'gh-' } }, 'have Read and Write on'],
  [{ operations: ['All'], resource: { type: 'group', name: '*' } }, 'have Read and Write on'],
])('names what the ACL %j lacks [M9.12]', (acl, text) => {
  expect(check(userWith(acl))).toContain(text);
});

it('finds no user without the permission to list them, and passes on any other error [M9.12]', async () => {
  const failWith = (code: number) => ({
    list: () => Promise.reject(Object.assign(Object.create(KubeError.prototype) as KubeError, { code })),
  });
  expect(await findHubKafkaUser(failWith(403), 'a')).toBeUndefined();
  await expect(findHubKafkaUser(failWith(500), 'a')).rejects.toMatchObject({ code: 500 });
});
