import { expect, it } from 'vitest';
import { generateConfigFiles } from './generated-files.js';

it.each([
  [[{ value: '2026-12-29', valueFormat: 'auto' }], 'string'],
  [[{ value: '[1]', valueFormat: 'auto' }], 'any'],
  [[{ value: '{}' }, { value: '{"a":1}', valueFormat: 'auto' }], 'string'],
  [[{ value: '1', valueFormat: 'hcl' }], 'any'],
])('declares %j as %s [T5.6]', (levels, type) => {
  const files = generateConfigFiles(
    {},
    levels.map((level) => ({ key: 'x', ...level })),
  );
  expect(JSON.parse(files['variables.tf.json'])).toMatchObject({ variable: [{ x: { type } }] });
});
