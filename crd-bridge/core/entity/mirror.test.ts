import { expect, it } from 'vitest';
import { createEntityMirror } from './mirror.js';

const WAITS = 'dr.bkbcs.tencent.com/waits';

it.for([
  { stored: 3, kept: false },
  { stored: 4, kept: true },
])('update 3 finds waits that its cache lacked, beside status $stored [P10.8]', async ({ stored, kept }) => {
  let object = { metadata: { annotations: {} }, status: { sequence: 1 } };
  const writer = {
    metadata: (_cache, _key, change: (one: object) => object) =>
      Object.assign(object.metadata, change(object)),
    status() {
      object = {
        metadata: { annotations: { [WAITS]: '[{"reason":"Paused"}]' } },
        status: { sequence: stored },
      };
      return { object };
    },
  };
  const { mirror } = createEntityMirror({
    cache: { kind: 'Toy' },
    kind: { view: () => ({}) },
    mutex: { run: (_key, work: () => unknown) => work() },
    writer,
    projection: {
      mark: ({ status }: typeof object) => ({ epoch: 1, ...status }),
      recordable: () => true,
      waits: () => [],
    },
  } as never);
  await mirror({ object: { name: 'a' }, epoch: 1, sequence: 3, update: { content: {} } } as never);
  expect(WAITS in object.metadata.annotations).toBe(kept);
});
