import { describe, expect, it } from 'vitest';
import { readJsonPath } from '../../../../api/core/expressions/json-path.js';
import type { WaitAction } from '../../../../api/plan/types.js';
import { createConditionEvaluator, createPathEvaluator } from './wait-condition.js';

function evaluate(wait: WaitAction, status: object) {
  const path = readJsonPath(wait.jsonPath ?? '');
  const evaluator = path.ok
    ? createPathEvaluator(path.steps, wait.value, wait)
    : createConditionEvaluator(wait.condition ?? '', wait);
  return evaluator({ metadata: { name: 'db', generation: 2 }, spec: { role: 'primary' }, status });
}

const held = (why: string) => ({ holds: false, isHeld: true, why: expect.stringContaining(why) as string });
const entry = (type: string, observedGeneration?: unknown) => ({ type, status: 'True', observedGeneration });

describe.each<WaitAction>([
  { jsonPath: '{.status.conditions[?(@.type=="Ready")].status}', value: 'True' },
  { condition: 'object.status.conditions.exists(c, c.status == "True" && c.type == "Ready")' },
])('stale status, with %j [S3.62]', (wait) => {
  it('holds the wait unless ignoreGeneration is set', () => {
    const stale = { observedGeneration: 1, conditions: [entry('Ready')] };
    const staleEntry = { observedGeneration: 2, conditions: [entry('Other', 1), entry('Ready', 1)] };
    expect(evaluate(wait, stale)).toEqual(held('its status is stale'));
    expect(evaluate(wait, staleEntry)).toEqual(held('its condition Ready is stale'));
    for (const status of [stale, staleEntry]) {
      expect(evaluate({ ...wait, ignoreGeneration: true }, status)).toEqual({ holds: true });
    }
  });

  it('does not include other conditions, or a generation that is not a number', () => {
    expect(evaluate(wait, { conditions: [entry('Other', 1), entry('Ready', 2)] })).toEqual({ holds: true });
    expect(evaluate(wait, { observedGeneration: '1', conditions: [entry('Ready', 2)] }).holds).toBe(false);
    expect(evaluate(wait, { observedGeneration: '1f9c', conditions: [entry('Ready', '5f6d')] })).toEqual({
      holds: true,
    });
  });
});

it.each<WaitAction>([{ jsonPath: '.spec.role' }, { condition: 'object.spec.role == "primary"' }])(
  'stale status does not hold %j, which reads no status [S3.62]',
  (wait) => {
    expect(evaluate(wait, { observedGeneration: 1 })).toEqual({ holds: true });
  },
);

describe('a path with several matches [S3.63]', () => {
  const synced = { jsonPath: '{.status.members[*].state}', value: 'synced' };
  const members = (...states: (string | undefined)[]) => ({
    members: states.map((state, index) => ({ name: `db-${index}`, ...(state !== undefined && { state }) })),
  });

  it('needs all of them, including entries that lack the field', () => {
    expect(evaluate(synced, members('synced', 'synced'))).toEqual({ holds: true });
    expect(evaluate(synced, members('lagging', 'synced', 'lagging'))).toEqual(
      held('only 1 of 3 entries match, and for another it is "lagging"; set wait.match to Any'),
    );
    expect(evaluate(synced, members('synced', undefined))).toEqual(held('there is no such field'));
    expect(evaluate(synced, members())).toMatchObject({ holds: false });
  });

  it('needs one with Any, which is the default for the names and types of a list', () => {
    const status = { ...members('lagging', 'synced'), conditions: [entry('Other'), entry('Ready')] };
    const named = { jsonPath: '{.status.members[*].name}', value: 'db-1' };
    const typed = { jsonPath: '{.status.conditions[?(@.status=="True")].type}', value: 'Ready' };
    for (const wait of [{ ...synced, match: 'Any' as const }, named, typed]) {
      expect(evaluate(wait, status)).toEqual({ holds: true });
    }
    expect(evaluate({ ...named, match: 'All' }, status)).toMatchObject({ holds: false });
  });
});

describe('what a message shows of an object [S3.73]', () => {
  const of = (kind: string, wait: WaitAction) => ({ ...wait, for: { apiVersion: 'v1', kind, name: 'db' } });

  it.each<[WaitAction, string]>([
    [{ jsonPath: '.status.uri', value: 'new' }, 'it is a hidden value'],
    [{ condition: 'bool(object.status.uri)' }, 'the error is hidden'],
    [{ condition: 'object.status[object.status.uri] == 1' }, 'the error is hidden'],
    [{ condition: 'object.status.url == 1' }, 'No such key: url'],
  ])('hides a Secret from %j', (wait, shown) => {
    const { why } = evaluate(of('Secret', wait), { uri: 'canary' });
    expect(why).toContain(shown);
    expect(why).not.toContain('canary');
  });

  it('shows no member of a map, and no password of a URL', () => {
    const status = { uri: 'postgres://app:canary@db' };
    const whyOf = (wait: WaitAction) => evaluate(of('ConfigMap', wait), status).why;
    expect(whyOf({ jsonPath: '.status', value: 'x' })).toBe('it is a map of 1 key');
    expect(whyOf({ jsonPath: '.status.uri', value: 'x' })).toBe('it is "postgres://app:[redacted]@db"');
    expect(whyOf({ condition: 'bool(object.status.uri)' })).toContain('app:[redacted]@db');
  });
});
