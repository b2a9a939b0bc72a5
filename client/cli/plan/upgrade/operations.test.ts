import { expect, it } from 'vitest';
import { assessUpgrade } from './assess.js';
import { listOperationsInUse } from './operations.js';

const object = (name: string, spec: object, more = {}) =>
  ({ metadata: { name, namespace: 'shop' }, spec, ...more }) as never;

it('refuses a downgrade while an older bridge would ignore a safeguard [O11.2]', () => {
  const operations = listOperationsInUse(
    [object('plain', {}), object('web', { drill: { fence: {} } })],
    [
      object('look', { runMode: 'Preview' }),
      object('done', { runMode: 'Preview' }, { status: { phase: 'Succeeded' } }),
      object('run', {}),
    ],
  );
  expect(operations).toEqual(['plan shop/web has spec.drill', 'execution shop/look is a preview']);
  const assess = (version: string) =>
    assessUpgrade({
      target: { version },
      kept: [],
      programs: [{ version: '0.2.1' }] as never,
      definitions: [],
      runs: [],
      operations,
    }).obstacles;
  expect(assess('0.1.0')).toMatchObject([
    { reason: 'operations', what: expect.stringContaining(operations.join(', ')) },
  ]);
  expect(assess('0.2.0')).toEqual([]);
});
