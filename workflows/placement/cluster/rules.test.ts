import { describe, expect, it } from 'vitest';
import { decideDrClusterActions, refusedDrClusterActions } from './rules.js';
import type { ClusterMemory, DrClusterActions } from './rules.js';
import type { DrClusterDesired } from '../contract.js';
import type { DrClusterObservation } from '../contract/cluster.js';

const FRESH: ClusterMemory = { wasFenced: false, told: [] };
const observed = (more: Partial<DrClusterObservation> = {}): DrClusterObservation => ({
  at: 'now',
  leaseHeld: false,
  deleting: false,
  generation: 3,
  policies: ['p'],
  peers: ['west'],
  store: { kind: 'Listed' },
  clusterWork: { uid: 'w', deleting: false },
  fenceable: { ok: true },
  maintenanceModes: [],
  ...more,
});
const evaluate = (
  clusterFence: DrClusterDesired['clusterFence'],
  more: Partial<DrClusterObservation> = {},
  memory = FRESH,
): DrClusterActions =>
  decideDrClusterActions(
    observed(more),
    {
      generation: 3,
      spec: { s3ProfileName: 's3', digest: 'd', ...(clusterFence !== undefined && { clusterFence }) },
    },
    memory,
  );
const mode = (claims: string[], staleClaims: string[] = []) => ({
  storageProvisioner: 'csi',
  targetID: 'rep-1',
  state: 'Completed',
  conditions: [],
  claims,
  staleClaims,
});

describe('a DRCluster', () => {
  it('is Validated once its S3 store can be listed, and gets a ManifestWork [P14.2]', () => {
    expect(evaluate(undefined)).toMatchObject({
      writes: [],
      update: { phase: 'Available', conditions: { Validated: { status: 'True', observedGeneration: 3 } } },
    });
    const missing = observed();
    delete missing.clusterWork;
    const spec = { s3ProfileName: 's3', digest: 'd' };
    expect(decideDrClusterActions(missing, { generation: 3, spec }, FRESH).writes).toEqual([
      { kind: 'drCluster' },
    ]);
    expect(
      evaluate(undefined, { store: { kind: 'Failed', message: '403' } }).update.conditions.Validated,
    ).toMatchObject({ status: 'False', reason: 's3ListFailed', message: '403' });
    // An observation that did not query the store keeps the previous result.
    const withoutStoreCheck = observed();
    delete withoutStoreCheck.store;
    const later = decideDrClusterActions(
      withoutStoreCheck,
      { generation: 3, spec },
      { ...FRESH, store: { kind: 'Listed' } },
    );
    expect(later.update.conditions.Validated?.status).toBe('True');
  });

  it('is fenced through its peer, and reports Fenced once the view confirms it [P14.2]', () => {
    const first = evaluate('Fenced');
    expect(first.writes).toEqual([{ kind: 'fence', state: 'Fenced', peer: 'west' }]);
    expect(first.update.conditions.Fenced?.status).toBe('False');
    const fence = { peer: 'west', uid: 'f', deleting: false, state: 'Fenced' };
    expect(evaluate('Fenced', { fence }).update.phase).toBe('Fencing');
    expect(evaluate('Fenced', { fence: { ...fence, result: 'Succeeded' } }).update).toMatchObject({
      phase: 'Fenced',
      conditions: { Fenced: { status: 'True', observedGeneration: 3 } },
    });
    expect(
      evaluate('Fenced', { fenceable: { ok: false, message: 'no cidrs' } }).update.conditions.Fenced,
    ).toMatchObject({
      status: 'False',
      reason: 'FenceError',
      message: 'no cidrs',
    });
  });

  it('is fenced only by a Metro peer, even if another peer already has a fence [P23.1]', () => {
    const fence = {
      peer: 'central',
      uid: 'f',
      deleting: false,
      state: 'Fenced',
      result: 'Succeeded',
      isMisplaced: true,
    } as const;
    expect(evaluate('Fenced', { fence })).toMatchObject({
      writes: [{ kind: 'fence', state: 'Fenced', peer: 'west' }],
      update: { conditions: { Fenced: { status: 'False' } } },
    });
    expect(evaluate('Unfenced', { fence })).toMatchObject({
      writes: [{ kind: 'fence', state: 'Unfenced', peer: 'central' }],
      update: { conditions: { Fenced: { status: 'False' } } },
    });
    expect(evaluate('Fenced', { peers: [] })).toMatchObject({
      writes: [],
      update: {
        conditions: {
          Fenced: { reason: 'FenceError', message: expect.stringContaining('no Metro DRPolicy') },
        },
      },
    });
  });

  it('is fenced and unfenced immediately by ManuallyFenced and ManuallyUnfenced [P14.2]', () => {
    expect(evaluate('ManuallyFenced').update.conditions.Fenced?.status).toBe('True');
    expect(evaluate('ManuallyUnfenced').update.conditions).toMatchObject({
      Fenced: { status: 'False' },
      Clean: { status: 'True' },
    });
    expect(evaluate('ManuallyFenced').writes).toEqual([]);
  });

  it('has its fence ManifestWork removed only after the view confirms the unfencing [P14.2]', () => {
    const fence = { peer: 'west', uid: 'f', deleting: false, state: 'Fenced', result: 'Succeeded' };
    expect(evaluate('Unfenced', { fence }).writes).toEqual([
      { kind: 'fence', state: 'Unfenced', peer: 'west' },
    ]);
    const open = { ...fence, state: 'Unfenced' };
    expect(evaluate('Unfenced', { fence: open }).removes).toEqual([
      { kind: 'fenceWork', peer: 'west', uid: 'f' },
    ]);
    const after = evaluate('Unfenced', {}, { ...FRESH, wasFenced: true });
    expect(after.update).toMatchObject({ phase: 'Unfenced', conditions: { Clean: { status: 'True' } } });
  });

  it('stays fenced while unfencing could cause a split brain, and emits one Event [P14.2]', () => {
    const fence = { peer: 'west', uid: 'f', deleting: false, state: 'Fenced', result: 'Succeeded' };
    const held = evaluate('Unfenced', { fence, heldBy: 'app/app' });
    expect(held.writes).toEqual([]);
    expect(held.update.events).toMatchObject([{ reason: 'FenceHeld' }]);
    expect(evaluate('Unfenced', { fence, heldBy: 'app/app' }, held.memory).update.events).toBeUndefined();
  });

  it('writes the fences again while one is missing, and removes all of them [P23.3]', () => {
    const fence = { peer: 'west', uid: 'f', otherUids: ['g'], deleting: false, state: 'Fenced' };
    expect(evaluate('Fenced', { fence: { ...fence, isIncomplete: true } })).toMatchObject({
      writes: [{ kind: 'fence', state: 'Fenced', peer: 'west' }],
      update: { phase: 'Fencing' },
    });
    expect(
      evaluate('Unfenced', { fence: { ...fence, state: 'Unfenced', result: 'Succeeded' } }).removes,
    ).toEqual([{ kind: 'fenceWork', peer: 'west', uid: 'f', otherUids: ['g'] }]);
  });

  it('stays Validated and can be fenced while its configuration fails [P21.4] [P21.7]', () => {
    const configProblems = [{ reason: 'ClusterIDMissing', message: 'no claim' }];
    expect(evaluate('Fenced', { configProblems })).toMatchObject({
      writes: [{ kind: 'fence' }],
      update: {
        conditions: { Validated: { status: 'True' }, Configured: { status: 'False', ...configProblems[0] } },
      },
    });
    // Only a problem that no watch covers is polled.
    expect(evaluate(undefined, { configProblems }).isInProgress).toBe(false);
    expect(
      evaluate(undefined, { configProblems: [{ reason: 'MissingCRD', message: '' }] }).isInProgress,
    ).toBe(true);
  });

  it('keeps ramen-dr-cluster until the rest of its configuration is removed [P21.6]', () => {
    const configProblems = [{ reason: 'Deleting', message: 'waiting for drcconfig-mw' }];
    expect(evaluate(undefined, { deleting: true, policies: [], configProblems })).toMatchObject({
      removes: [],
      canRelease: false,
      update: { conditions: { Configured: configProblems[0] } },
    });
    expect(evaluate(undefined, { deleting: true, policies: [], configProblems: [] }).removes).toHaveLength(1);
  });

  it('drops claims that have no running plan, and reports its MaintenanceModes [P14.3]', () => {
    const swept = evaluate(undefined, { maintenanceModes: [mode(['u1', 'u2'], ['u2'])] });
    expect(swept.writes).toEqual([{ kind: 'sweepClaims', uids: ['u2'] }]);
    expect(swept.update.maintenanceModes).toEqual([
      { storageProvisioner: 'csi', targetID: 'rep-1', state: 'Completed', conditions: [] },
    ]);
    expect(swept.isInProgress).toBe(true);
  });

  it('is not deleted while a DRPolicy references it, and then deletes its ManifestWork [P14.1]', () => {
    expect(evaluate(undefined, { deleting: true }).canRelease).toBe(false);
    const terminating = evaluate(undefined, { deleting: true, policies: [] });
    expect(terminating.removes).toEqual([{ kind: 'clusterWork', uid: 'w' }]);
    expect(terminating.canRelease).toBe(false);
    const gone: DrClusterObservation = observed({ deleting: true, policies: [] });
    delete gone.clusterWork;
    expect(
      decideDrClusterActions(gone, { generation: 3, spec: { s3ProfileName: 's3', digest: 'd' } }, FRESH)
        .canRelease,
    ).toBe(true);
  });
});

it('a read that the hub refuses is reported, changes nothing and is tried again [P11.5]', () => {
  const refusal = { reason: 'Forbidden', message: 'cannot list manifestworks' };
  const fenced = { ...FRESH, wasFenced: true };
  expect(refusedDrClusterActions(refusal, 3, fenced)).toMatchObject({
    update: { conditions: { Validated: { status: 'False', ...refusal, observedGeneration: 3 } } },
    writes: [],
    removes: [],
    memory: fenced,
    isInProgress: true,
    canRelease: false,
  });
});
