import { describe, expect, it } from 'vitest';
import { checkObjectCondition, evaluateObjectCondition } from './object-condition.js';

const object = { metadata: { generation: 2 }, status: { readyReplicas: 2, observedGeneration: 2 } };

describe('conditions on objects', () => {
  it.each([
    ['object.status.readyReplicas >= 2', object, true],
    ['object.status.observedGeneration == object.metadata.generation', object, true],
    ['object.status.readyReplicas == 3', object, false],
    ['object == null', null, true],
    ['object == null', object, false],
    ['object != null && has(object.status.missing)', object, false],
  ])('%s', (expression, value, holds) => {
    expect(checkObjectCondition(expression)).toBeUndefined();
    expect(evaluateObjectCondition(expression, value)).toEqual({ holds });
  });

  it('are false, with a reason, when a field is missing or the result is not a boolean', () => {
    expect(evaluateObjectCondition('object.status.phase == "Ready"', object)).toEqual({
      holds: false,
      why: expect.stringContaining('phase'),
    });
    expect(evaluateObjectCondition('object.status.phase == "Ready"', null).holds).toBe(false);
    expect(evaluateObjectCondition('object.status.readyReplicas', object)).toEqual({
      holds: false,
      why: 'it returns a number; a condition must return true or false',
    });
  });

  it.each(['', 'object.', 'other == 1', '1 + 1', 'object.a.map(x, x + x) == []', 'x'.repeat(5000)])(
    'are rejected when they cannot be evaluated: %.20s',
    (expression) => {
      expect(checkObjectCondition(expression)).toBeTypeOf('string');
    },
  );

  it('have a time limit', () => {
    const list = Array.from({ length: 3000 }, (_, index) => index);
    const result = evaluateObjectCondition(
      'object.l.all(a, object.l.all(b, object.l.all(c, a + b + c >= 0)))',
      {
        l: list,
      },
    );
    expect(result).toEqual({ holds: false, why: expect.stringContaining('took longer than') });
  });
});
