import { describe, expect, it } from 'vitest';
import { KubeError } from '../../../kube/error.js';
import { usageError } from './cli-error.js';
import { EXIT, exitCodeForPhase } from './exit-codes.js';
import { describeCliFailure } from './failure.js';

const options = { program: 'drover', verbose: false };

describe('failure descriptions', () => {
  it('keep the hints and exit code of the command', () => {
    expect(describeCliFailure(usageError('no such kind', 'say plans'), options)).toEqual({
      message: 'no such kind',
      hints: ['say plans'],
      exitCode: EXIT.usage,
    });
  });

  it('suggest a fix when the API server is unreachable', () => {
    const error = new KubeError('cannot be reached', { code: 0, reason: 'Unreachable' });
    const failure = describeCliFailure(error, options);
    expect(failure.exitCode).toBe(EXIT.error);
    expect(failure.hints[0]).toContain('drover status');
  });

  it.each([
    [
      'a missing permission',
      'drplans is forbidden: User "x" cannot list',
      'drplans is forbidden',
      'request the permission',
    ],
    [
      "Drover's admission webhook",
      'admission webhook "validate.dr.bkbcs.tencent.com" denied the request: plan "p" is in use',
      'rejected: plan "p" is in use',
      undefined,
    ],
    [
      'a third-party webhook',
      'admission webhook "policy.example.com" denied the request: no',
      'admission webhook "policy.example.com"',
      'webhook policy.example.com; contact your cluster administrator',
    ],
  ])('explain a 403 caused by %s', (_, text, message, hint) => {
    const failure = describeCliFailure(new KubeError(text, { code: 403, reason: 'Forbidden' }), options);
    expect(failure.message).toContain(message);
    if (hint === undefined) expect(failure.hints).toEqual([]);
    else expect(failure.hints[0]).toContain(hint);
  });

  it('list the fields that the API server rejected', () => {
    const error = new KubeError('is invalid', {
      code: 422,
      reason: 'Invalid',
      details: { causes: [{ field: 'spec.planRef', message: 'too long' }] },
    });
    expect(describeCliFailure(error, options).hints).toEqual(['spec.planRef: too long']);
  });

  it('do not repeat the message in the hints', () => {
    const error = new KubeError(
      'admission webhook "validate.dr.bkbcs.tencent.com" denied the request: spec.planRef: is too long',
      {
        code: 422,
        reason: 'Invalid',
        details: { causes: [{ field: 'spec.planRef', message: 'is too long' }] },
      },
    );
    expect(describeCliFailure(error, options)).toMatchObject({
      message: 'rejected: spec.planRef: is too long',
      hints: [],
    });
  });

  it('report an unavailable bridge instead of the name of its webhook', () => {
    const error = new KubeError(
      'Internal error occurred: failed calling webhook "stamp.executions.dr.bkbcs.tencent.com": failed to call webhook: Post "https://127.0.0.1:20411/stamp?timeout=10s": dial tcp 127.0.0.1:20411: connect: connection refused',
      { code: 500, reason: 'InternalError' },
    );
    const { message, hints } = describeCliFailure(error, options);
    expect(message).toMatch(/^the bridge is not responding/);
    expect(hints[0]).toContain('"drover up" restarts processes that have exited');
    expect(hints.at(-1)).toMatch(/API server error: Post .*connection refused$/);
    const other = new KubeError('failed calling webhook "policy.example.com": no answer', {
      code: 500,
      reason: 'InternalError',
    });
    expect(describeCliFailure(other, options).message).toBe(other.message);
  });

  it('include a stack trace only in verbose mode', () => {
    const error = new Error('a bug');
    expect(describeCliFailure(error, options).hints).toEqual([]);
    expect(describeCliFailure(error, { ...options, verbose: true }).hints[0]).toContain('failure.test');
  });
});

describe('exit codes of runs', () => {
  it.each([
    ['Succeeded', 0],
    ['Failed', 1],
    ['Cancelled', 2],
    ['Canceled', 2],
  ])('%s is %i', (phase, code) => {
    expect(exitCodeForPhase(phase)).toBe(code);
  });
});
