import { describe, expect, it } from 'vitest';
import { chooseEngine, type EngineName } from './engine.js';
import { parseVersionConstraint } from './version-constraint.js';
import { deriveVersionRequest } from './version-request.js';

const VERSIONS = ['1.5.7', '1.9.8', '1.11.0', '1.11.4', '1.12.0-rc1', '1.15.5', '2.0.0'];

it.each([
  ['1.11.4', '1.11.4'],
  ['= 1.11', '1.11.0'],
  ['~> 1.11.0', '1.11.0 1.11.4'],
  ['~>1.11', '1.11.0 1.11.4 1.12.0-rc1 1.15.5'],
  ['~> 1', VERSIONS.join(' ')],
  ['>= 1.9, < 1.12.0-0, != 1.11.0', '1.9.8 1.11.4'],
  ['> v1.15.5', '2.0.0'],
  ['<= 1.5.7', '1.5.7'],
])('the constraint %j allows %s', (text, allowed) => {
  expect(VERSIONS.filter(parseVersionConstraint(text)).join(' ')).toBe(allowed);
});

it.each(['', '^1.5', '1.x', '>= 1.5 < 2', '>= 1.5,'])('%j is not a constraint', (text) => {
  expect(parseVersionConstraint(text)).toBeUndefined();
});

const requires = (constraint: string) => `terraform {\n  required_version = "${constraint}"\n}\n`;

/** Returns the chosen version, or the error. */
function choose(files: Record<string, string>, name: EngineName = 'terraform', installed = VERSIONS) {
  const root = Object.entries(files).map(([file, text]) => ({ name: file, text }));
  const request = deriveVersionRequest(name, {
    root,
    version: root.find((file) => file.name.startsWith('.')),
  });
  if ('reason' in request) return request.message;
  const found = installed.map((version) => ({ name, version, path: '/bin/engine' }));
  const chosen = chooseEngine(found, name, request);
  return 'engine' in chosen ? chosen.engine.version : chosen.message;
}

describe('the version that a configuration asks for [T2.4]', () => {
  it.each([
    ['nothing', {}, '2.0.0'],
    ['a constraint', { 'main.tf': requires('~> 1.11.0') }, '1.11.4'],
    ['a block on one line', { 'main.tf': 'terraform { required_version = "< 1.12" }' }, '1.11.4'],
    ['several files', { 'a.tf': requires('>= 1.9'), 'b.tf': requires('< 1.11') }, '1.9.8'],
    ['an override file', { 'a.tf': requires('1.5.7'), 'x_override.tf': requires('1.9.8') }, '1.9.8'],
    ['JSON', { 'a.tf.json': '{"terraform":[{"required_version":"< 1.9"}]}' }, '1.5.7'],
    ['a comment', { 'a.tf': `/* ${requires('1.5.7')} */` }, '2.0.0'],
    ['another block', { 'a.tf': 'locals {\n  required_version = "1.5.7"\n}' }, '2.0.0'],
    ['a file for OpenTofu', { 'a.tofu': requires('1.5.7') }, '2.0.0'],
    ['a version file', { '.terraform-version': '# pinned\r\nv1.9.8\r\n' }, '1.9.8'],
    ['a prerelease', { '.terraform-version': '1.12.0-rc1', 'a.tf': requires('>= 1.12') }, '1.12.0-rc1'],
    ['a pattern', { '.terraform-version': 'latest:^1\\.11' }, '1.11.4'],
    ['latest-allowed', { '.terraform-version': 'latest-allowed', 'a.tf': requires('~> 1.5') }, '1.15.5'],
    ['min-required', { '.terraform-version': 'min-required', 'a.tf': requires('>= 1.10') }, '1.11.0'],
  ])('is read from %s', (_, files, version) => {
    expect(choose(files)).toBe(version);
  });

  it('follows the rules of OpenTofu for .tf and .tofu files', () => {
    expect(choose({ 'a.tf': requires('1.5.7'), 'a.tofu': requires('1.9.8') }, 'opentofu')).toBe('1.9.8');
    expect(choose({ 'a.tf': requires('1.9.8') }, 'opentofu')).toBe('1.9.8');
    expect(choose({ 'a.tf': requires('1.5.7') }, 'opentofu', ['1.11.5', '1.12.6'])).toBe('1.12.6');
    expect(choose({ 'a.tofu': requires('1.5.7') }, 'opentofu', ['1.12.6'])).toContain('cannot find');
  });

  it('is named with its files if nothing satisfies it', () => {
    expect(choose({ '.terraform-version': '1.9.8', 'main.tf': requires('>= 1.11') })).toContain(
      'cannot find a version of terraform that satisfies "1.9.8" in .terraform-version and required_version ">= 1.11" in main.tf',
    );
  });

  it.each(['newest', 'latest:(', '../../1.0.0'])('is rejected if the version file has %j', (text) => {
    expect(choose({ '.terraform-version': text })).toContain(
      `"${text}" in .terraform-version is not a version; use`,
    );
  });
});
