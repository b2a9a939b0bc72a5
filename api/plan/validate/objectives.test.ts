import { describe, expect, it } from 'vitest';
import type { Action, Stage } from '../types.js';
import { validatePlan } from './plan.js';

const wait = (name: string, duration: string, more: Partial<Action> = {}): Action => ({
  name,
  type: 'Wait',
  wait: { duration },
  ...more,
});
const USE = { workflowRef: { name: 'w' } };
const stage = (name: string, more: Partial<Stage> = {}): Stage => ({ name, workflows: [USE], ...more });

const problemsOf = (spec: object, actions = [wait('a', '1m')]): string[] =>
  validatePlan({ metadata: { name: 'p' }, spec: { stages: [stage('one')], ...spec } }, (namespace, name) => ({
    metadata: { namespace, name },
    spec: { actions },
  })).map(({ severity, reason, path, message }) => `${severity} ${reason} ${path}: ${message}`);

const manifestRef = { apiVersion: 'v1', kind: 'ConfigMap', name: 'sync', jsonPath: '{.data.time}' };

describe('spec.objectives [O6.1]', () => {
  it('accepts both objectives', () => {
    const objectives = { rto: '15m', recoveredAfter: 'one', rpo: '5m', lastSyncFrom: { manifestRef } };
    expect(problemsOf({ objectives })).toEqual([]);
  });

  it.each([0, '0', '0s', '-5m', 'soon', 900])(
    'rejects rto: %j with the path, the value and the format',
    (rto) => {
      expect(problemsOf({ objectives: { rto } })).toEqual([
        `error InvalidField spec.objectives.rto: is ${JSON.stringify(rto)}; must be a duration above zero, such as 30s, 15m or 1h30m`,
      ]);
    },
  );

  it.each([
    [{}, 'spec.objectives: has neither rto nor rpo'],
    [{ rto: '5m', recoveredAfter: 'two' }, `recoveredAfter: is "two"; must be one of the plan's stages: one`],
    [{ rpo: '5m' }, 'spec.objectives.lastSyncFrom: is missing'],
    [
      { rpo: '5m', lastSyncFrom: { manifestRef: { ...manifestRef, kind: 'Secret' } } },
      'SecretRefused spec.objectives.lastSyncFrom.manifestRef.kind',
    ],
  ])('rejects %j', (objectives, message) => {
    expect(problemsOf({ objectives })).toEqual([expect.stringContaining(message)]);
  });
});

describe('an RTO that the fixed waits exceed [O6.5]', () => {
  const waitsOf = (spec: object, actions?: Action[], recoveredAfter?: string): string | undefined =>
    /^warning ObjectiveUnreachable .* take (\w+);/m.exec(
      problemsOf({ ...spec, objectives: { rto: '30s', recoveredAfter } }, actions).join('\n'),
    )?.[1];

  it('adds up what runs in sequence, and takes the longest of what runs in parallel', () => {
    expect(waitsOf({}, [wait('a', '1m'), wait('b', '2m')])).toBe('3m0s');
    const fork = [
      wait('a', '1m'),
      wait('b', '2m', { dependsOn: ['a'] }),
      wait('c', '3m', { dependsOn: ['a'] }),
    ];
    expect(waitsOf({}, fork)).toBe('4m0s');
    expect(waitsOf({ stages: [stage('one', { workflows: [USE, USE] })] })).toBe('2m0s');
    expect(waitsOf({ stages: [stage('one', { workflows: [USE, USE], parallel: true })] })).toBe('1m0s');
  });

  it('counts only the stages up to recoveredAfter', () => {
    const stages = [stage('one'), stage('two'), stage('three')];
    expect([waitsOf({ stages }), waitsOf({ stages }, undefined, 'two')]).toEqual(['3m0s', '2m0s']);
  });

  it('does not count waits that a run may skip', () => {
    const when = 'runMode == "Planned"';
    expect(waitsOf({}, [wait('a', '1m', { when })])).toBeUndefined();
    expect(waitsOf({ stages: [stage('one', { when })] })).toBeUndefined();
  });
});

describe('spec.readiness [O5.1]', () => {
  it.each([
    [{}, []],
    [{ interval: '5m' }, []],
    [{ interval: '299s' }, ['error InvalidField spec.readiness.interval: is "299s"; must be at least 5m']],
    [{ maxDrillAge: '720h' }, [expect.stringMatching(/^warning .*maxDrillAge: counts only fenced drills/)]],
    [
      { params: [{ name: 'to', value: 'b' }] },
      [expect.stringContaining('UnknownParameter spec.readiness.params[0]')],
    ],
  ])('validates %j', (readiness, expected) => {
    expect(problemsOf({ readiness })).toEqual(expected);
  });
});
