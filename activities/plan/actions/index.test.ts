import { expect, it } from 'vitest';
import type { ACTIONS } from '../../../api/plan/actions/table.js';
import { ACTIVITY_TYPES, descriptorOf } from '../../../api/plan/actions/table.js';
import { createEgressPolicy } from '../../core/egress.js';
import type { Handler } from '../attempt/handler.js';
import { HANDLERS } from './index.js';
import type { Handlers } from './index.js';

type With<Descriptor> = typeof ACTIONS & { Untold: Descriptor };
const plain = {} as Handler;

it('has a handler for each action type that implements what its descriptor declares', () => {
  expect(Object.keys(HANDLERS).sort()).toEqual([...ACTIVITY_TYPES].sort());
  for (const type of ACTIVITY_TYPES) {
    const { preflight, operations, creates, perCluster, captures } = descriptorOf(type);
    const handler: Handler = HANDLERS[type]({ egress: createEgressPolicy() });
    expect({
      type,
      writes: handler.writes !== undefined,
      inspect: handler.inspect !== undefined,
      capture: handler.capture !== undefined,
      leftovers: handler.leftovers !== undefined,
      targets: handler.targets !== undefined,
    }).toEqual({
      type,
      writes: preflight === 'writes',
      inspect: preflight === 'inspect',
      capture: captures ?? operations !== undefined,
      leftovers: creates === true,
      targets: perCluster === true,
    });
  }
});

it('does not compile if an action type has no handler or an incomplete one', () => {
  // @ts-expect-error no handler
  const none: Handlers<With<{ preflight: 'nothing' }>> = HANDLERS;
  // @ts-expect-error the handler does not report its writes for preflight
  const withoutWrites: Handlers<With<{ preflight: 'writes' }>> = { ...HANDLERS, Untold: () => plain };
  // @ts-expect-error the handler has no preflight read
  const withoutRead: Handlers<With<{ preflight: 'inspect' }>> = { ...HANDLERS, Untold: () => plain };
  const done: Handlers<With<{ preflight: 'nothing' }>> = { ...HANDLERS, Untold: () => plain };
  const step: Handlers<With<{ preflight: 'nothing'; traits: { isStep: true } }>> = HANDLERS;
  expect([none, withoutWrites, withoutRead, done, step]).toHaveLength(5);
});
