/** The released chart, the release workflow, the bake file and the docs all name the same image. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { setImageRepository, validateRepository } from './chart.js';

const read = (path: string): string => readFileSync(path, 'utf8');
const { version } = JSON.parse(read('package.json')) as { version: string };

it('a released chart differs from the source only in its image repository', () => {
  const source = read('deploy/chart/values.yaml');
  const released = setImageRepository(source, 'ghcr.io/example/drover');
  expect(parse(released)).toMatchObject({ image: { repository: 'ghcr.io/example/drover', tag: '' } });
  expect(released.replace('ghcr.io/example/drover', 'drover')).toBe(source);
});

it('rejects a repository with a tag, a digest or uppercase letters', () => {
  for (const name of ['drover', 'ghcr.io/example/drover', 'localhost:5000/drover'])
    expect(validateRepository(name)).toBeUndefined();
  for (const name of ['', 'drover:1', 'ghcr.io/Example/drover', 'ghcr.io/example/drover@sha256:00'])
    expect(validateRepository(name)).toContain(`"${name}" is not an image repository`);
});

it('the workflow gives the chart the repository that it pushes to, and tags the image without the v', () => {
  const workflow = read('.github/workflows/release.yaml');
  expect(workflow).toMatch(/echo "IMAGE=\S+" >>"\$GITHUB_ENV"[^]*npm run release -- .*--image "\$IMAGE"/);
  expect(workflow).toMatch(/VERSION="\$\{GITHUB_REF_NAME#v\}"/);
  expect(read('deploy/docker-bake.hcl')).toMatch(/tags += \["\$\{IMAGE\}:\$\{VERSION\}"\]/);
});

it.each([
  'docs/operate/install.md',
  'docs/operate/install-manifests.md',
  'docs/dev/releasing.md',
  'deploy/docker-bake.hcl',
  'deploy/terraform/Dockerfile',
])('%s uses the package version in image tags and release file names', (path) => {
  const named = [...read(path).matchAll(/(?:drover(?:-terraform)?[:-]|VERSION=)(v?\d+\.\d+\.\d+)/g)];
  expect([...new Set(named.map(([, tag]) => tag))]).toEqual([version]);
});
