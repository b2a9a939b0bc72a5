import { describe, expect, it } from 'vitest';
import { buildView } from '../../view-models.js';
import { at, sampleAction, sampleStage } from '../testing/sample-runs.js';
import { validatePlan, validateWorkflow } from '../validate/index.js';
import { checkMove, findRestartedSite } from './moves.js';
import { APPLICATION_TYPE } from './names.js';
import { buildMoveDefinitions } from './plans.js';
import { checkNamespaceClaim, judgeApplication } from './ready.js';
import { listUnjoinedRisks } from './rejoin.js';
import { canMoveAgain, listRestartRisks, listOverwriteRisks, listNewMoves, recordMove } from './runs.js';
import { applicationStatusSchema, type DRApplicationStatus as Status } from './schema.js';
import { recordSurvey } from './survey.js';
import { validateApplication } from './validate.js';

const SPEC = {
  serviceAccountName: 'dr',
  namespaces: ['shop'],
  sites: ['a', 'b'],
  approvers: { users: ['ana'] },
};
const shop = (status = {}, spec = {}, metadata = {}) => ({
  ...APPLICATION_TYPE,
  metadata: { name: 'shop', namespace: 'dr', creationTimestamp: at(0), ...metadata },
  spec: { ...SPEC, ...spec },
  status,
});

/** A negative count stands for an unready workload. */
function site(name: string, counts: Record<string, number>, { gaps = [], tag = '1' } = {}) {
  const workloads = Object.entries(counts).map(([workload, count]) => ({
    namespace: 'shop',
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    name: workload,
    replicas: Math.abs(count),
    ready: count >= 0,
    images: [`registry.${name}/${workload}:${tag}`],
  }));
  const contents = { workloads, cronJobs: [], autoscalers: [], claims: [], entryPoints: [] };
  const running = workloads.filter(({ replicas }) => replicas > 0).map((one) => one.name);
  return { site: name, server: `https://${name}`, survey: { contents, running, pods: [], gaps } };
}
const silent = (name: string) => ({ site: name, state: 'Silent', message: 'timeout' });
const IDLE = { db: 0, web: 0 };
const LIVE = { db: 1, web: 3 };
const PART = { db: 0, web: 1 };

function survey(status: Status, minute: number, a, b = site('b', IDLE), more = {}) {
  const next = recordSurvey(status, { readings: [a, b], startedAt: at(60 * minute), ...more });
  expect(applicationStatusSchema.safeParse(next).error).toBeUndefined();
  return next;
}
const HEALTHY = survey({}, 0, site('a', LIVE));
const countsOf = ({ inventory }: Status) =>
  Object.fromEntries(
    inventory.workloads.map(({ name, replicas, ready }) => [name, ready ? replicas : 0 - replicas]),
  );
const gapsOf = ({ gaps = [] }: Status) => gaps.map(({ reason, subject }) => `${reason} ${subject}`);

const STEPS: Record<string, string> = { stop: 'Workloads', data: 'Approval', start: 'Workloads' };
function move(status: Status, to: string, phase: string, steps = {}, spec = {}, more = {}) {
  const record = {
    to,
    name: `run-${to}`,
    operationType: spec.operationType ?? 'Execute',
    phase,
    startTime: at(600),
  };
  const stageStatuses = Object.entries(steps).map(([name, own]) => ({
    ...sampleStage(name, [sampleAction(name, 0, 1, { type: STEPS[name], ...(own as object) })]),
    phase: own.phase ?? 'Succeeded',
  }));
  const run = {
    metadata: {},
    spec: { operationType: 'Execute', ...spec },
    status: { phase, stageStatuses, ...more },
  };
  return recordMove(shop(status), record, run);
}
const allowed = (status: Status) => ['a', 'b'].filter((to) => checkMove(shop(status), to) === undefined);

describe('the plans of an application', () => {
  const data = [
    { name: 'files', covers: ['PersistentVolumeClaim/files'] },
    { name: 'cache', covers: ['StatefulSet/cache'], disposable: true },
    { name: 'logs', covers: ['shop/PersistentVolumeClaim/logs'] },
    { name: 'db', covers: ['Cluster/db'], workflowRef: { name: 'promote' } },
  ];
  const promote = { spec: { actions: [{ name: 'wait', type: 'Wait', wait: { duration: '1s' } }] } };

  it.each([{}, { data, exclude: ['Deployment/debug'], objectives: { rto: '15m' } }, { traffic: [] }])(
    'are valid without a warning, also if a workflow reads neither site: %j [O13.1]',
    (spec) => {
      const { plans, workflows } = buildMoveDefinitions(shop({}, spec));
      const lookup = (_, name) => workflows.find(({ metadata }) => metadata.name === name) ?? promote;
      expect(validateApplication(shop({}, spec))).toEqual([]);
      expect([
        ...workflows.flatMap((one) => validateWorkflow(one)),
        ...plans.flatMap((one) => validatePlan(one, lookup)),
      ]).toEqual([]);
    },
  );

  it('ask once for adjacent manual entries, and leave alone what a workflow covers [O13.1]', () => {
    const { plans, workflows } = buildMoveDefinitions(shop({}, { data, exclude: ['Deployment/debug'] }));
    expect(plans.map(({ metadata, spec }) => [metadata.name, spec.reversedBy])).toEqual([
      ['shop-to-a', ['shop-to-b']],
      ['shop-to-b', ['shop-to-a']],
    ]);
    expect(
      plans[1].spec.stages.map(
        ({ name, workflows: uses }) => `${name}: ${uses.map((use) => use.workflowRef.name).join()}`,
      ),
    ).toEqual([
      'check: shop-move-check',
      'stop: shop-move-stop',
      'data: shop-move-data,promote',
      'recheck: shop-move-recheck',
      'start: shop-move-start',
      'traffic: shop-move-traffic',
    ]);
    const [, stop, ask] = workflows.map(({ spec }) => spec.actions[0]);
    expect(stop).toMatchObject({
      emergency: { tolerateFailure: true },
      workloads: { exclude: ['Deployment/debug', 'Cluster/db'] },
    });
    expect(ask.approval).toMatchObject({
      readOnly: false,
      message: expect.stringMatching(/Claim\/files.*Claim\/logs\./),
    });
  });

  it.each([
    [{ approvers: undefined }, 'spec.approvers'],
    [{ approvers: {} }, 'spec.approvers'],
    [{ approvers: undefined, traffic: [] }, undefined],
    [{ sites: ['a', 'a'] }, 'spec.sites[1]'],
    [{ sites: ['a', '{{ .params.b }}'] }, 'spec.sites[1]'],
    [{ sites: ['a'] }, 'spec.sites'],
    [{ serviceAccountName: '' }, 'spec.serviceAccountName'],
    [{ exclude: ['web'] }, 'spec.exclude[0]'],
    [{ exclude: ['other/Deployment/web'] }, 'spec.exclude[0]'],
    [{ data: [{ ...data[3], disposable: true }] }, 'spec.data[0].disposable'],
    [{ data: [{ ...data[3], params: [{ name: 'to', value: 'c' }] }] }, 'spec.data[0].params'],
    [{ objectives: { rto: '0s' } }, 'spec.objectives.rto'],
  ])('validate %j [O13.1]', (spec, path) => {
    expect(validateApplication(shop({}, spec)).map((one) => one.path)).toEqual(
      path === undefined ? [] : [path],
    );
  });
});

describe('the inventory', () => {
  it('records a release at once, and is not written again without a change [O13.5]', () => {
    const released = survey(
      HEALTHY,
      5,
      site('a', { api: 2, db: 1, web: 12 }),
      site('b', { ...IDLE, api: 0 }),
    );
    expect([countsOf(released), released.inventory.takenAt]).toEqual([{ api: 2, db: 1, web: 12 }, at(300)]);
    expect(survey(HEALTHY, 5, site('a', LIVE))).toEqual({ ...HEALTHY, surveyedAt: at(300) });
  });

  it.each([
    ['deleted', { db: 1 }],
    ['scaled to zero', { db: 1, web: 0 }],
    ['unready', { db: 1, web: -3 }],
  ])(
    'keeps a workload that is %s for an hour, or until a Planned run has had an effect [O13.5]',
    (_, counts) => {
      const lost = survey(HEALTHY, 5, site('a', counts));
      expect(countsOf(survey(lost, 64, site('a', counts)))).toEqual(LIVE);
      expect(countsOf(survey(lost, 65, site('a', counts)))).toEqual(counts);
      expect(move(lost, 'b', 'Pending').held).toEqual(lost.held);
      expect(countsOf(move(lost, 'b', 'Failed'))).toEqual(LIVE);
      expect(countsOf(move(lost, 'b', 'Cancelled', { stop: {} }))).toEqual(counts);
      expect(countsOf(move(lost, 'b', 'Pending', {}, { runMode: 'Emergency' }))).toEqual(LIVE);
      expect(survey(lost, 10, site('a', LIVE)).held).toBeUndefined();
    },
  );

  it('gives each loss its own hour [O13.5]', () => {
    const standby = site('b', { ...IDLE, api: 0 });
    const first = survey(
      survey({}, 0, site('a', { ...LIVE, api: 2 }), standby),
      5,
      site('a', { ...LIVE, api: 0 }),
      standby,
    );
    expect(countsOf(survey(first, 65, site('a', { api: 0, db: 1 }), standby))).toEqual({ api: 0, ...LIVE });
  });

  it('drops at once what both sites have lost, unless nothing else remains [O13.5]', () => {
    expect(countsOf(survey(HEALTHY, 5, site('a', { db: 1 }), site('b', { db: 0 })))).toEqual({ db: 1 });
    expect(countsOf(survey(HEALTHY, 5, site('a', { db: 1 }), silent('b')))).toEqual(LIVE);
    expect(countsOf(survey(HEALTHY, 5, site('a', { debug: 1 }), site('b', {})))).toEqual({
      ...LIVE,
      debug: 1,
    });
  });

  it.each([
    ['stopped', site('a', IDLE)],
    ['silent', silent('a')],
    [
      'partly readable',
      site('a', { db: 1 }, { gaps: [{ reason: 'NotListable', subject: 'shop/Rollout', message: '' }] }),
    ],
  ])('is never replaced by a site that is %s [O13.5]', (_, reading) => {
    expect(survey(survey(HEALTHY, 5, reading), 500, reading).inventory).toBe(HEALTHY.inventory);
  });

  it('only gains workloads after an unfinished move [O13.5]', () => {
    const half = move(HEALTHY, 'b', 'Failed', { stop: {}, start: { phase: 'Failed' } });
    const readings = [site('a', IDLE), site('b', { api: 2, db: 0, web: 1 })];
    expect(countsOf(survey(survey(half, 20, ...readings), 500, ...readings))).toEqual({ api: 2, ...LIVE });
  });

  it('comes from the source of a Planned run if both sites have always run [O13.5]', () => {
    const both = [site('a', LIVE), site('b', { db: 1, web: 0 })];
    expect(survey({}, 0, ...both).inventory).toBeUndefined();
    expect(countsOf(survey({}, 0, ...both, { source: 'a' }))).toEqual(LIVE);
  });
});

describe('gaps', () => {
  it('name a missing twin and another release, but not another registry [O13.4]', () => {
    expect(gapsOf(HEALTHY)).toEqual([]);
    expect(
      gapsOf(survey(HEALTHY, 5, site('a', { ...LIVE, idle: 0 }), site('b', { db: 0 }, { tag: '2' }))),
    ).toEqual(['OtherImage shop/Deployment/db', 'TwinMissing shop/Deployment/web']);
  });

  it('name what the pods of a healthy workload would lack at the standby [O13.4]', () => {
    const standby = site('b', { ...IDLE, broken: 0 });
    const lacks = { 'shop/Deployment/web': ['ConfigMap/web'], 'shop/Deployment/broken': ['Secret/old'] };
    const reading = { ...standby, survey: { ...standby.survey, lacks } };
    expect(gapsOf(survey({}, 0, site('a', { ...LIVE, broken: -1 }), reading))).toEqual([
      'DependencyMissing shop/Deployment/web',
    ]);
  });

  it('outlast an outage of their site, and are limited [O13.4]', () => {
    const gaps = Array.from({ length: 101 }, (_, n) => ({
      reason: 'UnaccountedPod',
      subject: `p${n}`,
      message: '',
    }));
    const one = survey(HEALTHY, 5, site('a', LIVE, { gaps: gaps.slice(0, 1) }));
    expect(gapsOf(survey(survey(one, 10, silent('a')), 15, silent('a')))).toEqual([
      'SiteUnreachable a',
      'UnaccountedPod p0',
    ]);
    expect(gapsOf(survey(one, 10, site('a', LIVE, { gaps }))).slice(98)).toEqual([
      'UnaccountedPod p98',
      'HasGaps further-gaps',
    ]);
  });
});

describe('a release that starts a workload at the wrong site', () => {
  it('is no loss, also after an hour [O13.5]', () => {
    const split = [site('a', { db: 1, web: 0 }), site('b', { db: 0, web: 2 })] as const;
    const status = survey(survey(HEALTHY, 5, ...split), 120, ...split);
    expect([countsOf(status), status.held]).toEqual([LIVE, undefined]);
  });

  it('is a gap if the workload is new, and a stray if the active site had stopped it [O13.5]', () => {
    const known = survey({}, 0, site('a', { db: 1, old: 0 }), site('b', { db: 0, old: 0 }));
    const status = survey(
      known,
      5,
      site('a', { db: 1, old: 0, pay: 0 }),
      site('b', { db: 0, old: 1, pay: 2 }),
    );
    expect([countsOf(status), gapsOf(status)]).toEqual([
      { db: 1, old: 0 },
      ['ActiveSiteContradicted shop/Deployment/pay'],
    ]);
  });

  it('adds one to a move that has stopped halfway [O13.5]', () => {
    const halfway = move(HEALTHY, 'b', 'Failed', { stop: {}, data: {} });
    const status = survey(halfway, 20, site('a', { ...IDLE, pay: 2 }), site('b', { ...IDLE, pay: 0 }), {
      source: 'a',
    });
    expect(countsOf(status)).toEqual({ ...LIVE, pay: 2 });
  });
});

it('remembers that the old site was restarted, until a run stops it again [O13.7]', () => {
  const halfway = move(HEALTHY, 'b', 'Cancelled', { stop: {} });
  const restarted = survey(survey(halfway, 20, site('a', LIVE)), 25, silent('a'));
  const states = [
    survey(halfway, 20, site('a', IDLE)),
    restarted,
    move(restarted, 'b', 'Failed', { stop: { carriedOver: 'first' } }),
    move(restarted, 'b', 'Failed', { stop: {} }),
  ];
  expect(states.map((status) => findRestartedSite(shop(status)))).toEqual([undefined, 'a', 'a', undefined]);
  const data = [{ name: 'db', covers: [], workflowRef: { name: 'copy' } }];
  const moved = shop({ ...restarted, activeSite: 'b' }, { data });
  for (const to of ['a', 'b'])
    expect(listOverwriteRisks(moved, { metadata: { name: 'plan' } }, to)).toMatchObject([
      { entry: 'PlanNotReady:plan/data/db' },
    ]);
});

describe('an application with a rejoin [O13.7]', () => {
  const data = ['db', 'files'].map((name) => ({
    name,
    covers: [],
    workflowRef: { name },
    rejoinRef: { name },
  }));
  const plan = { metadata: { name: 'shop-to-b' } };
  const runWith = (...phases: string[]) => ({
    metadata: { name: 'first' },
    status: {
      stageStatuses: [
        { name: 'data', workflowExecutions: phases.map((phase) => ({ phase })) },
        { name: 'start', phase: 'Succeeded' },
      ],
    },
  });

  it('begins again only while no data has changed its direction', () => {
    const runs = [runWith('Failed', 'Skipped'), runWith('Succeeded', 'Failed')];
    expect(runs.map((run) => canMoveAgain(shop({}, { data }), run))).toEqual([true, false]);
  });

  it('needs consent to overwrite an old site that only its run has seen running', () => {
    const rejoin = { type: 'Workloads', phase: 'Failed', reason: 'StillRunning' };
    const failed = move(HEALTHY, 'b', 'Failed', { stop: {}, start: {}, rejoin });
    const application = shop(survey(failed, 20, site('a', IDLE), site('b', LIVE)), { data });
    const earlier = runWith('Succeeded', 'Succeeded');
    expect(
      [true, false].map((isPlanned) => listRestartRisks(application, plan, { earlier, isPlanned })),
    ).toMatchObject([[{ entry: 'PlanNotReady:shop-to-b/stop' }], []]);
  });

  it.each([
    ['an Emergency run', { runMode: 'Emergency' }, ['db', 'files']],
    ['a Planned run', { runMode: 'Planned' }, []],
    ['a rejoin', { runMode: 'Emergency', rejoined: at(20) }, []],
    ['an earlier rejoin', { runMode: 'Emergency', rejoined: at(5) }, ['db', 'files']],
    ['a replication that was restored by hand', { runMode: 'Emergency', lastSync: at(20) }, ['files']],
  ])(
    'after %s, lets an Emergency run go back unless these are old',
    (_, { runMode, rejoined, lastSync }, names) => {
      const histories = {
        'shop-to-b': [{ phase: 'Succeeded', runMode, completionTime: at(10) }],
        'shop-rejoin-a': [{ phase: rejoined ? 'Succeeded' : 'Failed', completionTime: rejoined ?? at(20) }],
      };
      const status = { activeSite: 'b', data: { site: 'a', entries: [{ name: 'db', lastSync }] } };
      const risks = listUnjoinedRisks(shop(status, { data }), 'a', (name) => ({
        status: { executionHistory: histories[name] },
      }));
      expect(risks.map(({ entry }) => entry)).toEqual(
        names.map((name) => `PlanNotReady:shop-to-a/data/${name}`),
      );
    },
  );
});

describe('the active site', () => {
  const NONE = { phase: 'Failed', effect: 'None' };
  const REVERT = { operationType: 'Revert' };
  const moved = move(HEALTHY, 'b', 'Succeeded');

  it.each([
    ['at first', HEALTHY, 'a', ['b']],
    [
      'if the other site is silent at first',
      survey({}, 0, silent('a'), site('b', LIVE)),
      undefined,
      ['a', 'b'],
    ],
    ['after a move without an effect', move(HEALTHY, 'b', 'Failed', { stop: NONE }), 'a', ['b']],
    [
      'after a stop',
      move(HEALTHY, 'b', 'Cancelled', { stop: {}, data: { phase: 'Failed' } }),
      'a',
      ['a', 'b'],
    ],
    ['once the data has moved', move(HEALTHY, 'b', 'Running', { stop: {}, data: {} }), 'b', ['a', 'b']],
    [
      'after a data workflow has failed halfway',
      move(HEALTHY, 'b', 'Failed', { stop: {}, data: { type: 'Exec', phase: 'Failed', effect: 'Done' } }),
      'a',
      ['a', 'b'],
    ],
    [
      'after a failed start',
      move(HEALTHY, 'b', 'Failed', { stop: {}, start: { phase: 'Failed' } }),
      'b',
      ['a', 'b'],
    ],
    ['after a move', moved, 'b', ['a']],
    ['while the old site is silent', survey(moved, 20, silent('a'), site('b', LIVE)), 'b', ['a']],
    [
      'after a failed catch-up',
      move(moved, 'b', 'Failed', { start: {} }, {}, { continues: { parts: [{ phase: 'Succeeded' }] } }),
      'b',
      ['a'],
    ],
    ['after a revert', move(moved, 'b', 'Succeeded', {}, REVERT), 'a', ['b']],
    [
      'after a revert that skips all',
      move(moved, 'b', 'Succeeded', {}, { ...REVERT, skipActions: ['*'] }),
      'b',
      ['a'],
    ],
    ['after half a revert', move(moved, 'b', 'Failed', { start: {} }, REVERT), 'b', ['a', 'b']],
    [
      'after a preemption without an effect',
      move(move(HEALTHY, 'b', 'Running'), 'a', 'Failed'),
      'a',
      ['a', 'b'],
    ],
    ['if both sites run', survey(HEALTHY, 5, site('a', LIVE), site('b', LIVE)), 'a', ['a', 'b']],
    ['if neither runs', survey(HEALTHY, 5, site('a', IDLE)), 'a', ['a', 'b']],
    ['if the other runs a part', survey(HEALTHY, 5, site('a', IDLE), site('b', PART)), 'a', ['a', 'b']],
    [
      'on a standby, if the other runs a part',
      survey(HEALTHY, 5, site('a', IDLE), site('b', PART), { isStandby: true }),
      'a',
      ['a', 'b'],
    ],
    ['if only the other runs', survey(HEALTHY, 5, site('a', IDLE), site('b', LIVE)), 'a', ['a']],
    ['on a standby', survey(HEALTHY, 5, site('a', IDLE), site('b', LIVE), { isStandby: true }), 'b', ['a']],
  ])('%s [O13.6]', (_, status, activeSite, directions) => {
    expect([status.activeSite, allowed(status)]).toEqual([activeSite, directions]);
  });

  it('follows each run once, in order, and none from before the application [O13.6]', () => {
    const plan = (to: string, ...starts: number[]) => ({
      metadata: { name: `shop-to-${to}` },
      status: {
        executionHistory: starts.map((start) => ({
          name: `r${start}`,
          startTime: at(start),
          completionTime: at(start + 1),
        })),
      },
    });
    const list = (status: Status) =>
      listNewMoves(shop(status), [plan('a', 20), plan('b', 30, 10, -10)]).map(({ name }) => name);
    const last = { execution: 'r20', startTime: at(20) };
    expect([list({}), list({ move: last }), list({ move: { ...last, running: true } })]).toEqual([
      ['r10', 'r20', 'r30'],
      ['r30'],
      ['r20', 'r30'],
    ]);
  });
});

describe('the condition Ready', () => {
  const judge = (status: Status, checks = 'True', minute = 6) => {
    const plans = [
      {
        metadata: { name: 'shop-to-b' },
        status: {
          conditions: [{ type: 'RecoveryReady', status: checks }],
          readiness: { evaluatedAt: at(60) },
        },
      },
    ];
    const verdict = judgeApplication(shop(status), { plans, now: Date.parse(at(60 * minute)) });
    return `${verdict.status} ${verdict.reason}`;
  };
  const unlistable = { gaps: [{ reason: 'NotListable', subject: 'shop/Rollout', message: '' }] };

  it.each([
    ['True ChecksPassed', HEALTHY],
    ['Unknown NotEvaluated', {}],
    ['Unknown Moving', move(HEALTHY, 'b', 'Running')],
    ['False MoveUnfinished', survey(move(HEALTHY, 'b', 'Failed', { stop: {} }), 5, site('a', IDLE))],
    ['False RunsOnBoth', survey(HEALTHY, 5, site('a', LIVE), site('b', LIVE))],
    ['False RunsNowhere', survey(HEALTHY, 5, site('a', IDLE))],
    ['False RunsNowhere', survey(HEALTHY, 5, site('a', IDLE), site('b', PART))],
    ['False ActiveSiteContradicted', survey(HEALTHY, 5, site('a', IDLE), site('b', LIVE))],
    ['False SiteUnreachable', survey(HEALTHY, 5, site('a', LIVE), silent('b'))],
    ['False NotListable', survey(HEALTHY, 5, site('a', IDLE, unlistable))],
    ['False HasGaps', survey(HEALTHY, 5, site('a', LIVE), site('b', {}))],
  ])('is %s [O13.8]', (expected, status) => {
    expect(judge(status)).toBe(expected);
    expect(buildView(shop(status)).facts).toContainEqual({ label: 'Namespaces', value: 'shop' });
  });

  it('needs the checks of the failover plan, and a recent survey [O13.8]', () => {
    expect([judge(HEALTHY, 'False'), judge(HEALTHY, 'Unknown'), judge(HEALTHY, 'True', 15)]).toEqual([
      'False ChecksFailed',
      'Unknown NotEvaluated',
      'Unknown Stale',
    ]);
  });

  it('does not report a failed check from before the last move [O13.8]', () => {
    const movedAt = (second: number) =>
      judge({ ...HEALTHY, move: { execution: 'back', startTime: at(second) } }, 'False');
    expect([movedAt(30), movedAt(90)]).toEqual(['False ChecksFailed', 'Unknown NotEvaluated']);
  });

  it('faults only the newer of two applications in one namespace of the same clusters [O13.8]', () => {
    const newer = { name: 'copy', creationTimestamp: at(1) };
    const elsewhere = survey({}, 0, site('c', LIVE), site('d', IDLE));
    const all = [
      shop(HEALTHY),
      shop(HEALTHY, {}, newer),
      shop(elsewhere, {}, newer),
      shop(HEALTHY, { namespaces: ['wiki'] }, newer),
    ];
    expect(all.map((one) => checkNamespaceClaim(one, all)?.reason)).toEqual([
      undefined,
      'NamespaceClaimed',
      undefined,
      undefined,
    ]);
  });
});

it('asks before a data workflow replaces the data of the active site, also in another attempt [O13.7]', () => {
  const data = [
    { name: 'db', covers: [], workflowRef: { name: 'restore' } },
    { name: 'files', covers: ['PersistentVolumeClaim/files'] },
  ];
  const status = { activeSite: 'a', move: { execution: 'first', unfinished: true } };
  const list = (to: string, unrevertedAttempts = []) =>
    listOverwriteRisks(
      { metadata: { name: 'shop' }, spec: { sites: ['a', 'b'], data }, status },
      { metadata: { name: `shop-to-${to}` }, status: { unrevertedAttempts } },
      to,
    );
  expect(list('a')).toEqual([
    { entry: 'PlanNotReady:shop-to-a/data/db', refusal: expect.stringContaining('revert execution "first"') },
  ]);
  expect([list('b'), list('a', [{ name: 'first' }])]).toEqual([[], list('a')]);
});
