import { describe, expect, it } from 'vitest';
import { compareVersions } from '../../core/version.js';
import { needsVariablesAtApply, chooseEngine, requestVersion } from './engine.js';
import type { FoundEngine } from './engine.js';

const engine = (name: FoundEngine['name'], version: string, path = `/${name}-${version}`): FoundEngine => ({
  name,
  version,
  path,
});
const found = [
  engine('terraform', '1.9.8'),
  engine('terraform', '1.11.4'),
  engine('terraform', '1.12.0-rc1'),
  engine('opentofu', '1.12.6'),
  engine('terraform', '1.11.4', '/second'),
];

describe('engine selection for a workspace [T2.4]', () => {
  it.each([
    ['latest', '1.9.8', '1.9.8'],
    ['latest', '1.5.7', '1.11.4'],
    ['1.11.4', '1.9.8', '1.11.4'],
  ])('in a recovery, %s with a state of %s is %s', (wanted, proven, version) => {
    expect(chooseEngine(found, 'terraform', { ...requestVersion(wanted), proven })).toMatchObject({
      engine: { version },
    });
  });

  it.each([
    ['terraform', 'latest', '/terraform-1.11.4'],
    ['terraform', '1.9.8', '/terraform-1.9.8'],
    ['terraform', '1.12.0-rc1', '/terraform-1.12.0-rc1'],
    ['opentofu', 'latest', '/opentofu-1.12.6'],
  ] as const)('%s %s', (name, version, path) => {
    expect(chooseEngine(found, name, requestVersion(version))).toMatchObject({ engine: { path } });
  });

  it('fails if no engine matches, and lists the available engines', () => {
    expect(chooseEngine(found.slice(0, 1), 'terraform', requestVersion('1.9'))).toEqual({
      reason: 'EngineNotFound',
      message:
        'cannot find terraform 1.9 (minimum version 1.1.0) in DROVER_ENGINES or on the PATH; found: terraform 1.9.8 (/terraform-1.9.8); install it, enable --iac-engine-downloads, or change spec.terraformVersion',
    });
    expect(chooseEngine([], 'opentofu', requestVersion('latest'))).toMatchObject({
      message: expect.stringMatching(/^cannot find opentofu \(minimum .* found: no engine;/),
    });
    expect(
      chooseEngine([engine('terraform', '1.0.11')], 'terraform', requestVersion('latest')),
    ).toMatchObject({ reason: 'EngineNotFound' });
  });
});

it('sorts engine versions', () => {
  const inOrder = ['0.15.5', '1.0.0', '1.2.0-alpha', '1.2.0-rc2', '1.2.0-rc10', '1.2.0', '1.10.0'];
  expect([...inOrder].reverse().sort(compareVersions)).toEqual(inOrder);
});

it.each([
  ['terraform', '1.9.8', false],
  ['terraform', '1.10.0-rc1', true],
  ['opentofu', '1.10.6', false],
  ['opentofu', '1.11.0', true],
] as const)('%s %s gets the variables again for an apply: %s [T5.4]', (name, version, expected) => {
  expect(needsVariablesAtApply({ name, version })).toBe(expected);
});

it('a refusal lists the binaries that cannot be used [T2.4]', () => {
  const passedOver = [{ path: '/engines/terraform', reason: 'it is not executable' }];
  expect(chooseEngine([], 'terraform', requestVersion('latest'), passedOver)).toMatchObject({
    message: expect.stringContaining(
      'found: no engine; cannot use /engines/terraform: it is not executable;',
    ),
  });
});
