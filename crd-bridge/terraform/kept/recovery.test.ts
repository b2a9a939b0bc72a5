import { describe, expect, it } from 'vitest';
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import { findRecovery } from './recovery.js';

function recoveryOf(key: string, { operationType = 'Execute', uid = 'first' } = {}) {
  const execution = { metadata: { name: 'failover', uid }, spec: { planRef: 'shop', operationType } };
  const kube = { get: ({ name }) => Promise.resolve(name === 'failover' ? execution : undefined) };
  const metadata = {
    name: 'run',
    namespace: 'iac',
    annotations: { [IAC_ANNOTATIONS.origin]: JSON.stringify({ kind: 'action', key }) },
    ownerReferences: [{ kind: 'DRPlanExecution', name: 'failover', uid: 'first' }],
  };
  return findRecovery({ kube }, { metadata, spec: { variables: [{ key: 'site', value: 'west' }] } });
}

describe('a run that an action of release 0.3.0 has created', () => {
  const of = { plan: 'shop', execution: { name: 'failover', uid: 'first' } };

  it('keeps its variables for the plan of its execution', async () => {
    expect(await recoveryOf('first/s0/w0/a0/forward/0')).toEqual({
      ...of,
      role: 'apply',
      keepsVariables: true,
    });
  });

  it.each([
    ['a rollback', 'first/s0/w0/a0/undo/0', 'Execute'],
    ['a revert', 'first/s0/w0/a0/forward/0', 'Revert'],
  ])('undoes its variables in %s', async (_, key, operationType) => {
    expect(await recoveryOf(key, { operationType })).toEqual({
      ...of,
      role: 'undo',
      variables: ['site'],
      isWhole: true,
    });
  });

  it('belongs to no plan if a later execution has the name of its owner', async () => {
    expect(await recoveryOf('first/s0/w0/a0/forward/0', { uid: 'second' })).toBeUndefined();
  });
});
