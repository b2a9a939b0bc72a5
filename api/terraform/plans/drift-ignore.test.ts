import { expect, it } from 'vitest';
import { withoutIgnored } from './drift-ignore.js';

const before = { metadata: [{ annotations: { 'a.b/c': '1' }, name: 'x' }] };
const annotated = { metadata: [{ annotations: { 'a.b/c': '2' }, name: 'x' }] };

it.each([
  ['module.m.map.a', ['metadata[0].annotations'], annotated, false],
  ['module.m', ['metadata[0].annotations["a.b/c"]'], annotated, false],
  ['module.m.map.a', undefined, annotated, false],
  ['module.m.map.a', ['metadata[0].name'], annotated, true],
  ['module.m.ma', undefined, annotated, true],
  ['module.m.map.a', undefined, null, true],
])('ignoring %s %j, %j is drift: %s [T13.4]', (resource, attributes, after, isDrift) => {
  const [one, other] = [before, after].map((value) =>
    withoutIgnored(JSON.stringify(value), 'module.m.map.a[0]', [{ resource, attributes }]),
  );
  expect(one !== other).toBe(isDrift);
});
