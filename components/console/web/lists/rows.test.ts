import { expect, it } from 'vitest';
import type { ConsoleKind } from '../../protocol.js';
import { toRows } from './rows.js';

function toneOf(isTaskFlow: boolean, cells: Record<string, string>) {
  const kind = { group: 'example.com', plural: 'things', kind: 'Thing', isTaskFlow } as ConsoleKind;
  const columns = Object.keys(cells).map((name) => ({ name, isWide: false }));
  return toRows(kind, { columns, rows: { uid: { name: 'one', cells } } })[0]?.tone;
}

it.each([
  ['a stuck placement', false, { currentState: 'FailingOver', stuck: 'True' }, 'waiting'],
  ['a placement that moves', false, { currentState: 'FailingOver', stuck: 'False' }, 'running'],
  ['a flow that needs a rescue', true, { Status: 'add zone', Reason: 'AwaitingRescue' }, 'waiting'],
  ['a flow that runs', true, { Status: 'add zone', Reason: 'Running' }, 'running'],
  ['an object at rest', true, { Status: 'running' }, 'success'],
])('derives the state of %s from its columns [O10.5]', (_, isTaskFlow, cells, tone) => {
  expect(toneOf(isTaskFlow, cells)).toBe(tone);
});
