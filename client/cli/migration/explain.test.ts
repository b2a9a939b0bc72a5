import { expect, it } from 'vitest';
import { MIGRATION_STAGES, VALIDATION_REASONS } from '../../../api/migration/stages.js';
import { explainMigration } from '../../../api/migration/explain.js';

it('gives distinct advice for every stage and every reason [M7.2]', () => {
  const pairs = [
    ...Object.values(MIGRATION_STAGES).map(({ type }) => ({
      type,
      reason: type === 'MigrationStarted' ? 'Waiting' : 'Timeout',
    })),
    ...[...VALIDATION_REASONS, 'Waiting', 'Cancelled'].map((reason) => ({
      type: 'ResourceValidated',
      reason,
    })),
    ...[
      'AgentUnreachable',
      'NoWorker',
      'TemporalUnreachable',
      'TemporalMismatch',
      'WorkflowTaskFailing',
      'ActivityFailing',
      'InternalError',
    ].map((reason) => ({ type: 'Progressing', reason })),
  ];
  const conditions = pairs.map((pair) => ({
    ...pair,
    status: 'False' as const,
    message: '',
    lastTransitionTime: '',
  }));
  const advice = explainMigration({
    metadata: { name: 'move' },
    spec: { from: 'a', to: 'b' },
    status: { conditions },
  }).map(({ next }) => next);
  expect(new Set(advice.filter(Boolean)).size).toBe(pairs.length);
  expect(advice.join()).toContain('drover migration rollback move');
});

it.each([
  [
    'Error',
    'RunTerminated: workflow w is Terminated; nothing was undone on the hubs',
    'Nothing was rolled back',
  ],
  ['Waiting', 'cannot send to hub-b: the broker is unreachable', 'does not time out meanwhile'],
])('reads the cause of reason %s from the sentence that release 0.2.0 stored', (reason, message, next) => {
  const conditions = [{ type: 'ResourceDeployed', status: 'False', reason, message, lastTransitionTime: '' }];
  expect(explainMigration({ metadata: { name: 'move' }, spec: {}, status: { conditions } })).toMatchObject([
    { next: expect.stringContaining(next) },
  ]);
});
