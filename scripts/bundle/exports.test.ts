import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { LIBRARY_ENTRIES } from './programs.js';

it.each(Object.entries(LIBRARY_ENTRIES))(
  'exports drover/%s from where the build writes it',
  (name, entry) => {
    const { exports } = JSON.parse(readFileSync('package.json', 'utf8')) as {
      exports: Record<string, unknown>;
    };
    expect(exports[`./${name}`]).toEqual({
      types: `./dist/types/${entry.replace(/\.js$/, '.d.ts')}`,
      default: `./dist/lib/${name}.js`,
    });
  },
);
