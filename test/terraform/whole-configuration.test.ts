/** The engine sees what it would see in a clone, or the run stops (T5.7, T6.7, T23). */
import { execFile } from 'node:child_process';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findEngines } from '../../runtime/terraform/engines.js';
import { createGitRepository } from '../../demo/git-server.js';
import { withCachedEngines } from '../../local/binaries/engines.js';
import { createGitProject, openGitSite, type GitProject, type GitSite } from './support/git-projects.js';

let site: GitSite;
beforeAll(async () => {
  site = await openGitSite('tf-files');
}, 600_000);
afterAll(() => site.close());

const DB = 'resource "terraform_data" "db" {}';
const LARGE = 'x'.repeat(700_000);

/** Starts a run that must wait for this acknowledgment. @returns why */
async function expectHeld({ name }: GitProject, word: string, answer: 'approve' | 'reject' = 'reject') {
  const { tf, cli } = site;
  const run = await tf.start(name);
  const { acknowledge } = await tf.until(run, (status) => status.acknowledge !== undefined);
  expect(acknowledge).toMatchObject([{ word }]);
  await cli(answer, run, '--yes', ...(answer === 'approve' ? ['--ack', word] : []));
  expect((await tf.ended(run)).phase).toBe(answer === 'approve' ? 'applied' : 'cancelled');
  return acknowledge[0].why;
}

it.each([
  ['README.md', 'correct spec.workdir'],
  ['terragrunt.hcl', 'does not run Terragrunt'],
])('a workdir with only %s fails, although Drover adds a file [T5.7]', async (file, fix) => {
  const project = await createGitProject(
    site,
    { [`a/${file}`]: '', 'b/main.tf': DB },
    { workdir: 'a', overrideBackend: true },
  );
  expect(await project.apply()).toMatchObject({
    reason: 'InvalidConfiguration',
    message: expect.stringContaining(fix),
  });
});

it('a committed state file holds the first plan [T6.7]', async () => {
  const project = await createGitProject(site, { 'main.tf': DB, 'terraform.tfstate': '{}' });
  expect(await expectHeld(project, 'EmptyState')).toContain('terraform.tfstate');
});

it('a plan that exceeds maxAutoDestroy waits [T6.7]', async () => {
  const things = (count: number) => ({ 'main.tf': `resource "terraform_data" "a" { count = ${count} }` });
  const project = await createGitProject(site, things(3), { maxAutoDestroy: 1 });
  await project.apply();
  await project.commit(things(2));
  expect(await project.apply()).toMatchObject({ phase: 'applied', changesDestroy: 1 });
  await project.commit(things(0));
  expect(await expectHeld(project, 'DestroyLimit', 'approve')).toContain('destroys 2 resources');
});

it('only the first plan with converted line endings waits [T23.7]', async () => {
  const project = await createGitProject(site, {
    'main.tf': 'output "o" { value = file("a.ps1") }',
    'a.ps1': 'a\n',
  });
  await project.apply();
  await project.commit({ '.gitattributes': '*.ps1 text eol=crlf' });
  expect(await expectHeld(project, 'CheckoutChanged', 'approve')).toContain('a.ps1');
  await project.commit({ 'a.ps1': 'b\n' });
  expect((await project.apply()).outputs).toEqual({ o: JSON.stringify('b\r\n') });
});

it('a state file in a used path holds a plan that destroys [T6.7]', async () => {
  const main = 'resource "terraform_data" "a" { count = length(fileset("../envs", "*.tfstate")) }';
  const project = await createGitProject(
    site,
    { 'infra/main.tf': main, 'envs/a.tfstate': '{}' },
    { workdir: 'infra' },
  );
  await project.apply();
  await project.git('mv', 'envs/a.tfstate', 'envs/terraform.tfstate');
  await project.commit({});
  expect(await expectHeld(project, 'FilesOmitted')).toContain('envs/terraform.tfstate');
});

/** No literal spells out the directory, and each address has the name and the content of a file. */
const READS_ALL = `
locals { site = join("/", [dirname(abspath(path.module)), lower("SITE")]) }
resource "terraform_data" "file" {
  for_each = toset([for name in fileset(local.site, "**") : "\${name} \${filemd5("\${local.site}/\${name}")}"])
}`;

it('omitted files hold a plan that destroys [T23.5] [T6.7]', async () => {
  const project = await createGitProject(
    site,
    { 'infra/main.tf': READS_ALL, 'site/film': `${LARGE}.` },
    { workdir: 'infra' },
  );
  await project.apply();
  await project.commit({ 'data/sample': LARGE });
  expect(await expectHeld(project, 'FilesOmitted')).toMatch(/"site\/".*\.terraformignore/);
});

const repositories = fc.record({
  files: fc.dictionary(
    fc.constantFrom(
      'a.txt',
      'b.ps1',
      '.hidden',
      'deep/er/c.txt',
      'with space.txt',
      'ü.txt',
      `${'long/'.repeat(24)}d.ps1`,
    ),
    fc.constantFrom('', 'one\ntwo\n', 'one\r\ntwo\r\n', '$Id$ $Format:%H$\n', '\0\n'),
    { minKeys: 1 },
  ),
  attributes: fc.subarray([
    '* text=auto',
    '*.ps1 text eol=crlf',
    '*.txt ident',
    '*.txt export-subst',
    'deep export-ignore',
  ]),
  attributesIn: fc.constantFrom('.', 'site'),
  links: fc.subarray(['../shared/file.ps1', '../shared', 'link-0', '../../outside'], { maxLength: 2 }),
  hasSubmodule: fc.boolean(),
  unrelated: fc.constantFrom('none', 'fits', 'ignored', 'omitted'),
});

type Shape = typeof repositories extends fc.Arbitrary<infer T> ? T : never;

async function buildProject({ files, attributes, attributesIn, links, hasSubmodule, unrelated }: Shape) {
  const project = await createGitProject(
    site,
    {
      ...Object.fromEntries(Object.entries(files).map(([path, text]) => [`site/${path}`, text])),
      'infra/main.tf': READS_ALL,
      'shared/file.ps1': 'shared\n',
      [`${attributesIn}/.gitattributes`]: attributes.join('\n'),
      'data/large': LARGE.repeat({ none: 0, fits: 1, ignored: 2, omitted: 2 }[unrelated]),
      '.terraformignore': unrelated === 'ignored' ? 'data/' : '',
    },
    { workdir: 'infra' },
  );
  for (const [index, target] of links.entries())
    await symlink(target, join(project.tree, `site/link-${index}`));
  if (hasSubmodule) {
    const { commit } = await createGitRepository(site.folder, `team/${project.name}-sub`);
    await commit({ ...files, '.gitattributes': '*.txt text eol=crlf' });
    await project.git(
      '-c',
      'protocol.file.allow=always',
      'submodule',
      'add',
      `../${project.name}-sub`,
      'site/sub',
    );
  }
  // It does not apply to files that are tracked already.
  await project.commit({ '.gitignore': '*.txt' });
  return project;
}

/** @returns the planned addresses, without that of git's own file in a submodule, or undefined if the engine fails */
async function planInClone({ git, tree }: GitProject) {
  await git(
    '-c',
    'protocol.file.allow=always',
    'clone',
    '--quiet',
    '--recurse-submodules',
    tree,
    `${tree}-clone`,
  );
  const { path } = (await findEngines(await withCachedEngines(process.env))).engines.find(
    ({ name }) => name === 'terraform',
  )!;
  const options = { cwd: `${tree}-clone/infra`, env: { HOME: tree, CHECKPOINT_DISABLE: '1' } };
  const planned = await promisify(execFile)(path, ['plan', '-json'], options).catch(() => undefined);
  const lines = planned?.stdout
    .split('\n')
    .filter((line) => line.includes('"planned_change"') && !line.includes('sub/.git '));
  return lines
    ?.map((line) => (JSON.parse(line) as { change: { resource: { addr: string } } }).change.resource.addr)
    .sort();
}

it(
  'plans generated repositories as the engine does in a clone [T23.4] [T23.5] [T23.7]',
  { timeout: 3_600_000 },
  async () => {
    let compared = 0;
    const matchesClone = fc.asyncProperty(repositories, async (shape) => {
      const project = await buildProject(shape);
      const [bare, { phase, resources = [], message }] = await Promise.all([
        planInClone(project),
        project.apply({ type: 'plan_only' }),
      ]);
      expect(
        phase === 'success' ? resources.map((row) => row.resourceAddress).sort() : undefined,
        message,
      ).toEqual(bare);
      compared += bare?.length ?? 0;
    });
    await fc.assert(matchesClone, {
      numRuns: Number(process.env.DROVER_MODEL_CASES ?? 15),
      endOnFailure: true,
    });
    expect(compared).toBeGreaterThan(0);
  },
);
