import { expect, it } from 'vitest';
import { describeEdits } from './edits.js';

const spec = (...fields) => ({ 'f:spec': Object.fromEntries(fields.map((field) => [`f:${field}`, {}])) });
const OWN = { manager: 'drover/plan/apply', operation: 'Apply', fieldsV1: spec('size') };
const STATUS = { subresource: 'status', fieldsV1: { 'f:status': { 'f:phase': {} } } };
const FINALIZER = { 'f:metadata': { 'f:finalizers': { 'v:"a"': {} } } };

it.each([
  ['a user', [{ manager: 'kubectl-edit', fieldsV1: spec('image') }], true],
  ['a script', [{ manager: 'curl', fieldsV1: spec('image') }], true],
  ['GitOps', [{ manager: 'argocd-controller', fieldsV1: spec('image') }], true],
  [
    'a user who set a finalizer',
    [{ manager: 'kubectl', fieldsV1: { ...FINALIZER, ...spec('image') } }],
    true,
  ],
  ['an apply of the same value', [{ manager: 'helm', fieldsV1: spec('size') }], false],
  ['scaling', [{ manager: 'kubectl-patch', fieldsV1: spec('replicas') }], false],
  ['the control plane', [{ manager: 'k3s', fieldsV1: spec('volumeName') }], false],
  ['defaults with a finalizer', [{ manager: 'cnpg', fieldsV1: { ...FINALIZER, ...spec('tls') } }], false],
  [
    'defaults by the writer of the status',
    [
      { manager: 'velero', fieldsV1: spec('ttl') },
      { manager: 'velero', ...STATUS },
    ],
    false,
  ],
])('decides whether %s is an edit [S16.3]', (_, others, isEdit) => {
  expect(describeEdits({ metadata: { managedFields: [OWN, ...others] } }) !== undefined).toBe(isEdit);
});
