import { describe, expect, it } from 'vitest';
import { clusterIdPrefix, placementIdPrefix, PLACEMENT_WORKFLOWS, sealedResolve } from './contract.js';
import * as workflows from '../index.js';

describe('the placement workflow contract', () => {
  it('names only workflows that the worker registers [P16.1]', () => {
    for (const name of Object.values(PLACEMENT_WORKFLOWS)) expect(Object.keys(workflows)).toContain(name);
  });

  it('seals every field of a manual request, for one workflow [P16.1]', () => {
    const request = {
      verb: 'retry' as const,
      plan: 3,
      step: 'F5',
      at: '2026-01-01T00:00:00Z',
      id: 'agent restarted',
    };
    const entity = { workflowId: `${placementIdPrefix('c1')}ns/app/12345678/1`, uid: 'u' };
    expect(clusterIdPrefix('c1')).not.toBe(placementIdPrefix('c1'));
    expect(sealedResolve(entity, { ...request, seal: 'x' })).toEqual({ ...entity, resolve: request });
  });
});
