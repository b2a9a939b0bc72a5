import { expect, it } from 'vitest';
import type { Change } from '../../../kube/informer.js';
import { createRetentionIndex } from './retention-index.js';
import type { CachedExecution } from '../types.js';

const execution = (uid: string, planRef: string, parent?: string): CachedExecution => ({
  metadata: {
    name: uid,
    namespace: 'ns',
    uid,
    ...(parent !== undefined && {
      annotations: {
        'dr.bkbcs.tencent.com/nested-in': JSON.stringify({
          parent: { name: parent, uid: parent },
          at: '0/0/0',
          plans: ['p'],
        }),
      },
    }),
  },
  spec: { planRef, operationType: 'Execute' },
});

it('tracks additions, updates and deletions in its cache', () => {
  let emit: (change: Change<CachedExecution>) => void = () => undefined;
  const index = createRetentionIndex({ onChange: (handler) => (emit = handler) });
  const [a, b, part] = [execution('a', 'p'), execution('b', 'p'), execution('part', 'q', 'a')];
  for (const object of [a, b, part]) emit({ kind: 'set', object });
  expect(index.plans()).toEqual(['ns/p', 'ns/q']);
  expect(index.ofPlan('ns/p')).toEqual([a, b]);
  expect(index.nestedIn('a')).toEqual([part]);

  const ended = { ...a, status: { phase: 'Succeeded' } };
  emit({ kind: 'set', object: ended, previous: a });
  expect(index.ofPlan('ns/p').map(({ status }) => status?.phase)).toEqual([undefined, 'Succeeded']);
  emit({ kind: 'set', object: execution('part', 'q'), previous: part });
  expect(index.nestedIn('a')).toEqual([]);

  const restored = execution('restored', 'q', 'old-uid');
  restored.metadata.ownerReferences = [{ kind: 'DRPlanExecution', uid: 'new-uid' }];
  emit({ kind: 'set', object: restored });
  expect(index.nestedIn('new-uid')).toEqual([restored]);

  emit({ kind: 'gone', object: ended });
  emit({ kind: 'gone', object: b });
  expect(index.plans()).toEqual(['ns/q']);
  expect(index.ofPlan('ns/p')).toEqual([]);
});
