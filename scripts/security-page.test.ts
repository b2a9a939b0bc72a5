import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { testsByRule } from './rules/rule-table.js';
import { THREAT_MODEL_PAGE, parseThreats } from './rules/rules.js';
import { readTestTitles } from './rules/titles.js';

it('each row of the threat model links to one of its tests', { timeout: 60_000 }, () => {
  const page = readFileSync(THREAT_MODEL_PAGE, 'utf8');
  const tests = testsByRule(readTestTitles('.'));
  const ids = parseThreats(page).map(({ id }) => id);
  expect(ids.length).toBeGreaterThan(0);
  expect(ids).toEqual(ids.map((_, index) => `SEC${index + 1}`));
  for (const id of ids) {
    const row = new RegExp(`^\\| ${id.slice(3)} +\\|.*$`, 'm').exec(page)?.[0] ?? '';
    const links = [...row.matchAll(/\]\(([^)#]+)\)/g)].map(([, link = '']) =>
      join(dirname(THREAT_MODEL_PAGE), link),
    );
    for (const link of links) expect(existsSync(link), `${id}: ${link}`).toBe(true);
    const files = new Set((tests.get(id) ?? []).map((test) => test.split(' > ')[0] ?? ''));
    expect(
      links.some((link) => files.has(link)),
      `${id} links to none of ${[...files].join(', ')}`,
    ).toBe(true);
  }
});
