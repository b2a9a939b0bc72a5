import { describe, expect, it } from 'vitest';
import { takeSnapshot } from '../snapshot/snapshot.js';
import { at } from '../testing/sample-runs.js';
import {
  describeDataAtRisk,
  formatDataAge,
  judgeSurveyedAge,
  measureMoveRpo,
  openMoveRpo,
} from './data-age.js';
import { APPLICATION_TYPE } from './names.js';
import { buildMoveDefinitions } from './plans.js';
import { judgeDataAge, listProbes } from './probes.js';
import { validateApplication } from './validate.js';

const entry = (name: string) => ({ name, covers: [], workflowRef: { name: 'copy' } });
const FILES = { name: 'files', covers: ['PersistentVolumeClaim/files'] };
const shop = (spec = {}, status = {}) => ({
  ...APPLICATION_TYPE,
  metadata: { name: 'shop', namespace: 'dr' },
  spec: {
    namespaces: ['shop'],
    sites: ['a', 'b'],
    approvers: { users: ['ana'] },
    data: [entry('db'), entry('mail')],
    objectives: { rpo: '1m' },
    ...spec,
  },
  status,
});
const NOW = Date.parse(at(600));
const iso = (seconds: number): string => new Date(at(seconds)).toISOString();
const result = (name: string, more: object) => ({ entry: `data/${name}`, measuresAge: true, ...more });
const judge = (results, spec = {}) => judgeDataAge(shop(spec).spec, { site: 'b', results, now: NOW });

it('runs only the steps that read, and that a Planned move is sure to take [O13.11]', () => {
  const outputs = { lastSync: 'stdout' };
  const exec = { pod: { name: 'db-0' }, command: ['age'] };
  const wait = { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'db' }, condition: 'true' };
  const actions = [
    { name: 'reads', type: 'Exec', exec: { ...exec, readOnly: true }, outputs },
    { name: 'checks', type: 'Wait', wait, outputs: { gap: '""' } },
    { name: 'writes', type: 'Exec', exec, outputs },
    { name: 'other', type: 'Wait', wait, outputs: { token: '""' } },
    { name: 'urgent', type: 'Wait', wait, outputs, when: 'runMode == "Emergency"' },
    { name: 'later', type: 'Wait', wait, outputs, when: 'outputs.other.values.token == ""' },
  ];
  const application = shop({ data: [FILES, { ...FILES, name: 'more' }, entry('db')] });
  const { plans, workflows } = buildMoveDefinitions(application);
  const { snapshot } = takeSnapshot({
    plan: plans[1],
    execution: { metadata: { name: 'e' }, spec: { planRef: 'shop-to-b', operationType: 'Execute' } },
    lookup: (_, name) =>
      workflows.find(({ metadata }) => metadata.name === name) ?? { metadata: { name }, spec: { actions } },
  });
  expect(listProbes(snapshot, application.spec).map((one) => `${one.entry} ${one.body.action.name}`)).toEqual(
    ['data/db reads', 'data/db checks'],
  );
});

describe("the age of an application's data [O13.11]", () => {
  const fresh = result('db', { lastSync: at(590) });

  it('is that of its oldest part', () => {
    const results = [fresh, result('mail', { lastSync: at(595) }), result('mail', { lastSync: at(500) })];
    expect(judge(results).lastSync).toBe(iso(500));
  });

  it.each([
    ['a failed probe', [result('mail', { doubt: 'no pod' })], 'no pod'],
    ['an empty output', [result('mail', {})], 'b reports no replication'],
    [
      'a time without a zone',
      [result('mail', { lastSync: '2026-03-01 02:00:00' })],
      'must be a time in the past',
    ],
    ['a time in the future', [result('mail', { lastSync: at(700) })], 'must be a time in the past'],
    ['a workflow without a probe', [result('mail', { measuresAge: false })], 'has no probe'],
  ])('is unknown with %s', (_, results, why) => {
    const application = shop({}, { data: judge([fresh, ...results]), surveyedAt: at(600) });
    expect(formatDataAge(application, 'b', NOW)).toBe('unknown');
    expect(judgeSurveyedAge(application, 'b')).toMatchObject({
      state: 'Unknown',
      message: expect.stringContaining(why),
    });
  });

  it('meets the objective as the survey found it, and is shown as it is now', () => {
    const application = shop(
      { data: [entry('db')] },
      { data: judge([fresh], { data: [entry('db')] }), surveyedAt: at(600) },
    );
    expect(judgeSurveyedAge(application, 'b')).toMatchObject({ state: 'Met', measured: '10s' });
    expect(describeDataAtRisk(application, 'b', NOW + 120_000)).toContain('2m10s old, RPO 1m');
    expect(formatDataAge(application, 'a', NOW)).toBe('unknown');
  });

  it('has no objective while a person moves a part of it', () => {
    expect(validateApplication(shop({ data: [FILES] })).map(({ path }) => path)).toEqual([
      'spec.objectives.rpo',
    ]);
    expect(validateApplication(shop({ data: [{ ...FILES, disposable: true }] }))).toEqual([]);
  });

  it.each([
    [[at(590), at(500)], { state: 'Missed', measured: '1m40s' }],
    [[at(590), at(605)], { state: 'Met', measured: '10s' }],
    [[at(590), ''], { state: 'Unknown' }],
    [[at(590), undefined], { state: 'Unknown' }],
  ])('is measured by a move whose workflows report %j', (times, expected) => {
    const workflowExecutions = times.map((lastSync) => ({
      phase: 'Succeeded',
      actionStatuses: [{ outputs: { values: { lastSync } } }],
    }));
    const status = { startTime: at(600), stageStatuses: [{ name: 'data', workflowExecutions }] };
    expect(measureMoveRpo(openMoveRpo(shop(), 'b'), status, NOW + 10_000)).toMatchObject(expected);
  });
});
