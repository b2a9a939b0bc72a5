import { describe, expect, it } from 'vitest';
import { checkRetryRepeats } from './repeats.js';
import { parseSteerArguments } from './request.js';

const DONE = { phase: 'Succeeded', effect: 'Done' };
const check = (source: object, args: object = {}, reader: object = {}, paramOverrides?: object[]) =>
  checkRetryRepeats(
    {
      inputs: [
        { name: 'a', type: 'HTTP', ...source },
        { name: 'b', type: 'HTTP', ...reader },
      ],
      status: { actionStatuses: ['a', 'b'].map((name) => ({ name, ...DONE })), paramOverrides },
      usesParameter: (action, name) => action === 0 && name === 'to',
    },
    { repeat: ['a'], reason: 'expired', ...args },
  );
const undoReads = (path: string) => ({ undoReads: { outputs: { a: [path] } } });

describe('a retry that repeats an action [O2.11]', () => {
  it.each([
    ['a read without a reason', check({ harmless: true }, { reason: undefined }), false],
    ['a write', check({}), true],
    ['a login whose token an undo reads', check({}, {}, undoReads('secrets.token')), true],
    ['a source with its reader', check({}, { repeat: ['a', 'b'] }, undoReads('values.id')), true],
    ['a forced change', check({}, { params: { to: 'x' }, force: true }), true],
    ['a change of another parameter', check({}, { params: { other: 'x' } }), true],
  ])('accepts %s', (_, result, hasWrite) => {
    expect(result).toEqual({ hasWrite });
  });

  it.each([
    ['an approval', check({ type: 'Approval' }), 'only its approvers'],
    ['a per-cluster write', check({ perCluster: {} }), 'never runs twice'],
    ['a write without a reason', check({}, { reason: undefined }), 'reason is missing'],
    ['a source that an undo reads', check({}, {}, undoReads('values.id')), 'the undo of "b"'],
    ['a changed parameter', check({}, { params: { to: 'x' } }), 'parameter "to"'],
    ['an earlier change', check({}, {}, {}, [{ params: { to: 'x' } }]), 'parameter "to"'],
  ])('refuses %s', (_, result, message) => {
    expect(result.message).toContain(message);
  });

  it.each([[[]], ['a'], [[1]]])('refuses the list %j', (repeat) => {
    expect(parseSteerArguments('retry', JSON.stringify({ at: '0/0', repeat })).ok).toBe(false);
  });
});
