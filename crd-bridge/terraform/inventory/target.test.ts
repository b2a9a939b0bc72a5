import { expect, it } from 'vitest';
import type {
  NotificationTarget,
  NotificationTargetSpec,
} from '../../../api/terraform/schema/notification-target.js';
import { resolveInventoryTarget } from './target.js';

const targetIn = (namespace: string, spec: Partial<NotificationTargetSpec> = {}) =>
  ({
    metadata: { name: 'cmdb', namespace },
    spec: {
      notificationType: 'webhook',
      endpointUrl: 'https://cmdb.test/',
      secretRef: { name: 's', key: 'k' },
      ...spec,
    },
  }) as NotificationTarget;

const resolve = (...targets: NotificationTarget[]) =>
  resolveInventoryTarget(
    {
      metadata: { name: 'network', namespace: 'iac' },
      spec: { configuration: {}, inventory: { target: 'cmdb' } },
    },
    { targets, globalNamespace: 'platform' },
  );

it("prefers the workspace's namespace to a global target [T31.5]", () => {
  const global = targetIn('platform', { isGlobal: true });
  expect(resolve(global, targetIn('iac'))).toMatchObject({ namespace: 'iac' });
  expect(resolve(global)).toMatchObject({ namespace: 'platform' });
});

it.each([
  ['TargetNotFound', 'not found in namespace iac', targetIn('other', { isGlobal: true })],
  ['TargetNotFound', 'not found in namespace iac', targetIn('platform')],
  ['InvalidTarget', 'has notificationType teams', targetIn('iac', { notificationType: 'teams' })],
  ['InvalidTarget', 'has no secretRef', targetIn('iac', { secretRef: undefined })],
  ['TargetDisabled', 'is disabled', targetIn('iac', { enabled: false })],
])('reports %s: %s [T31.5]', (reason, message, target) => {
  expect(resolve(target)).toEqual({ reason, message: expect.stringContaining(`"cmdb" ${message}`) });
});
