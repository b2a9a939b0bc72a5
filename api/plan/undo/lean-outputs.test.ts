import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compactOutputs, expandOutputs } from './lean-outputs.js';

const ref = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', name, namespace: 'ns', uid: name });

it('compactOutputs sends each object reference only once', () => {
  const made = [ref('a')];
  expect(compactOutputs({ resourceRef: ref('a'), resourceRefs: [ref('a')], created: made })).toEqual({
    outputs: { created: made },
    same: ['resourceRef', 'resourceRefs'],
  });
  const changed = { resourceRef: ref('a'), resourceRefs: [ref('a')] };
  expect(compactOutputs(changed)).toEqual({ outputs: { resourceRefs: [ref('a')] }, same: ['resourceRef'] });
  const http = { httpResponse: { statusCode: 200, body: 'b' } };
  expect(compactOutputs(http)).toEqual({ outputs: http });
});

it('expandOutputs restores the original outputs', () => {
  const one = fc.constantFrom('a', 'b').map(ref);
  const list = fc.array(one, { maxLength: 3 });
  const outputs = fc.record(
    {
      resourceRef: one,
      subscriptionRef: one,
      resourceRefs: list,
      created: list,
      stopUnconfirmed: fc.array(fc.string()),
    },
    { requiredKeys: [] },
  );
  fc.assert(
    fc.property(outputs, (whole) => {
      const lean = compactOutputs(whole);
      expect(expandOutputs(lean)).toEqual(whole);
      expect(JSON.stringify(lean.outputs).length).toBeLessThanOrEqual(JSON.stringify(whole).length);
    }),
  );
});
