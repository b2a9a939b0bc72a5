import { expect, it } from 'vitest';
import { COPIED_BY, deriveRunSpec } from './derive-run.js';
import { runSpecSchema } from './schema/run.js';

const fields = Object.keys(runSpecSchema.shape);
const full = Object.fromEntries(fields.map((field) => [field, 'original']));
const listCopied = (derivation: Parameters<typeof deriveRunSpec>[1]) =>
  Object.entries(deriveRunSpec(full, derivation))
    .flatMap(([field, value]) => (value === 'original' ? field : []))
    .sort();

it('has a rule for every field of a run [T4.7]', () => {
  expect(Object.keys(COPIED_BY).sort()).toEqual(fields.toSorted());
});

it.each([
  ['reconcile', ['isDestroy', 'targets', 'variables', 'vcs', 'workspaceRef']],
  ['undo', ['targets', 'variables', 'workspaceRef']],
  ['rerun', fields.filter((field) => field !== 'requestedAt').sort()],
])('a %s run copies %j [T4.7]', (derivation, copied) => {
  expect(listCopied(derivation)).toEqual(copied);
});

it('asks before it applies a commit again, and keeps a description that is not replaced', () => {
  const spec = { workspaceRef: { name: 'site' }, vcs: { commit: 'abc' }, description: 'why' };
  expect(deriveRunSpec(spec, 'rerun', { description: undefined })).toEqual({
    ...spec,
    type: 'plan_and_apply',
    autoApply: false,
  });
});
