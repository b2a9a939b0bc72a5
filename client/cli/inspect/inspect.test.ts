import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { KindName } from '../../../api/core/kind-descriptor.js';
import { ALL_KIND_NAMES } from '../../../api/kind-names.js';
import { GLOBAL_HUB_NAMESPACE, MIGRATION_NAME } from '../../../api/migration/names.js';
import { PLACEMENT_KIND_NAMES } from '../../../api/placement/kind-names.js';
import { DR_KIND_NAMES } from '../../../api/plan/kind-names.js';
import { sampleApproval, sampleCondition } from '../../../api/plan/testing/sample-runs.js';
import { IAC_ANNOTATIONS } from '../../../api/terraform/annotations.js';
import { TERRAFORM_KIND_NAMES } from '../../../api/terraform/kind-names.js';
import { CHANGE_CAUSE } from '../../../api/core/group.js';
import { formatObjectName, toKindArgument } from '../core/kind-words.js';
import { createTestCli } from '../testing/command-line.js';
import { FLOW_KIND, RESCUE_KIND, startMemoryCluster, type MemoryCluster } from '../testing/memory-cluster.js';
import { startCommand } from '../testing/run-command.js';

const { DRPlan: PLAN, DRPlanExecution: EXECUTION } = DR_KIND_NAMES;
const { TerraformRun: RUN, Workspace: WORKSPACE } = TERRAFORM_KIND_NAMES;
const PLACEMENT = PLACEMENT_KIND_NAMES.DRPlacementControl;

/** The required fields of each kind, without a status, as directly after a create. */
const SPECS: Record<string, object> = {
  DRPlan: { stages: [] },
  DRWorkflow: { actions: [] },
  DRPlanExecution: { planRef: 'web', operationType: 'Execute' },
  DRReport: { phase: 'Succeeded' },
  DRApplication: { namespaces: ['shop'], sites: ['east', 'west'] },
  TerraformRun: { workspaceRef: { name: 'network' } },
  Workspace: { source: { inline: {} } },
  DRPlacementControl: { drPolicyRef: { name: 'pair' }, placementRef: { name: 'web' } },
  ManagedClusterMigration: { from: 'hub-a', to: 'hub-b', includedManagedClusters: ['one'] },
};

let cluster: MemoryCluster;
beforeEach(async () => {
  cluster = await startMemoryCluster();
});
afterEach(() => cluster.close());

const start = (line: string) => startCommand(cluster.kubeconfig, line);
const drover = (line: string) => start(line).ended;
const json = async (line: string) => JSON.parse((await drover(`${line} -o json`)).out) as unknown;
const untilWatching = () => expect.poll(() => cluster.countWatches(), { timeout: 20_000 }).toBeGreaterThan(0);
function put(
  kind: KindName,
  name: string,
  content: { metadata?: object; spec?: object; status?: object } = {},
) {
  const namespace = kind === MIGRATION_NAME ? { namespace: GLOBAL_HUB_NAMESPACE } : {};
  cluster.put(kind, name, {
    ...content,
    metadata: { ...namespace, ...content.metadata },
    spec: { ...SPECS[kind.kind], ...content.spec },
  });
}

describe.each([...ALL_KIND_NAMES, FLOW_KIND, RESCUE_KIND])('$kind of $group', (kind) => {
  const [word, words] = [toKindArgument(kind.word), toKindArgument(kind.words)];
  beforeEach(() => {
    put(kind, 'chosen', { metadata: { labels: { team: 'a' } } });
    put(kind, 'other');
  });

  it.each(['get', 'describe', 'explain'])(
    '%s takes a kind or an object in every format [O12.1] [O12.2]',
    async (verb) => {
      for (const line of [`${word}/chosen`, `${words} chosen -o wide`, `${words} -A -l team=a`]) {
        const { code, out, err } = await drover(`${verb} ${line}`);
        expect(code, err).toBe(0);
        expect(out).toContain('chosen');
        expect(out).not.toMatch(/\bother\b|ViewFailed/);
      }
      const name = formatObjectName(kind, 'chosen');
      expect((await drover(`${verb} ${words} -o name`)).out).toBe(
        `${name}\n${formatObjectName(kind, 'other')}`,
      );
      const one =
        verb === 'explain'
          ? { object: { kind: kind.kind, name: 'chosen' } }
          : { kind: kind.kind, metadata: { name: 'chosen' } };
      expect(await json(`${verb} ${name}`)).toMatchObject(one);
      expect(parse((await drover(`${verb} ${words} -l team=a -o yaml`)).out)).toMatchObject({
        kind: 'List',
        items: [one],
      });
    },
    60_000,
  );

  it('watch follows the kind or an object until --timeout [O12.3] [O12.4]', async () => {
    const list = start(`watch ${words} -A -l team=a -o name --timeout 1h`);
    await expect.poll(list.out, { timeout: 20_000 }).toBe(formatObjectName(kind, 'chosen'));
    process.emit('SIGTERM');
    expect((await list.ended).code).toBe(130);
    expect(await drover(`watch ${word}/chosen --timeout 50ms`)).toMatchObject({
      code: 124,
      err: expect.stringContaining('timed out after 50ms') as string,
    });
  });

  it('completes kinds and names [O12.9]', async () => {
    const complete = async (...typed: string[]) => {
      const { program, out } = createTestCli();
      await program.parseAsync(['__complete', '--', '--kubeconfig', cluster.kubeconfig, ...typed], {
        from: 'user',
      });
      return out;
    };
    expect(await complete('get', words.slice(0, -1))).toContain(words);
    expect(await complete('explain', `${word}/ch`)).toEqual([`${word}/chosen`]);
    expect(await complete('get', words, '')).toEqual(['chosen', 'other']);
  });
});

it.each([
  ['placement failover ', 'x'],
  ['migration cancel ', 'x'],
  ['flow retry c', 'cache/x'],
  ['tf approve ', 'x'],
  ['tf watch x', 'x'],
  ['get --plan ', 'x'],
  ['describe cach', 'caches'],
])('completes "%s" [O12.9]', async (line, word) => {
  for (const kind of [PLACEMENT, MIGRATION_NAME, FLOW_KIND, RUN, PLAN]) put(kind, 'x');
  expect((await drover(`__complete -- --kubeconfig ${cluster.kubeconfig} ${line}`)).out).toBe(word);
});

describe('selecting objects', () => {
  it('prefers an object to a kind with the same name, unless -A or -l is passed [O12.1]', async () => {
    put(PLAN, 'runs');
    put(RUN, 'first');
    expect(await json('describe runs')).toMatchObject({ kind: 'DRPlan' });
    expect(await json('describe runs -A')).toMatchObject({ items: [{ kind: 'TerraformRun' }] });
  });

  it('finds a name in all namespaces, and suggests commands for the right one [O12.1]', async () => {
    put(PLAN, 'web', { metadata: { namespace: 'east' } });
    put(EXECUTION, 'web-1', { metadata: { namespace: 'east' } });
    put(EXECUTION, 'web-1', { metadata: { namespace: 'west' } });
    expect((await drover('explain web -A')).out).toContain('drover describe plan/web -n east');
    expect((await drover('get plan/web')).err).toContain('it exists in namespace east: pass -n east');
    expect(await drover('watch web-1 -A')).toMatchObject({
      code: 64,
      err: expect.stringContaining('-n west') as string,
    });
  });

  it('works for a user who may read only some kinds in one namespace [O12.1]', async () => {
    put(PLAN, 'web');
    cluster.forbidden = /drtriggers|customresource|v1alpha1\/dr/;
    expect((await drover('explain web')).code).toBe(0);
    const missing = await drover('explain wbe');
    expect(missing.code).toBe(3);
    expect(missing.err).toMatch(
      /execution or plan "wbe" not found[^]*did you mean "web"[^]*drtriggers.*Forbidden/,
    );
    expect((await drover('get caches')).err).toMatch(/unknown kind[^]*operators could not be listed/);
  });

  it.each([
    ['get plan/', 'is not of the form'],
    ['get plan/a b', 'is not of the form'],
    ['get planz', 'did you mean "plans"?'],
    ['tf get plans', 'expected one of workspaces, runs, run-tasks'],
    ['get plan/web -l a=b', '--selector cannot be combined with the name "web"'],
    ['get plans --plan web', '--plan applies only to executions'],
    ['get --watch', '--watch needs one kind'],
    ['watch plans --until Completed', '--until applies only to one placement'],
    ['watch plans --timeout soon', 'expected a duration such as 90s'],
    ['tf run network --no-watch --timeout 1m', '--timeout limits the watch'],
    ['run web --dry-run --run-mode Drill', 'previews only the run modes Planned and Emergency'],
    ['run web --dry-run --approver second', 'cannot be used with'],
  ])('rejects "%s" [O12.1]', async (line, message) => {
    expect(await drover(line)).toMatchObject({
      code: 64,
      out: '',
      err: expect.stringContaining(message) as string,
    });
  });

  it('filters runs by their owner, and adds the columns of kubectl with -o wide [O12.2]', async () => {
    put(RUN, 'first');
    put(RUN, 'second', { spec: { workspaceRef: { name: 'dns' } } });
    put(FLOW_KIND, 'hot', { spec: { size: 7 } });
    expect((await drover('tf get -w dns -o name')).out).toBe('terraformrun.iac.drover.dev/second');
    expect((await drover('flow get')).out).toMatch(/^NAME +STATUS +FLOW +TASK +AGE\ncache\/hot$/);
    expect((await drover('flow get -o wide')).out).toMatch(/AGE +SIZE\ncache\/hot +7$/);
  });

  it('keeps the released output of the groups [O12.2]', async () => {
    for (const kind of [PLACEMENT, MIGRATION_NAME, FLOW_KIND]) put(kind, 'x');
    expect(await json('placement get')).toMatchObject({ kind: 'List', items: [{ kind: PLACEMENT.kind }] });
    expect(await json('placement describe x')).toMatchObject({ object: { kind: PLACEMENT.kind } });
    expect(await json('migration get x')).toMatchObject({ kind: MIGRATION_NAME.kind });
    expect(await json('migration describe x')).toMatchObject({
      migration: { kind: MIGRATION_NAME.kind },
      clusters: {},
    });
    expect(await json('migration explain x')).toEqual([]);
    expect(await json('flow get cache/x')).toMatchObject({ kind: 'Cache' });
    expect((await drover('flow get pods')).code).toBe(3);
  });
});

describe('watching', () => {
  const ready = (status: 'True' | 'False', reason: string) => ({
    conditions: [sampleCondition('Ready', status, reason)],
  });

  it('prints a row per change of a kind, and repeats nothing after a broken watch [O12.3]', async () => {
    put(PLAN, 'web', { status: { phase: 'Ready' } });
    const watch = start('get plans --watch');
    await untilWatching();
    put(PLAN, 'web', { status: { phase: 'Ready', observedGeneration: 2 } });
    cluster.dropWatches();
    put(PLAN, 'mail', { status: { phase: 'Invalid' } });
    await untilWatching();
    cluster.remove(PLAN, 'mail');
    put(PLAN, 'web', { status: { phase: 'Executed' } });
    await expect.poll(watch.out).toContain('Executed');
    process.emit('SIGTERM');
    const { out, err } = await watch.ended;
    expect(out.split('\n').map((line) => line.split(/ +/, 2).join(' '))).toEqual([
      'NAME PHASE',
      'web Ready',
      'mail Invalid',
      'web Executed',
    ]);
    expect(err).toBe('plan mail was deleted');
  });

  it('prints the changes in the view of an object that has no end, until it is deleted [O12.3]', async () => {
    put(PLAN, 'web', { status: { phase: 'Invalid', ...ready('False', 'WorkflowNotFound') } });
    const watch = start('watch plan/web');
    await untilWatching();
    put(PLAN, 'web', { status: { phase: 'Ready', ...ready('True', 'Valid') } });
    cluster.remove(PLAN, 'web');
    const { code, out } = await watch.ended;
    expect(code).toBe(0);
    expect(out).toMatch(/plan web: Invalid[^]*WorkflowNotFound[^]*plan web: Ready/);
  });

  it('stops at a flow that waits for a user, unless --until-end is passed [O12.3]', async () => {
    put(FLOW_KIND, 'hot', {
      status: { conditions: [sampleCondition('Progressing', 'False', 'AwaitingRescue')] },
    });
    expect((await drover('explain cache/hot')).out).toMatch(/Next: +drover flow retry cache\/hot/);
    expect(await drover('flow watch hot -o name')).toMatchObject({ code: 5, out: 'cache.toys.example/hot' });
    await expect.poll(() => cluster.countWatches()).toBe(0);
    const watch = start('watch cache/hot --until-end -o json');
    await untilWatching();
    put(FLOW_KIND, 'hot', { status: { status: 'running', ...ready('True', 'Ready') } });
    const { code, out } = await watch.ended;
    expect([code, JSON.parse(out)]).toMatchObject([0, { status: { status: 'running' } }]);
  });

  it('does not report the wait that a request has answered as its result [O12.4]', async () => {
    put(FLOW_KIND, 'hot', { status: { conditions: [sampleCondition('Progressing', 'False', 'Paused')] } });
    const resume = start('flow resume cache/hot --watch');
    await untilWatching();
    put(FLOW_KIND, 'hot', { status: ready('True', 'Ready') });
    expect((await resume.ended).code).toBe(0);
  });
});

describe('explaining an approval', () => {
  it('suggests it only to a user who may approve [O9.2]', async () => {
    const approval = { ...sampleApproval(), excludeRequester: true };
    put(EXECUTION, 'web-1', {
      metadata: { annotations: { [ANNOTATIONS.requestedBy]: 'first' } },
      status: {
        phase: 'Pending',
        approval,
        conditions: [sampleCondition('Approved', 'Unknown', 'AwaitingApproval')],
      },
    });
    const explainAs = (username: string, ...groups: string[]) => {
      cluster.user = { username, groups };
      return json('explain web-1');
    };
    expect(await explainAs('second', 'on-duty')).toMatchObject({
      commands: [
        expect.stringMatching(/^drover approve web-1/),
        expect.stringMatching(/^drover reject web-1/),
      ],
      notes: [],
    });
    expect(await explainAs('third')).toMatchObject({
      commands: [expect.stringMatching(/^drover watch web-1/)],
    });
    await explainAs('first', 'on-duty');
    const { out } = await drover('explain web-1');
    expect(out).toContain('An approver must answer: first requested this execution and cannot approve it.');
    expect(out).toMatch(/Next: +drover watch web-1\n[^]*drover cancel web-1/);
    expect(out).not.toContain('drover approve');
  });

  it('follows the approval rules of a workspace [O9.2]', async () => {
    put(WORKSPACE, 'network', { spec: { approval: { excludeRequester: true } } });
    put(RUN, 'first', {
      metadata: { annotations: { [IAC_ANNOTATIONS.requestedBy]: 'requester' } },
      status: {
        phase: 'apply_pending',
        conditions: [sampleCondition('Progressing', 'False', 'ApprovalRequired')],
      },
    });
    expect((await drover('tf explain first')).out).toContain('drover tf approve first');
    cluster.user.username = 'requester';
    const { out } = await drover('tf explain first');
    expect(out).toContain('Another user must approve: requester requested this run.');
    expect(out).not.toContain('drover tf approve');
  });
});

describe('changing commands', () => {
  it.each([
    ['placement failover placement/x west', /west: outage$/],
    ['migration cancel migration/x', /^cancel: outage$/],
    ['migration run one --from hub-a --to hub-b', /^run: outage$/],
    ['flow pause cache/x', /^pause: outage$/],
    ['tf cancel x', /^cancel: outage$/],
    ['tf unlock x', /^unlock: outage$/],
  ])('"%s" records --reason as the change cause [O12.5]', async (line, cause) => {
    for (const kind of [PLACEMENT, MIGRATION_NAME, FLOW_KIND, RUN]) put(kind, 'x');
    put(WORKSPACE, 'x', { spec: { locked: true } });
    const { code, err } = await drover(`${line} --reason outage --yes`);
    expect(code, err).toBe(0);
    expect(cluster.writes.map(({ metadata }) => metadata.annotations?.[CHANGE_CAUSE])).toEqual([
      expect.stringMatching(cause),
    ]);
  });

  it('describe shows the change cause [O12.5]', async () => {
    put(PLACEMENT, 'x', { metadata: { annotations: { [CHANGE_CAUSE]: 'failover: \u001b[2Joutage' } } });
    expect((await drover('placement describe x')).out).toMatch(/\nChange cause: failover: outage$/);
  });

  it('tf override sends --reason as its comment [O12.5]', async () => {
    put(RUN, 'x', { status: { taskResults: [{ name: 'cost' }] } });
    expect((await drover('tf override x cost --yes')).code).toBe(64);
    expect((await drover('tf override x cost --reason agreed --yes')).code).toBe(0);
    expect(cluster.writes).toEqual([
      { metadata: { annotations: { 'iac.drover.dev/override': 'cost agreed' } } },
    ]);
  });

  it('run --dry-run creates a preview of the run mode without confirmation, and watches it [O12.10]', async () => {
    put(PLAN, 'web', { status: { phase: 'Executed' } });
    put(EXECUTION, 'check', { status: { phase: 'Failed', reason: 'PreviewProblems' } });
    expect((await drover('run web --dry-run --run-mode Emergency --name check')).code).toBe(1);
    expect(cluster.writes).toMatchObject([{ spec: { runMode: 'Preview', previewOf: 'Emergency' } }]);
  });
});

it('version prints the version of the CLI even if the cluster cannot be read [O12.8]', async () => {
  expect(await drover('version --client')).toEqual({ code: 0, out: 'client: 1.2.3', err: '' });
  expect(await drover('version')).toMatchObject({ code: 3, out: 'client: 1.2.3' });
  const { program, codes, out } = createTestCli();
  await program.parseAsync(['version', '--data-dir', '/nonexistent', '-o', 'json'], { from: 'user' });
  expect([codes, JSON.parse(out.join(''))]).toEqual([[0], { client: { version: '1.2.3' } }]);
});
