import { describe, expect, it } from 'vitest';
import { renderTextTable } from './table.js';
import { truncateToWidth, visibleWidth, wrapText, clipLine, oneLine, padTo } from './text.js';

const RED = '\u001b[31m';
const PLAIN = '\u001b[39m';

describe('untrusted text', () => {
  it('becomes one line without terminal control sequences', () => {
    expect(oneLine(`a${RED}b\u001b[2J\nc\td\u0007`)).toBe('ab c d\ufffd');
    expect(oneLine('left\u202eright')).toBe('left\ufffdright');
  });
});

describe('widths', () => {
  it('exclude color sequences', () => {
    const text = `${RED}abc${PLAIN}`;
    expect(visibleWidth(text)).toBe(3);
    expect(padTo(text, 5)).toBe(`${text}  `);
    expect(clipLine(text, 3)).toBe(text);
    expect(clipLine(text, 2)).toBe('a…');
  });

  it('are enforced by truncation', () => {
    expect(truncateToWidth('abcdef', 6)).toBe('abcdef');
    expect(truncateToWidth('abcdef', 4)).toBe('abc…');
    expect(truncateToWidth('abcdef', 4, false)).toBe('a...');
    expect(truncateToWidth('abcdef', 0)).toBe('');
  });

  it('are enforced by wrapping at spaces, and inside words that are too long', () => {
    expect(wrapText('one two three', 10)).toEqual(['one two', 'three']);
    expect(wrapText('x'.repeat(25), 10)).toEqual(['x'.repeat(10), 'x'.repeat(10), 'x'.repeat(5)]);
    expect(wrapText('', 10)).toEqual([]);
  });
});

describe('wide characters', () => {
  it.each([
    ['数据库', 6],
    ['切换 A', 6],
    ['한국', 4],
    ['🚀', 2],
    ['👩‍🚒', 2],
    ['🇩🇪', 2],
    ['é', 1],
    ['e\u0301', 1],
    ['\u001b[31m数\u001b[39m', 2],
  ])('%s takes %i columns', (text, columns) => expect(visibleWidth(text)).toBe(columns));

  it('are truncated and wrapped by columns, and never split', () => {
    expect(truncateToWidth('数据库切换', 7)).toBe('数据库…');
    expect(truncateToWidth('数据库', 6)).toBe('数据库');
    expect(truncateToWidth('ab🚀cd', 4)).toBe('ab…');
    expect(wrapText('数据库切换成功并且完成', 10)).toEqual(['数据库切换', '成功并且完', '成']);
  });

  it('keep table columns aligned', () => {
    const lines = renderTextTable(
      ['NAME', 'MESSAGE'],
      [
        ['数据库', 'one'],
        ['db', 'two'],
      ],
    );
    expect(lines).toEqual(['NAME    MESSAGE', '数据库  one', 'db      two']);
  });
});
