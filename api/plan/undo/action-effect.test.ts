import { expect, it } from 'vitest';
import {
  classifyEffect,
  isInDoubt,
  mayCommandOutlive,
  mayHaveEffect,
  mayHaveSucceeded,
  mayStillArrive,
} from './action-effect.js';

const QUESTIONS = {
  undo: mayHaveEffect,
  doubt: isInDoubt,
  arrives: mayStillArrive,
  result: mayHaveSucceeded,
};

it.each([
  ['Pending', {}, 'None', 'result'],
  ['Pending', { effect: 'Done' }, 'Done', 'undo doubt result'],
  ['Running', {}, 'Unknown', 'doubt arrives result'],
  ['Running', { effect: 'Done' }, 'Done', 'undo doubt arrives result'],
  ['Running', { type: 'Wait' }, 'Unknown', 'result'],
  ['Running', { type: 'Notify' }, 'Unknown', 'arrives result'],
  ['Running', { type: 'Plan' }, 'Unknown', 'doubt result'],
  ['Succeeded', {}, 'Done', 'undo result'],
  ['Failed', { effect: 'None' }, 'None', ''],
  ['Failed', { effect: 'None', reason: 'DecisionNeeded' }, 'None', 'doubt'],
  ['Failed', { effect: 'Done' }, 'Done', 'undo doubt'],
  ['Failed', { effect: 'Done', outputs: { stopUnconfirmed: [] } }, 'Done', 'undo doubt arrives'],
  ['Failed', { effect: 'Unknown' }, 'Unknown', 'undo doubt arrives'],
  // It ended with its run, so a continuation needs a decision.
  ['Failed', { reason: 'Interrupted' }, 'Unknown', 'undo doubt arrives result'],
  ['Skipped', { reason: 'WhenFalse' }, 'None', ''],
  ['Skipped', { reason: 'FailFast' }, 'None', ''],
  ['Skipped', { reason: 'FromALaterRelease' }, 'None', ''],
  // A continuation keeps these without a decision.
  ['Skipped', { reason: 'SkippedByUser', effect: 'Done' }, 'Done', 'undo'],
  ['Skipped', { reason: 'ToleratedInEmergency', effect: 'Unknown' }, 'Unknown', 'undo arrives'],
  ['Skipped', { reason: 'PassedOver' }, 'None', 'doubt result'],
  ['Skipped', { reason: 'MayHaveRun', unobserved: true }, 'Unknown', 'undo doubt arrives result'],
  ['Skipped', { reason: 'RestoredCopy' }, 'Unknown', 'undo doubt arrives result'],
  ['Skipped', { reason: 'RunLost' }, 'None', 'result'],
  ['Skipped', { reason: 'JournalGap' }, 'None', 'result'],
  ['Skipped', { reason: 'SiteLost' }, 'None', ''],
])('%s with %j has the effect %s', (phase, more, effect, answers) => {
  const action = { name: 'a', type: 'HTTP', phase, ...more };
  const affirmed = Object.entries(QUESTIONS).flatMap(([name, ask]) => (ask(action) ? name : []));
  expect([classifyEffect(action), affirmed.join(' ')]).toEqual([effect, answers]);
});

const SOURCES = ['ownRun', 'openRun', 'endedRun'];

it.each([
  ['Succeeded', {}, []],
  ['Pending', {}, ['openRun']],
  ['Failed', { effect: 'Unknown', reason: 'CommandFailed' }, []],
  ['Failed', { outputs: { stopUnconfirmed: [] } }, SOURCES],
  ['Failed', { reason: 'Interrupted' }, ['endedRun']],
  ['Failed', { reason: 'Interrupted', effect: 'Done' }, []],
  ['Skipped', { unobserved: true }, ['endedRun']],
  ['Failed', { type: 'HTTP', reason: 'Interrupted' }, []],
  ['Failed', { type: 'Plan', outputs: { planExecutionRef: { commandMayRun: true } } }, SOURCES],
])('the command of %s with %j may still run, according to %j [S11.5]', (phase, more, sources) => {
  expect(SOURCES.filter((source) => mayCommandOutlive({ type: 'Exec', phase, ...more }, source))).toEqual(
    sources,
  );
});
