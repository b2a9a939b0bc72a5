import { expect, it } from 'vitest';
import { listWorkflowIdForms, chooseWorkflowId, shortenWorkflowId } from './contract-ids.js';
import { migrationWorkflowId } from '../migration/contract.js';

it('keeps an ID of 255 characters, and shortens longer ones to distinct IDs with the same ends', () => {
  const idOf = (middle: string): string => `tfr/${'a'.repeat(170)}${middle}${'b'.repeat(71)}/01234567`;
  expect(idOf('x')).toHaveLength(255);
  expect(shortenWorkflowId(idOf('x'))).toBe(idOf('x'));
  const [one, other] = ['xx', 'xy'].map((middle) => shortenWorkflowId(idOf(middle)));
  expect(one).toMatch(/^tfr\/a{146}~[0-9a-f]{16}~b{31}\/01234567$/);
  expect(other).not.toBe(one);
});

it('keeps the full ID of a workflow that was started with it, and ignores any other recorded ID', () => {
  const full = 'a'.repeat(300);
  const forms = listWorkflowIdForms(full);
  expect([full, 'other', undefined].map((recorded) => chooseWorkflowId(forms, recorded).length)).toEqual([
    300, 208, 208,
  ]);
});

it("leaves room for a batch in a migration's ID [M11.1]", () => {
  const idOf = (length: number): string =>
    migrationWorkflowId('01234567', { namespace: 'n', name: 'm'.repeat(length), uid: '89abcdef-0' }, 1);
  expect(idOf(217)).toBe(`mcm/01234567/n/${'m'.repeat(217)}/89abcdef/1`);
  expect([217, 218, 253].map((length) => `${idOf(length)}/register/80`.length)).toEqual([255, 220, 220]);
});
