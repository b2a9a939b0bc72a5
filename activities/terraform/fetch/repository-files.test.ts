import { expect, it } from 'vitest';
import { selectRepositoryFiles } from './repository-files.js';
import { createInMemoryFile as file } from './source.js';

it.each([
  ['../net.terraform', 'net.terraform', true],
  ['../${var.stack}', 'net', true],
  ['terraform.tfstate.d/${var.stack}', 'app/terraform.tfstate.d/net', true],
  ['../net', 'app', false],
  ['../net', 'app/.terraform/modules/m', false],
  ['../net', 'other', false],
])('with a path to %s, a state in %s is noted: %s [T23.7]', async (named, folder, isNoted) => {
  const { notes } = await selectRepositoryFiles(
    [file('app/main.tf', `path = "${named}/terraform.tfstate"`), file(`${folder}/terraform.tfstate`, '{}')],
    { workdir: 'app' },
    { maxBytes: 1e6 },
  );
  expect(notes.unreadable !== undefined).toBe(isNoted);
});
