import { expect, it } from 'vitest';
import { renderTextTable } from './table.js';

it('renders more rows than the argument limit of a function call', () => {
  const rows = Array.from({ length: 200_000 }, (_, index) => [String(index), 'x']);
  expect(renderTextTable(['N', 'M'], rows).slice(0, 2)).toEqual(['N       M', '0       x']);
});
