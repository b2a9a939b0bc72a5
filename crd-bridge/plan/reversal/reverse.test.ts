import { expect, it, vi } from 'vitest';
import { createObjectStore } from '../../../kube/object-store.js';
import { watchReversals } from './reverse.js';

const createStore = (kind: string) => createObjectStore({ apiVersion: 'v1', kind, trim: (object) => object });
const object = (namespace: string, name: string, spec: object, status?: object) => ({
  metadata: { namespace, name, uid: `${namespace}-${name}` },
  spec,
  status,
});

it('enqueues the plans that a run reverses, and the plan of a reversed run, without a scan of the plans', () => {
  const [plans, executions] = [createStore('DRPlan'), createStore('DRPlanExecution')];
  const scan = vi.spyOn(plans, 'list');
  const keys: string[] = [];
  watchReversals({ caches: { plans, executions } }).connect({ add: (key: string) => keys.push(key) });
  plans.set(object('shop', 'failover', { reversedBy: ['failback'] }));
  plans.set(object('shop', 'failback', { reversedBy: ['failback'] }));
  plans.set(object('other', 'failover', { reversedBy: ['failback'] }));
  const run = (planRef: string, status: object) =>
    object('shop', `${planRef}-1`, { planRef, operationType: 'Execute' }, { phase: 'Succeeded', ...status });

  executions.set(run('failback', {}));
  expect(keys.splice(0)).toEqual(['shop/failover']);
  executions.set(run('failover', { reversedBy: { name: 'failback-1' } }));
  expect(keys).toEqual(['shop/failover']);
  expect(scan).not.toHaveBeenCalled();
});
