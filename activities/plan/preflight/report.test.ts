import { describe, expect, it } from 'vitest';
import { policyFor } from '../../../api/plan/policy.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Action, Stage } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { createEgressPolicy } from '../../core/egress.js';
import { preflight } from './preflight.js';
import type { ActionPreflight } from './checked-step.js';
import type { PreflightFinding } from './preflight.js';
import { summarizePreflight } from './report.js';

const snapshotOf = (actions: Action[] = [], stage: Partial<Stage> = {}) =>
  takeSnapshot({
    plan: {
      metadata: { name: 'p' },
      spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }], ...stage }] },
    },
    execution: {
      metadata: { name: 'e' },
      spec: { planRef: 'p', operationType: 'Execute', params: [{ name: 'apiToken', value: 'canary-param' }] },
    },
    lookup: (namespace, name) => ({ metadata: { name, namespace }, spec: { actions } }),
  }).snapshot;

const result = (index: number, ...levels: PreflightFinding['level'][]): ActionPreflight => ({
  ...{ at: `0/0/${index}`, stage: 's', workflow: 'w', action: `a${index}`, type: 'HTTP', writes: [] },
  findings: levels.map((level) => ({ level, reason: 'R', message: 'm' })),
});

describe('a preflight report [O4.9]', () => {
  it('counts each action once, lists 100 findings with problems first, and names every problem', () => {
    const problems = Array.from({ length: 120 }, (_, index) => result(index + 3, 'warning', 'problem'));
    const others = [result(0, 'ok', 'warning'), result(1, 'ok', 'untried'), result(2, 'ok')];
    const { report, problemsAt } = summarizePreflight([...others, ...problems], snapshotOf());
    expect(report).toMatchObject({
      actions: 123,
      accepted: 1,
      warnings: 1,
      untried: 1,
      untriedActions: [{ at: '0/0/1', action: 'a1', message: 'm' }],
      problems: 120,
      omitted: 141,
    });
    expect(report.findings?.map(({ at }) => at)).toEqual(problemsAt.slice(0, 100));
    expect(problemsAt).toEqual(problems.map(({ at }) => at));
  });

  it('redacts secret parameters and Secret data, and removes terminal codes', () => {
    const data = { key: Buffer.from('canary-data').toString('base64') };
    const action: ActionPreflight = {
      ...result(0),
      findings: [{ level: 'problem', reason: 'Invalid', message: '\x1b[31mcanary-param and canary-data' }],
      writes: [{ operation: 'Create', object: { kind: 'Secret', metadata: { name: 's' }, data } }],
    };
    const [finding] = summarizePreflight([action], snapshotOf()).report.findings ?? [];
    expect(finding?.message).toBe('[redacted] and [redacted]');
  });
});

describe('the preflight on a worker [O4.9]', () => {
  const request: Action = { name: 'a', type: 'HTTP', http: { url: 'https://denied.example/' } };
  const forbidConnection = () => {
    throw new Error('a preflight opened a connection');
  };
  async function reasonsOf(snapshot: ReturnType<typeof snapshotOf>, signal = new AbortController().signal) {
    const actions = await preflight({
      ...{ snapshot, signal, namespace: 'default', identity: 'the test', skipsSites: true },
      kube: {} as KubeClient,
      policy: policyFor('default', [{ hosts: [] }]),
      egress: { ...createEgressPolicy({}), connector: () => forbidConnection, connect: forbidConnection },
    });
    return actions.flatMap(({ findings }) => findings.map(({ reason }) => reason));
  }

  it("does not try a site's action, or a stage whose condition is false", async () => {
    const atSite = { ...request, name: 'b', site: { name: 'west' } };
    expect(await reasonsOf(snapshotOf([request, atSite]))).toEqual(['PolicyRefused', 'NotTried']);
    expect(await reasonsOf(snapshotOf([request], { when: 'runMode == "Emergency"' }))).toEqual(['NotTried']);
    expect(await reasonsOf(snapshotOf([request], { when: 'phases["x"] == "Failed"' }))).toEqual([
      'PolicyRefused',
    ]);
  });

  it('reports the actions that it has no time for as problems', async () => {
    expect(await reasonsOf(snapshotOf([request]), AbortSignal.abort())).toEqual(['Timeout']);
  });
});
