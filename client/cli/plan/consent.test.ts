import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { TOLERATED } from '../../../api/plan/reasons/properties.js';
import {
  sampleAction,
  sampleCondition,
  sampleExecution,
  sampleStage,
} from '../../../api/plan/testing/sample-runs.js';
import { buildExecutionView } from '../../../api/plan/view-model.js';
import { buildContinueSpec } from '../../shared/executions.js';
import { adviseOnConsent, parseAccept } from './consent.js';

const [OLD, NEW] = ['DeletesData:shop/a', 'DeletesData:shop/b'];
const unaccepted = [NEW];
const stagesWith = (...actions: object[]) => [
  sampleStage(
    'only',
    actions.map((more, index) => sampleAction(`a${index}`, 0, 1, more)),
  ),
];
const lacking = {
  type: 'KubernetesResource',
  phase: 'Failed',
  reason: 'DeletesData',
  effect: 'None',
  outputs: { unaccepted },
};
const REFUSED = { phase: 'Failed', reason: 'Refused', unaccepted };
const REVERT = { operationType: 'Revert', revertExecutionRef: 'first' };

describe('the command that accepts what an execution lacks [S16.10]', () => {
  it.each([
    [
      'a refused run',
      REFUSED,
      { mode: 'Delete', rerun: 'Allowed', approval: { approvers: { users: ['ann'] } } },
      `run shop --mode Delete --rerun --approver ann --accept ${OLD} --accept ${NEW}`,
    ],
    [
      'a stopped run',
      { phase: 'Failed', unaccepted, stageStatuses: stagesWith(lacking) },
      {},
      `continue shop-x7k2p --accept ${OLD} --accept ${NEW}`,
    ],
    [
      'a run that rolled back',
      { phase: 'Failed', unaccepted, conditions: [sampleCondition('RolledBack', 'True', 'RolledBack')] },
      {},
      `run shop --accept ${OLD} --accept ${NEW}`,
    ],
    [
      'an Emergency run',
      {
        phase: 'Succeeded',
        unaccepted,
        stageStatuses: stagesWith(
          { phase: 'Skipped', reason: TOLERATED },
          { ...lacking, phase: 'Skipped', reason: TOLERATED },
        ),
      },
      { runMode: 'Emergency', reason: 'fire' },
      `continue shop-x7k2p --repeat 0/0/1 --accept ${OLD} --accept ${NEW} --reason fire`,
    ],
    [
      'a revert',
      { phase: 'Succeeded', unaccepted },
      { ...REVERT, skipActions: ['mail'], force: true },
      `revert first --skip mail --force --accept ${OLD} --accept ${NEW}`,
    ],
  ])('of %s', (_, status, spec, command) => {
    const execution = sampleExecution(status, { accept: [OLD], ...spec });
    expect(adviseOnConsent(execution).command).toBe(command);
    const operation = buildExecutionView(execution).operations.find(({ inputs }) =>
      inputs.some(({ name }) => name === 'accept'),
    );
    expect(operation?.write).toMatchObject({ object: { spec: { accept: [OLD] } } });
    expect(operation?.addInputs?.({ accept: [NEW] })).toMatchObject({
      object: { spec: { accept: [OLD, NEW] } },
    });
  });

  it('survives a shell', () => {
    const entry = 'DestroysResource:net/aws_vpc.main["it\'s $HOME"]';
    const execution = sampleExecution(
      { ...REFUSED, unaccepted: [entry] },
      { params: [{ name: 'to', value: 'a b' }] },
    );
    const words = execFileSync('sh', ['-c', `printf '%s\\n' ${adviseOnConsent(execution).command}`], {
      encoding: 'utf8',
    });
    expect(words.trim().split('\n')).toEqual(['run', 'shop', '-p', 'to=a b', '--accept', entry]);
  });

  it.each([
    { params: [{ name: 'apiToken', value: 'hunter22' }] },
    { params: [{ name: 'script', value: 'a\nb' }] },
    { approval: { approvers: { users: ['ann', 'bo'] }, quorum: 2 } },
  ])('is not printed for %j', (spec) => {
    expect(adviseOnConsent(sampleExecution(REFUSED, spec))).toEqual({
      notes: [expect.stringContaining(`accept: ["${NEW}"]`)],
    });
  });

  it('is not printed for a run that was continued', () => {
    expect(adviseOnConsent(sampleExecution({ ...REFUSED, continuedBy: { name: 'next' } }))).toBeUndefined();
  });
});

it('passes the entries on to a continuation [S16.10]', () => {
  const predecessor = sampleExecution({ phase: 'Failed' }, { accept: [OLD] });
  expect(buildContinueSpec(predecessor, {}).accept).toEqual([OLD]);
  expect(buildContinueSpec(predecessor, { accept: [NEW, OLD] }).accept).toEqual([OLD, NEW]);
});

it.each([
  ['DeleteData:shop/a', /--accept.*did you mean DeletesData/],
  ['DeletesData', /must be DeletesData:NAMESPACE\/CLAIM/],
  ['NoRollback:shop/a/b/c', /applies only to a Revert/],
])('rejects --accept %s for a run', (entry, message) => {
  expect(() => parseAccept([entry], 'Execute')).toThrow(message);
});
