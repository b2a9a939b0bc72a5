import { describe, expect, it } from 'vitest';
import { parseParams } from './params.js';

describe('command-line parameters', () => {
  it('splits at the first equals sign and keeps values as strings', () => {
    expect(parseParams(['url=http://x/?a=b', 'empty=', 'n=3'])).toEqual([
      { name: 'url', value: 'http://x/?a=b' },
      { name: 'empty', value: '' },
      { name: 'n', value: '3' },
    ]);
  });

  it.each(['plain', '=value'])('rejects %s and shows the expected form', (text) => {
    expect(() => parseParams([text])).toThrow(/is not in the form name=value/);
  });

  it('rejects a duplicate name', () => {
    expect(() => parseParams(['a=1', 'a=2'])).toThrow('parameter "a" is specified twice');
  });
});
