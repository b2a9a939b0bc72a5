/**
 * Generated weeks on a standby, with the real engine and git (T14.5). A twin workspace gets the same commits without the
 * failover. `DROVER_MODEL_CASES` and `DROVER_MODEL_SEED` choose the histories.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { condition, poll, unique } from '../support/stack.js';
import { createGitProject, openGitSite, type GitProject, type GitSite } from './support/git-projects.js';
import { createRecoveryHelpers, failover, STANDBY } from './support/recoveries.js';
import { createRandom } from '../faults/random.js';

const CASES = Number(process.env.DROVER_MODEL_CASES ?? 2);
const SEED = Number(process.env.DROVER_MODEL_SEED ?? 1);

let site: GitSite;
let dr: ReturnType<typeof createRecoveryHelpers>;
beforeAll(async () => {
  site = await openGitSite('tf-histories');
  dr = createRecoveryHelpers(site.stack);
}, 600_000);
afterAll(() => site.close());

interface Team {
  project: GitProject;
  /** Commits and announces files. @returns the run of the push */
  push: (files: Record<string, string>) => Promise<string>;
}

const expectEnd = async (run: string, phases: string[]) => {
  const status = await site.tf.ended(run);
  expect(phases, `${run}: ${status.message}`).toContain(status.phase);
  return status;
};
const SUCCESS = ['applied', 'planned_and_finished'];
const thing = (name: string, body = '') => ({
  [`${name}.tf`]: `resource "terraform_data" "${name}" {\n${body}\n}`,
});

const EVENTS: Record<string, (team: Team, id: string) => Promise<unknown>> = {
  readme: async ({ push }, id) => expectEnd(await push({ 'README.md': id }), SUCCESS),
  release: async ({ push }, id) => expectEnd(await push(thing(id)), ['applied']),
  async pullRequest({ project }, id) {
    await project.git('checkout', '--quiet', '-B', id);
    const sha = await project.commit(thing(id));
    await project.git('checkout', '--quiet', 'main');
    const sides = { head: { ref: id, sha, repo: { id: 1 } }, base: { ref: 'main', repo: { id: 1 } } };
    await project.deliver('pull_request', {
      action: 'opened',
      pull_request: { number: 7, state: 'open', ...sides },
    });
    expect(await expectEnd(await project.runOf(sha), ['success'])).toMatchObject({
      changesDestroy: 0,
      keptVariables: [{ use: 'Used' }],
    });
  },
  async trigger({ project }) {
    const source = await site.tf.workspace('resource "terraform_data" "source" {}');
    await site.tf.create('RunTrigger', source, { source: { name: source }, target: { name: project.name } });
    await poll(
      () => site.tf.get('RunTrigger', source),
      (trigger) => condition(trigger, 'Ready')?.status === 'True',
    );
    const { triggers = [] } = await expectEnd(await site.tf.start(source), ['applied']);
    await expectEnd(triggers[0]?.targetRun ?? 'no run', SUCCESS);
  },
  async drift({ project }) {
    expect(await project.apply({ type: 'drift_check' })).toMatchObject({
      phase: 'success',
      keptVariables: [{ use: 'Used' }],
    });
  },
  async kill({ push }, id) {
    const mark = `${site.folder}/${id}`;
    const run = await push(
      thing(
        id,
        `provisioner "local-exec" { command = "test -e ${mark} || { touch ${mark}; kill -9 $PPID; }" }`,
      ),
    );
    await expectEnd(run, ['apply_unknown']);
    const { planDigest = '' } = await site.tf.until(
      `${run}-reconcile`,
      ({ phase }) => phase === 'apply_pending',
    );
    await site.tf.annotate('TerraformRun', `${run}-reconcile`, {
      'iac.drover.dev/approve': `${planDigest} ack=InDoubt`,
    });
    await expectEnd(`${run}-reconcile`, ['applied']);
  },
};

/** Every kind of event occurs in a history with a probability of two in three, in any order. */
function generateHistory(seed: number): string[] {
  const random = createRandom(seed);
  return Object.keys(EVENTS)
    .map((name) => ({ name, rank: random.next() }))
    .filter(({ rank }) => rank < 2 / 3)
    .sort((one, other) => one.rank - other.rank)
    .map(({ name }) => name);
}

describe.concurrent('a failover', () => {
  const histories = Array.from({ length: CASES }, (_, index) => generateHistory(SEED + index).join(', '));
  it.for(histories)(
    'survives %s, and its revert leaves what a twin has [T14.5]',
    { timeout: 600_000 },
    async (history, { expect: expectHere }) => {
      const project = await createGitProject(site, { 'main.tf': STANDBY }, { vcs: { paths: ['**'] } });
      await project.apply();
      const over = await dr.run([failover(project.name)]);
      const standby = await dr.readIds(project.name);
      expect(Object.keys(standby)).toEqual(['db', 'net']);
      for (const name of history.split(', ').filter(Boolean)) {
        await EVENTS[name](
          { project, push: (files) => project.push(files) },
          unique('r').replaceAll('-', '_'),
        );
        expect(await dr.readIds(project.name), `after ${name}`).toMatchObject(standby);
      }
      expect(condition(await dr.revert(over), 'FullyReverted')?.status).toBe('True');
      const { configuration } = (
        await site.tf.untilWorkspace(project.name, ({ status }) => !status?.keptVariables)
      ).spec;
      const twin = await site.tf.workspace('', { configuration, serviceAccountName: 'git' });
      await expectEnd(await site.tf.start(twin), ['applied']);
      expectHere(await dr.listResources(project.name)).toEqual(await dr.listResources(twin));
    },
  );
});
