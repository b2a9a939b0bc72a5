/** Commits apply in the order of their pushes (T24.11, T24.12). */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { isTerminalRunPhase } from '../../api/terraform/run-ends.js';
import { pollFor } from '../support/poll.js';
import { unique } from '../support/stack.js';
import { createGitProject, openGitSite, type GitProject, type GitSite } from './support/git-projects.js';

let site: GitSite;
beforeAll(async () => {
  site = await openGitSite('tf-order');
}, 600_000);
afterAll(() => site.close());

/** Each apply of another version appends it to a file, so the order does not rest on what Drover reports. */
async function createVersioned(vcs = {}) {
  const log = join(site.folder, unique('applied'));
  const version = (n: number) => ({
    'infra/main.tf': `resource "terraform_data" "a" {\ntriggers_replace = ${n}\nprovisioner "local-exec" { command = "echo ${n} >>${log}" }\n}`,
  });
  const project = await createGitProject(site, version(0), { workdir: 'infra', vcs });
  const applied = async () => (await readFile(log, 'utf8')).trim().split('\n').map(Number);
  return { ...project, version, applied };
}

it('a manual run that has overtaken queued pushes is not undone, and a rollback on purpose works [T24.11] [T23.9]', async () => {
  const project = await createVersioned();
  await project.git('tag', 'main');
  await project.lock(true);
  const runs = [
    await site.tf.start(project.name),
    await project.push(project.version(1)),
    await project.push(project.version(2)),
  ];
  await project.lock(false);
  expect(await Promise.all(runs.map(site.tf.ended))).toMatchObject([
    { phase: 'applied' },
    { phase: 'cancelled', reason: 'Superseded' },
    { phase: 'planned_and_finished' },
  ]);
  await project.apply({ vcs: { commit: project.first } });
  expect(await project.applied()).toEqual([2, 0]);
});

it('a queued push is cancelled by a newer one, and by a change of the branch [T24.12]', async () => {
  const project = await createVersioned({ supersede: true });
  await project.git('branch', 'stable');
  await project.lock(true);
  const [older, newer] = [await project.push(project.version(1)), await project.push(project.version(2))];
  expect(await site.tf.ended(older)).toMatchObject({ phase: 'cancelled', reason: 'Superseded' });
  await site.tf.change('Workspace', project.name, { configuration: { git: { ref: 'stable' } } });
  expect(await site.tf.ended(newer)).toMatchObject({ phase: 'cancelled', reason: 'BranchChanged' });
});

it('a queued push is cancelled when spec.vcs is removed [T24.12]', async () => {
  const project = await createVersioned();
  await project.lock(true);
  const run = await project.push(project.version(1));
  await site.tf.change('Workspace', project.name, { vcs: null });
  expect(await site.tf.ended(run)).toMatchObject({ phase: 'cancelled', reason: 'BranchChanged' });
});

it('a tag does not stand in for a deleted branch [T23.9]', async () => {
  const project = await createVersioned();
  await project.git('branch', '--move', 'trunk');
  await project.git('tag', 'main');
  expect(await site.tf.ended(await site.tf.start(project.name))).toMatchObject({
    phase: 'failed',
    reason: 'FetchFailed',
  });
});

it('a webhook that is ahead of the branch still starts its run [T24.1]', async () => {
  const project = await createVersioned();
  await project.git('checkout', '--quiet', '--detach');
  const commit = await project.commit(project.version(1));
  await project.announce(commit);
  await site.tf.untilWorkspace(project.name, ({ status }) => status.vcs.expected?.commit === commit);
  await project.git('branch', '--force', 'main');
  expect((await site.tf.ended(await project.runOf(commit))).phase).toBe('applied');
});

const step = fc.record({
  verb: fc.constantFrom(
    'push',
    'push',
    'push',
    'unrelated',
    'force-push',
    'tag',
    'manual',
    'manual',
    'lock',
    'unlock',
    'redeliver',
  ),
  webhook: fc.constantFrom('awaited', 'awaited', 'sent', 'late'),
  pick: fc.nat(),
});

/** Waits until nothing runs. A user rejects the plans of commits that a force-push has removed. */
const settle = (project: GitProject) =>
  pollFor('all runs to end', async () => {
    const open = (await project.listRuns()).filter(({ status }) => !isTerminalRunPhase(status?.phase));
    for (const { metadata, status } of open)
      if (status?.acknowledge?.[0]?.word === 'CommitRemoved')
        await site.cli('reject', metadata.name, '--yes');
    return open.length === 0;
  });

it(
  'generated histories apply in order, and end at the newest push [T24.2] [T24.11]',
  { timeout: 3_600_000 },
  async () => {
    const flags = fc.record({ supersede: fc.boolean(), locked: fc.boolean() });
    const appliesInOrder = fc.asyncProperty(
      fc.array(step, { minLength: 5, maxLength: 10 }),
      flags,
      async (steps, { supersede, locked }) => {
        const project = await createVersioned({ supersede });
        const [commits, late] = [[project.first], [] as string[]];
        let newest = 0;
        await project.lock(locked);
        for (const { verb, webhook, pick } of [{ verb: 'push', webhook: 'sent', pick: 0 }, ...steps]) {
          const earlier = commits[pick % commits.length];
          if (verb === 'manual') await site.tf.start(project.name);
          else if (verb === 'lock' || verb === 'unlock') await project.lock(verb === 'lock');
          else if (verb === 'tag') await project.git('tag', '--force', 'main', earlier);
          else if (verb === 'redeliver') await project.announce(earlier);
          else {
            // The branch moves in one step, as it does on a host.
            await project.git(
              'checkout',
              '--quiet',
              '--detach',
              verb === 'force-push' ? earlier : 'refs/heads/main',
            );
            const commit = await project.commit(
              verb === 'unrelated' ? { notes: String(commits.length) } : project.version((newest += 1)),
            );
            await project.git('update-ref', 'refs/heads/main', commit);
            commits.push(commit);
            if (webhook === 'late') late.unshift(commit);
            else await project.announce(commit);
            if (webhook === 'awaited') await project.seen(commit);
          }
        }
        await project.lock(false);
        for (const commit of late) await project.announce(commit);
        await project.seen(commits.at(-1));
        await settle(project);
        const applied = await project.applied();
        const ends = JSON.stringify(
          (await project.listRuns()).map(({ spec, status }) => [
            commits.indexOf(spec.vcs?.commit),
            status.reason,
          ]),
        );
        expect([applied, applied.at(-1)], ends).toEqual([applied.toSorted((a, b) => a - b), newest]);
        await site.tf.remove(project.name);
      },
    );
    await fc.assert(appliesInOrder, {
      numRuns: Number(process.env.DROVER_MODEL_CASES ?? 6),
      endOnFailure: true,
    });
  },
);
