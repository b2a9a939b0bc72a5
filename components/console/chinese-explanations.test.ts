import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { explainInChinese } from './web/i18n/chinese-explanations.js';
import { describeRisk, RISKS } from '../../api/plan/consent.js';

it('translates each sentence, keeps its values, and leaves an unknown one in English', () => {
  expect(
    explainInChinese(
      'Plan 0123abcd (1 to create) is applied as soon as it has all approvals. It is new. It destroys 2 resources.',
    ),
  ).toBe('计划 0123abcd (1 to create) 获得全部批准后立即应用。It is new. 它将销毁 2 个资源。');
  expect(explainInChinese('Note that site.a costs $& more.')).toBe('注意：site.a costs $& more。');
  expect(explainInChinese('')).toBe('');
});

it.each(Object.keys(RISKS))('has a translation for the risk %s', (reason) => {
  expect(explainInChinese(describeRisk(reason))).not.toContain('may');
});

it('has a translation for the sentences of all operations', () => {
  const sentences = readdirSync('api', { recursive: true, encoding: 'utf8' })
    .filter((file) => /view.*(operations|steering)\.ts$/.test(file))
    .flatMap((file) => [...readFileSync(`api/${file}`, 'utf8').matchAll(/'([A-Z][^'\n]*\.)'/g)])
    .flatMap(([, text = '']) => text.split(/(?<=\.) /));
  expect(sentences.length).toBeGreaterThan(80);
  expect(sentences.filter((sentence) => explainInChinese(sentence) === sentence)).toEqual([]);
});
