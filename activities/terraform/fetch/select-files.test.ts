import { expect, it } from 'vitest';
import { findUsedPaths, mayDownloadModules } from './references.js';
import { fitRepository } from './select-files.js';
import { createInMemoryFile, type SourceEntry } from './source.js';

const files = (texts: Record<string, string>): SourceEntry[] =>
  Object.entries(texts).map(([path, text]) => createInMemoryFile(path, text));
const link = (path: string, target: string): SourceEntry => ({ path, kind: 'symlink', target });
const many = (folder: string, count: number): SourceEntry[] =>
  Array.from({ length: count }, (_, index) => createInMemoryFile(`${folder}${index}.txt`, 'x'));
const workdir = 'envs/prod';

it('finds modules, files, var-files and link targets, through other modules [T23.5] [T24.3]', async () => {
  const entries = [
    ...files({
      'envs/prod/main.tf':
        'module "a" {\n source = "../../modules/a"\n}\nlocals { x = file("../../policies/${var.x}.json") }',
      'shared/linked.tf': 'module "c" { source = "../../modules/c" }',
      'modules/a/main.tf.json': '{"module":{"b":{"source":"../b/"}}}',
      'modules/b/main.tf':
        'locals { x = file("${path.module}/../../scripts/run.sh")\n y = "../../../outside" }',
      'modules/unused/main.tf': 'module "d" { source = "../d" }',
    }),
    link('envs/prod/linked.tf', '../../shared/linked.tf'),
  ];
  const used = await findUsedPaths(entries, { workdir, varFiles: ['../../vars/prod.tfvars'] });
  expect(used.filter((path) => !/(^|\/)\./.test(path)).sort()).toEqual([
    'envs/prod',
    'modules/a',
    'modules/b',
    'modules/c',
    'policies',
    'scripts/run.sh',
    'shared/linked.tf',
    'vars/prod.tfvars',
  ]);
});

it('keeps a repository whole if it fits [T23.5]', async () => {
  const entries = [...files({ 'envs/prod/main.tf': '' }), ...many('web/', 9999)];
  expect(await fitRepository(entries, { workdir }, 10_000)).toEqual({ entries });
});

it('drops the largest unused directory, but no used one even if it is larger [T23.5]', async () => {
  const main = files({
    'envs/prod/main.tf': 'locals { x = fileset("../../site", "*") }',
    '.terraform-version': '',
  });
  const kept = [...main, ...many('site/', 7000), ...many('docs/', 10)];
  const { entries, omitted } = await fitRepository([...kept, ...many('', 4000)], { workdir }, 10_000);
  expect(entries.map(({ path }) => path)).toEqual(kept.map(({ path }) => path));
  expect(omitted).toMatch(/^left out "\.\/\*", .*\.terraformignore/);
});

it('fails if the used files do not fit [T23.5]', async () => {
  await expect(fitRepository(many('envs/prod/', 10_001), { workdir }, 10_000)).rejects.toThrow(
    /10001 bytes.*\.terraformignore/,
  );
});

it.each([
  [
    'module "a" { source = "../a" }\nterraform { required_providers { a = { source = "hashicorp/a" } } }',
    false,
  ],
  ['resource "a" "b" { source = "https://example.test/a" }', false],
  ['module "a" { source = "git::https://git.example.test/a.git" }', true],
  ['module "a" { source = "team/a/aws" }', true],
  ['module "a" { source = local.source }', true],
])('%j may download modules: %s [T23.3]', async (text, expected) => {
  expect(await mayDownloadModules(files({ 'a/main.tf': text }))).toBe(expected);
});
