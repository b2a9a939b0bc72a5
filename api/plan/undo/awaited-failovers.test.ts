import { expect, it } from 'vitest';
import { listAwaitedSteps } from './awaited-failovers.js';

const failover = { type: 'Failover' };
const dns = { type: 'HTTP', rollback: { type: 'HTTP' } };

it.each([
  ['a later DNS change', [dns, failover], false, ['0/0/1']],
  ['only earlier steps', [failover, dns], false, []],
  ['another move', [{ type: 'Relocate' }, failover, failover], false, []],
  ['a later Job that checks something', [{ type: 'Job' }, failover], false, []],
  ['a rollback of its own', [dns, { ...failover, rollback: { type: 'Plan' } }], false, []],
  ['a step of its parent', [failover], true, ['0/0/0']],
  ['a later nested plan', [{ type: 'Plan' }, failover], false, ['0/0/0', '0/0/1']],
])('the undo of a Failover with %s [S14.8]', (_, inputs, isPreceded, expected) => {
  const steps = inputs.map((input, action) => ({
    at: { stage: 0, workflow: 0, action },
    input,
    forward: { outputs: { priorRef: { name: 'prior' } } },
  }));
  expect(listAwaitedSteps([{ steps }], isPreceded).map(({ at }) => at)).toEqual(expected);
});
