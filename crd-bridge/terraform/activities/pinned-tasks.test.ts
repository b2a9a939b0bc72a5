import { describe, expect, it } from 'vitest';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import { selectNotificationTargets, selectRunTasks } from './pinned-tasks.js';

const task = (namespace: string, name: string, spec: Partial<RunTask['spec']> = {}): RunTask => ({
  metadata: { namespace, name },
  spec: { endpointUrl: `https://${name}.example.com/`, ...spec },
});
const tasks = (...given: Parameters<typeof selectRunTasks>): string[] => {
  const found = selectRunTasks(...given);
  if ('reason' in found) return [found.reason];
  return found.map(
    ({ namespace, name, enforcementLevel, enabled }) =>
      `${namespace}/${name} ${enforcementLevel}${enabled ? '' : ' off'}`,
  );
};
const entry = (name: string, more: object = {}) => ({ name, stages: ['pre_plan' as const], ...more });

describe('tasks of a run [T1.4]', () => {
  const own = [task('app', 'cost'), task('app', 'lint', { isGlobal: true })];
  const platform = [
    task('base', 'policy', { isGlobal: true, globalEnforcementLevel: 'mandatory' }),
    task('base', 'hint', { isGlobal: true }),
    task('base', 'private'),
  ];

  it("are the workspace's entries plus all global tasks", () => {
    expect(
      tasks({ runTasks: [entry('cost', { enforcementLevel: 'mandatory' })] }, { own, platform }),
    ).toEqual(['app/cost mandatory', 'app/lint advisory', 'base/policy mandatory', 'base/hint advisory']);
  });

  it('an entry replaces the global task with the same name, even if the entry is disabled', () => {
    const runTasks = [entry('lint', { enabled: false }), entry('hint', { enforcementLevel: 'mandatory' })];
    expect(tasks({ runTasks }, { own, platform })).toEqual([
      'app/lint advisory off',
      'base/hint mandatory',
      'base/policy mandatory',
    ]);
  });

  it('a mandatory platform task cannot be replaced', () => {
    const shadow = [...own, task('app', 'policy')];
    const runTasks = [entry('policy', { enabled: false })];
    expect(tasks({ runTasks }, { own: shadow, platform })).toContain('base/policy mandatory');
    expect(tasks({ runTasks }, { own, platform })).toEqual([
      'app/lint advisory',
      'base/policy mandatory',
      'base/hint advisory',
    ]);
  });

  it('a missing task is an error if it is mandatory and is skipped if it is advisory', () => {
    expect(tasks({ runTasks: [entry('gone')] }, { own: [], platform: [] })).toEqual([]);
    expect(
      tasks({ runTasks: [entry('private', { enforcementLevel: 'mandatory' })] }, { own, platform }),
    ).toEqual(['RunTaskNotFound']);
  });
});

it('notification targets follow the same rule and get their defaults [T1.4]', () => {
  const target = (namespace: string, name: string, isGlobal = false): NotificationTarget => ({
    metadata: { namespace, name },
    spec: { notificationType: 'webhook', endpointUrl: 'https://chat.example.com/', isGlobal },
  });
  const found = selectNotificationTargets(
    { notifications: [{ name: 'chat', enabled: false }, { name: 'gone' }] },
    {
      own: [target('app', 'mail', true)],
      platform: [target('base', 'chat', true), target('base', 'pager', true)],
    },
  );
  expect(found.map(({ name, enabled }) => [name, enabled])).toEqual([
    ['chat', false],
    ['mail', true],
    ['pager', true],
  ]);
  expect(found[1]).toMatchObject({
    events: ['task_completed', 'task_failed'],
    retryCount: 3,
    timeoutSeconds: 30,
  });
});
