import { expect, it } from 'vitest';
import type { KubeError } from '../../kube/error.js';
import { fromKubeError } from './kube-errors.js';

const explain = (message: string) =>
  fromKubeError({ code: 403, reason: 'Forbidden', message } as KubeError, { identity: 'dr', effect: 'None' });

it.each([
  'secrets "a" is forbidden: exceeded quota: team, requested: secrets=1, used: secrets=1, limited: secrets=1',
  'pods "a" is forbidden: failed quota: team: must specify cpu',
  'configmaps "a" is forbidden: unable to create new content in namespace shop because it is being terminated',
  'admission webhook "policy.example" denied the request: no',
  'pods "a" is forbidden: violates PodSecurity "restricted:latest"',
])('does not advise a permission for: %s', (message) => {
  expect(explain(message)).toMatchObject({
    reason: 'Forbidden',
    message: expect.not.stringContaining('grant'),
  });
});

it('advises a permission if RBAC refuses, also for a quota', () => {
  expect(
    explain('resourcequotas is forbidden: User "dr" cannot list resource "resourcequotas"').message,
  ).toContain('grant dr');
});
