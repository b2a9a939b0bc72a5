import { describe, expect, it } from 'vitest';
import { isConfigFile, validateConfigFiles } from './config-scan.js';

const scan = (text: string, name = 'main.tf') => validateConfigFiles([{ name, text }]);

describe('rejects blocks that change how the state is stored [T5.3]', () => {
  it.each([
    ['backend', 'terraform {\n  backend "s3" {\n    bucket = "b"\n  }\n}', 'BackendConflict', 2],
    ['cloud', 'terraform {\n  cloud {}\n}', 'BackendConflict', 2],
    ['encryption', 'terraform {\n  encryption {\n  }\n}', 'EncryptionUnsupported', 2],
    ['a quoted label that contains a brace', 'terraform {\n  backend "{" {}\n}', 'BackendConflict', 2],
    ['a label without quotes', 'terraform {\n  backend local {}\n}', 'BackendConflict', 2],
    [
      'after another nested block',
      'terraform {\n required_providers {}\n backend "s3" {}\n}',
      'BackendConflict',
      3,
    ],
    [
      'in the second block',
      'terraform {}\nvariable "x" {}\nterraform {\n backend "s3" {}\n}',
      'BackendConflict',
      4,
    ],
    [
      'with comments in the block headers',
      'terraform /* { */ {\n  backend /* } */ "s3" {}\n}',
      'BackendConflict',
      2,
    ],
    [
      'after a string with braces',
      'locals {\n  a = "}${"}"}"\n}\nterraform {\n  backend "s3" {}\n}',
      'BackendConflict',
      5,
    ],
    [
      'after a heredoc with braces',
      'locals {\n a = <<-EOT\n  }}}\n  EOT\n}\nterraform {\n backend "s3" {}\n}',
      'BackendConflict',
      7,
    ],
    [
      'after a heredoc whose interpolation contains its marker',
      'locals {\n a = <<E\n${\nE\n}\nE\n}\nterraform {\n backend "s3" {}\n}',
      'BackendConflict',
      9,
    ],
    [
      'after a byte order mark, with Windows line endings',
      '\uFEFFterraform {\r\n  backend "s3" {\r\n  }\r\n}',
      'BackendConflict',
      2,
    ],
    ['on one line', 'terraform { backend "s3" {} }', 'BackendConflict', 1],
    ['after an escaped quote', 'locals {\n  a = "\\"{"\n}\nterraform {\n  cloud {}\n}', 'BackendConflict', 5],
    [
      'after an escaped template',
      'locals {\n  a = "$${"\n}\nterraform {\n  cloud {}\n}',
      'BackendConflict',
      5,
    ],
  ])('%s', (_, text, reason, line) => {
    const refusal = scan(text);
    expect(refusal?.reason).toBe(reason);
    expect(refusal?.message).toContain(`main.tf, line ${line}: the terraform block contains "`);
  });

  it.each([
    ['object', '{"terraform": {"backend": {"s3": {}}}}', 'BackendConflict'],
    ['list of objects', '{"terraform": [{}, {"cloud": {}}]}', 'BackendConflict'],
    ['top-level list', '[{"terraform": {"encryption": {}}}]', 'EncryptionUnsupported'],
    ['nested lists', '[{"terraform": [{"backend": [{"s3": {}}]}]}]', 'BackendConflict'],
    ['duplicate key', '{"terraform": {"backend": {"s3": {}}}, "terraform": {}}', 'BackendConflict'],
    ['key with escapes', '{"terraform": {"back\\u0065nd": {"s3": {}}}}', 'BackendConflict'],
  ])('in JSON: %s', (_, text, reason) => {
    expect(scan(text, 'main.tf.json')?.reason).toBe(reason);
    expect(scan(text, 'main.tofu.json')?.reason).toBe(reason);
  });
});

describe('accepts text that only resembles such a block [T5.3]', () => {
  it.each([
    ['a comment', '# terraform {\n// backend "s3" {}\n/* terraform { cloud {} } */'],
    ['a heredoc', 'locals {\n  a = <<EOT\nterraform {\n  backend "s3" {}\n}\nEOT\n}'],
    ['a string', 'locals {\n  a = "terraform { backend \\"s3\\" {} }"\n}'],
    ['an attribute', 'terraform {\n  required_version = "1.0"\n  backend = {}\n}'],
    ['a resource', 'resource "backend" "terraform" {\n  backend {\n  }\n  cloud {}\n}'],
    ['a block inside a block', 'module "x" {\n  terraform {\n    backend "s3" {}\n  }\n}'],
    ['a map', 'locals {\n  terraform = {\n    backend = { s3 = {} }\n  }\n}'],
    [
      'a provider with that name',
      'terraform {\n  required_providers {\n    cloud = { source = "x/cloud" }\n  }\n}',
    ],
    ['a block header that spans two lines, which engines reject', 'terraform\n{\n  backend "s3" {}\n}'],
  ])('%s', (_, text) => {
    expect(scan(text)).toBeUndefined();
  });

  it.each([
    [
      'a provider with that name',
      '{"terraform": {"required_providers": {"backend": {"source": "x/backend"}}}}',
    ],
    ['null', '{"terraform": {"backend": null}}'],
    ['a string', '{"locals": {"a": "{\\"terraform\\": {\\"backend\\": {}}}"}}'],
    ['invalid JSON, which the engine reports', '{"terraform": '],
  ])('in JSON: %s', (_, text) => {
    expect(scan(text, 'main.tf.json')).toBeUndefined();
  });

  it.each(['.main.tf', 'main.tf~', '#main.tf#', 'main.tf.bak', 'README.md'])(
    'an ignored file: %s',
    (name) => {
      expect(isConfigFile(name)).toBe(false);
      expect(scan('terraform {\n  cloud {}\n}', name)).toBeUndefined();
    },
  );
});

it('rejects brackets that are nested too deeply to check [T5.3]', () => {
  expect(scan(`locals {\n  a = ${'['.repeat(600)}\n}`)).toEqual({
    reason: 'InvalidConfiguration',
    message: 'main.tf: brackets are nested too deeply to be checked',
  });
});

it('scans a large file within the timeout', () => {
  const text = 'resource "x" "y" {\n  a = "${b}" # {\n}\n'.repeat(20_000);
  expect(scan(`${text}terraform {\n cloud {}\n}`)?.message).toContain('line 60002');
});
