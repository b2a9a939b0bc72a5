import { expect, it } from 'vitest';
import { resolveSubmoduleUrl } from './submodules.js';

it.each([
  ['../modules.git', 'https://git.example.test:8443/team/modules.git'],
  ['../../other/modules', 'https://git.example.test:8443/other/modules'],
  ['./inner', 'https://git.example.test:8443/team/infra.git/inner'],
  ['https://someone@other.example.test/a.git', 'https://other.example.test/a.git'],
  ['git@git.example.test:team/a.git', 'https://git.example.test:8443/team/a.git'],
  ['ssh://git@git.example.test:2222/team/a.git', 'https://git.example.test:8443/team/a.git'],
  ['git@other.example.test:team/a.git', undefined],
  ['https://someone:secret@git.example.test/a.git', undefined],
  ['http://git.example.test/a.git', undefined],
  ['file:///srv/a.git', undefined],
  ['/srv/a.git', undefined],
])('resolves the submodule URL %s to %s [T5.2]', (written, expected) => {
  expect(resolveSubmoduleUrl(written, 'https://git.example.test:8443/team/infra.git')).toBe(expected);
});

it.each([
  ['../a.git', 'git@git.example.test:team/infra.git', 'git@git.example.test:team/a.git'],
  ['../a.git', 'ssh://git@git.example.test:2222/team/infra', 'ssh://git@git.example.test:2222/team/a.git'],
  ['git@git.example.test:b/a.git', 'git@git.example.test:team/infra.git', 'git@git.example.test:b/a.git'],
  ['git@other.example.test:b/a.git', 'git@git.example.test:team/infra.git', undefined],
])('resolves the submodule URL %s of %s to %s [T23.1]', (written, parent, expected) => {
  expect(resolveSubmoduleUrl(written, parent)).toBe(expected);
});
