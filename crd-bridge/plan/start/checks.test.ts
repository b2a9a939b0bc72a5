import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { findOriginalExecutionUid } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { checkAbandoned, checkDeadline, checkNameReused, checkRestored, startDeadline } from './checks.js';

const created = '2026-01-01T00:00:00Z';
const execution = (over: {
  metadata?: Partial<DRPlanExecution['metadata']>;
  spec?: Partial<DRPlanExecution['spec']>;
  status?: DRPlanExecution['status'];
}): DRPlanExecution => ({
  metadata: { name: 'e', namespace: 'ns', uid: 'me', creationTimestamp: created, ...over.metadata },
  spec: { planRef: 'p', operationType: 'Execute', ...over.spec },
  ...(over.status !== undefined && { status: over.status }),
});

describe('the start deadline', () => {
  it('is 15 minutes after creation unless the execution sets its own [S5.9]', () => {
    expect(startDeadline(execution({})).toISOString()).toBe('2026-01-01T00:15:00.000Z');
    expect(checkDeadline(execution({}), new Date('2026-01-01T00:15:00Z'))).toBeUndefined();
    expect(checkDeadline(execution({}), new Date('2026-01-01T00:15:01Z'))).toMatchObject({
      reason: 'StartDeadlineExceeded',
    });
    const patient = execution({ spec: { startDeadlineSeconds: 7200 } });
    expect(checkDeadline(patient, new Date('2026-01-01T01:59:00Z'))).toBeUndefined();
  });

  it('is a valid date however large startDeadlineSeconds is', () => {
    const endless = execution({
      spec: { startDeadlineSeconds: Number.MAX_SAFE_INTEGER, requestedAt: '2026-01-01T00:00:00Z' },
    });
    expect(Date.parse(startDeadline(endless).toISOString())).toBe(8.64e15);
    expect(checkDeadline(endless, new Date('2036-01-01T00:00:00Z'))).toBeUndefined();
  });
});

describe('restored copy detection', () => {
  it.each([
    ['its own stamp', { annotations: { [ANNOTATIONS.stamp]: 'me' } }, false],
    ['no stamp', {}, false],
    ['the stamp of another object', { annotations: { [ANNOTATIONS.stamp]: 'other' } }, true],
    ['a label of a restore tool', { labels: { 'velero.io/restore-name': 'r' } }, true],
    ['a label of a backup product', { labels: { 'k10.kasten.io/appName': 'a' } }, true],
  ])('classifies an execution with %s [S5.11]', (_, metadata, refused) => {
    expect(checkRestored(execution({ metadata }))?.reason).toBe(refused ? 'RestoredCopy' : undefined);
  });
});

describe('the original of a restored copy', () => {
  const UID = '11111111-0000-4000-8000-000000000000';
  const stamped = (stamp: string) => ({ annotations: { [ANNOTATIONS.stamp]: stamp } });
  const ran = (digits: string, phase = 'Succeeded') => ({
    phase,
    temporal: { workflowId: `dr/c0ffee00/ns/e/${digits}` },
  });

  it.each([
    ['is the uid in its stamp if the recorded run confirms it', stamped(UID), ran('11111111'), UID],
    [
      'is unknown if the recorded run does not match, because any user can write a stamp',
      stamped(UID),
      ran('22222222'),
      undefined,
    ],
    ['is unknown without a run', stamped(UID), undefined, undefined],
    ['is unknown if the stamp is not a uid', stamped('11111111'), ran('11111111'), undefined],
    ['is unknown without a stamp', {}, ran('11111111'), undefined],
    [
      'is undefined if the execution has its own stamp',
      { ...stamped(UID), uid: UID },
      ran('11111111'),
      undefined,
    ],
  ])('%s [S5.60]', (_, metadata, status, origin) => {
    expect(findOriginalExecutionUid(execution({ metadata, status }))).toBe(origin);
  });

  it('may have kept running, which the rejection message mentions [S5.60]', () => {
    const live = execution({ metadata: stamped(UID), status: ran('11111111', 'Running') });
    expect(checkRestored(live)?.message).toContain(
      'at backup time it was running as "dr/c0ffee00/ns/e/11111111", and that run\'s later progress is unknown here',
    );
    const ended = execution({ metadata: stamped(UID), status: ran('11111111') });
    expect(checkRestored(ended)?.message).not.toContain('at backup time');
  });
});

describe('an execution of the previous controller', () => {
  it('is recognized by having a phase but no stamp [S5.14]', () => {
    const status = { phase: 'Running' };
    const stamped = { annotations: { [ANNOTATIONS.stamp]: 'me' } };
    expect(checkAbandoned(execution({ status }))?.reason).toBe('AbandonedByPreviousController');
    expect(checkAbandoned(execution({ status, metadata: stamped }))).toBeUndefined();
    expect(checkAbandoned(execution({}))).toBeUndefined();
  });
});

describe('a reused execution name', () => {
  const history = {
    executionHistory: [{ name: 'e', uid: 'old', operationType: 'Execute', phase: 'Succeeded' }],
  };
  const tracked = { labels: { 'argocd.argoproj.io/instance': 'app' } };

  it('is rejected if a GitOps tool applied it [S5.12]', () => {
    expect(checkNameReused(execution({ metadata: tracked }), history)?.reason).toBe('NameReused');
    const flux = { labels: { 'kustomize.toolkit.fluxcd.io/name': 'app' } };
    expect(checkNameReused(execution({ metadata: flux }), history)?.reason).toBe('NameReused');
  });

  it('is also rejected if bcs-drplan-controller ran it, whose history rows have no uid [S5.12]', () => {
    const rows = { executionHistory: [{ name: 'e', operationType: 'Execute', phase: 'Succeeded' }] };
    expect(checkNameReused(execution({ metadata: tracked }), rows)).toMatchObject({
      reason: 'NameReused',
      message: expect.stringContaining('under the previous controller'),
    });
    expect(checkNameReused(execution({}), rows)).toBeUndefined();
  });

  it('is accepted for a manual creation, a first use, and the same object', () => {
    expect(checkNameReused(execution({}), history)).toBeUndefined();
    expect(checkNameReused(execution({ metadata: tracked }), undefined)).toBeUndefined();
    expect(checkNameReused(execution({ metadata: { ...tracked, uid: 'old' } }), history)).toBeUndefined();
  });
});
