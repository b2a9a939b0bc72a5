import { expect, it } from 'vitest';
import { resolvePolicyTemplates, type SecretLookup } from './policy-template.js';

const none: SecretLookup = () => undefined;
const store: SecretLookup = (namespace, name) =>
  `${namespace}/${name}` === 'ramen/s3' ? { metadata: { name }, data: { ID: btoa('me') } } : undefined;

it('resolves a hub template only from the hub [P24.3]', () => {
  const template = '{{hub fromSecret "ramen" "s3" "ID" hub}}';
  expect(resolvePolicyTemplates(template, store, none)).toBe(btoa('me'));
  expect(() => resolvePolicyTemplates(template, none, store)).toThrow('reads ID of a Secret');
});

it("builds a credentials file from the cluster's Secret [P24.3]", () => {
  const id = '((lookup "v1" "Secret" "ramen" "s3").data.ID | base64dec)';
  const template = `{{ (printf "[default]\\n  id = %s\\n" ${id}) | base64enc }}`;
  expect(atob(resolvePolicyTemplates(template, none, store))).toBe('[default]\n  id = me\n');
});
