import { describe, expect, it } from 'vitest';
import { sampleApplication, sampleMove, whileSilent } from '../testing/sample-applications.js';
import { at, sampleAction, sampleApproval, sampleStage } from '../testing/sample-runs.js';
import type { DRPlan, DRPlanExecution } from '../types.js';
import { listMovesFrom, withRuns } from './group.js';
import { listGroupItems, type GroupItem, type GroupRequest } from './group-operations.js';
import { readMoveProgress } from './progress.js';
import { findNextSite, withManualSteps } from './runbook.js';
import type { DRApplication } from './schema.js';
import { summarizeSites } from './sites.js';
import { summarizeApplication } from './summary.js';

const NOW = Date.parse(at(300));
const GAP = {
  reason: 'TwinMissing',
  subject: 'mail/Deployment/smtp',
  site: 'site-b',
  message: 'site-b lacks smtp',
};
const list = (
  applications: DRApplication[],
  request: object,
  runs: DRPlanExecution[] = [],
  from = 'site-a',
) =>
  listGroupItems(
    withRuns(listMovesFrom(applications, from), runs),
    { from, ...request } as GroupRequest,
    NOW,
  );
const describeAll = (items: GroupItem[]) =>
  items.map(({ operation, text }) => `${operation ? '+' : '-'} ${text}`);

describe('the sites of many applications [O10.18]', () => {
  const summarize = (applications: DRApplication[], now = NOW) =>
    summarizeSites(applications.map(summarizeApplication), now);

  it('are as their newest survey has found them', () => {
    const [before, during] = [sampleApplication('shop', {}, 100), sampleApplication('mail', whileSilent())];
    expect(summarize([before, during])).toMatchObject([
      { name: 'site-a', answers: false, since: at(210), checkedAt: at(240), active: 2 },
      { name: 'site-b', answers: true, since: at(-86_400), active: 0 },
    ]);
    const [back] = summarize([before, during, sampleApplication('wiki', {}, 290)]);
    expect(back).toMatchObject({ name: 'site-a', answers: true, since: at(290) });
  });

  it('are unknown without a recent survey', () => {
    const sites = summarize([sampleApplication('shop')], Date.parse(at(240 + 900)));
    expect(sites.map(({ answers, checkedAt }) => [answers, checkedAt])).toEqual(
      Array(2).fill([undefined, at(240)]),
    );
  });

  it.each([
    ['site-a', 'Can move in an emergency'],
    ['site-b', 'No standby'],
  ])('give an application at %s the state "%s" while site-a is silent', (activeSite, headline) => {
    const summary = summarizeApplication(sampleApplication('shop', { ...whileSilent(GAP), activeSite }));
    expect(summary).toMatchObject({ headline, message: GAP.message });
  });
});

describe('a request for a group [O10.19]', () => {
  it('moves what it can in an emergency, and says what that may lose', () => {
    const items = list(
      [
        sampleApplication('mail', whileSilent(GAP)),
        sampleApplication('old', {}, -700),
        sampleApplication('wiki', { ...whileSilent(), activeSite: 'site-b', sites: [] }),
      ],
      { action: 'move', runMode: 'Emergency' },
    );
    expect(describeAll(items)).toEqual([
      '+ It moves to site-b.',
      '- Its sites have not been checked lately, so check them first.',
      '- It is at site-b already.',
    ]);
    expect(items[0].risks).toEqual([
      `site-b has the data up to ${at(224)} (1m16s old, RPO 1m), and newer writes may be lost`,
      GAP.message,
    ]);
    expect(items[0].operation.write).toHaveProperty('object.spec', {
      planRef: 'mail-to-site-b',
      operationType: 'Execute',
      runMode: 'Emergency',
    });
  });

  it('leaves a gap and a silent site out of a planned move, but not a site that has answered since', () => {
    const planned = { action: 'move', runMode: 'Planned' };
    const silent = sampleApplication('mail', whileSilent());
    expect(describeAll(list([silent], planned))).toEqual([
      '- Only an emergency move can leave site-a, which does not answer.',
    ]);
    expect(describeAll(list([silent, sampleApplication('shop', { gaps: [GAP] }, 290)], planned))).toEqual([
      '+ It moves to site-b.',
      '- A planned move is refused for this gap: site-b lacks smtp',
    ]);
  });

  it('does not go on with an emergency move as a planned one', () => {
    const move = { execution: 'shop-to-site-b-k7d2m', startTime: at(250), unfinished: true };
    const shop = sampleApplication('shop', { move });
    const runs = [sampleMove(shop, { phase: 'Cancelled', completionTime: at(260) })];
    expect(
      ['Planned', 'Emergency'].flatMap((runMode) =>
        describeAll(list([shop], { action: 'move', runMode }, runs)),
      ),
    ).toEqual([
      '- Its unfinished move is an emergency move, so choose that mode to finish it.',
      '+ Its unfinished move to site-b goes on.',
    ]);
  });

  it('approves one stage at a time', () => {
    const applications = ['data', 'traffic'].map((name) => sampleApplication(name));
    const runs = applications.map((one) => {
      const asking = sampleAction('ask', 255, 255, {
        type: 'Approval',
        phase: 'Running',
        outputs: { approval: sampleApproval() },
      });
      return sampleMove(one, {
        phase: 'Running',
        stageStatuses: [sampleStage(one.metadata.name, [asking], { phase: 'Running' })],
      });
    });
    const items = list(applications, { action: 'approve', stage: 'data' }, runs);
    expect(items.map(({ run, operation }) => [run.metadata.name, operation.write.kind])).toEqual([
      ['data-to-site-b-k7d2m', 'annotations'],
    ]);
  });

  it('checks the first application, and those whose result may keep them from moving', () => {
    const applications = [
      sampleApplication('shop'),
      sampleApplication('oldest', {}, 10),
      sampleApplication('mail', { gaps: [GAP] }),
    ];
    expect(
      list(applications, { action: 'check' }).map(({ application }) => application.metadata.name),
    ).toEqual(['shop', 'mail']);
  });
});

it.each([
  ['created again', { creationTimestamp: at(280) }, { sites: undefined }],
  [
    'moved back by hand',
    {},
    { activeSite: 'site-b', move: { execution: 'shop-to-site-b-k7d2m', startTime: at(250) } },
  ],
])('moves an application that was %s after its last move [O12.17]', (_, metadata, status) => {
  const sample = sampleApplication('shop', status, 290);
  const shop = { ...sample, metadata: { ...sample.metadata, ...metadata } };
  const runs = [sampleMove(shop, { phase: 'Succeeded', completionTime: at(260) })];
  expect(describeAll(list([shop], { action: 'move', runMode: 'Emergency' }, runs))).toEqual([
    '+ It moves to site-b.',
  ]);
  expect(readMoveProgress({ application: shop, to: 'site-b', runs }).stage).toBe('not started');
});

it.each([
  [true, 'site-b'],
  [false, 'site-a'],
])(
  'has the runbook of a move that is unfinished (%s), and otherwise of the next [O10.20]',
  (unfinished, to) => {
    const shop = sampleApplication('shop', {
      activeSite: 'site-b',
      move: { execution: 'first', startTime: at(0), unfinished },
    });
    const status = { executionHistory: [{ name: 'first', operationType: 'Execute' }] };
    expect(findNextSite(shop, [{ metadata: { name: 'shop-to-site-b' }, status }] as DRPlan[])).toBe(to);
  },
);

it('tells how to stop and start the workloads without Drover [O10.20]', () => {
  const steps = ['Workloads Stop', 'Workloads Start'].map((type) => ({ level: 'action', type }));
  const commands = withManualSteps(sampleApplication('shop'), 'site-b', steps).map(({ listings }) =>
    listings[0].value.split('\n').filter((line) => !line.startsWith('#')),
  );
  expect(commands).toEqual([
    [
      `kubectl --context site-a -n shop patch cronjob/report -p '{"spec":{"suspend":true}}'`,
      'kubectl --context site-a -n shop scale deployment/web --replicas=0',
    ],
    [
      'kubectl --context site-b -n shop scale deployment/web --replicas=3',
      `kubectl --context site-b -n shop patch cronjob/report -p '{"spec":{"suspend":false}}'`,
    ],
  ]);
});
