import { expect, it } from 'vitest';
import { migrationTopicsSchema, orderTopic, ownerOfTopic, statusTopic } from './topics.js';

it("uses Global Hub's topics by default [M9.10]", () => {
  const topics = migrationTopicsSchema.parse(undefined);
  expect(orderTopic(topics, ['gh-spec', 'gh-migration'])).toBe('gh-migration');
  expect(orderTopic(topics, [])).toBe('gh-spec');
  expect(statusTopic(topics, ['gh-status.a'], 'a')).toBe('gh-status.a');
  expect(statusTopic(topics, ['gh-status.a'], 'b')).toBe('gh-status');
});

it('finds the owner only of a topic that matches the status pattern and has no other use [M9.10]', () => {
  const topics = migrationTopicsSchema.parse({ status: 'acme.*.out', migration: 'acme.moves.out' });
  const names = ['acme.hub.a.out', 'acme.out', 'acme.a', 'acme.moves.out', 'gh-status.a'];
  expect(names.map((name) => ownerOfTopic(topics, name) ?? '')).toEqual(['hub.a', '', '', '', '']);
});

it.each(['status', '*', 'a.*.*'])('rejects the status pattern %s [M9.10]', (status) => {
  expect(migrationTopicsSchema.safeParse({ status }).error?.message).toContain('one * for the name');
});
