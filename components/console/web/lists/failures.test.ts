import { expect, it } from 'vitest';
import type { ConsoleKind } from '../../protocol.js';
import { selectFailures } from './failures.js';
import { toRows } from './rows.js';

const HOUR_MS = 3_600_000;
const kind = { group: 'dr', plural: 'drplanexecutions', kind: 'DRPlanExecution' } as ConsoleKind;
const run = (Phase: string, summary = {}, cells = {}) => ({
  cells: { Plan: 'shop', Operation: 'Execute', Phase, ...cells },
  summary,
});
const revert = (Phase: string, cells = {}) => run(Phase, {}, { Operation: 'Revert', Target: '0', ...cells });
const failed = run('Failed', { hasEffects: true });
const harmless = { hasEffects: false };

/** The runs are an hour apart, and named by their index. */
function select(runs: ReturnType<typeof run>[], hours: number): string {
  const rows = runs.map(({ cells }, index) => ({
    name: String(index),
    namespace: 'shop',
    created: new Date(index * HOUR_MS).toISOString(),
    cells,
  }));
  const summaries = runs.map(({ summary }) => summary);
  const state = { columns: [{ name: 'Phase', isWide: false }], rows };
  return selectFailures(toRows(kind, state as never, summaries as never), hours * HOUR_MS)
    .map(({ name }) => name)
    .join(' ');
}

it.each([
  ['a failure with effects, for ever', [failed], 9999, '0'],
  ['a cancelled run with effects', [run('Cancelled', { hasEffects: true })], 9999, '0'],
  ['no cancelled run without effects', [run('Cancelled', harmless)], 1, ''],
  ['a harmless failure for a day', [run('Failed', harmless), run('Failed', harmless)], 24.5, '1'],
  ['no failure that was continued', [run('Failed', { hasEffects: true, isHandled: true })], 1, ''],
  ['no failure before a success', [failed, run('Succeeded')], 2, ''],
  [
    'a failure before a drill and a preview',
    [failed, ...['Drill', 'Preview'].map((mode) => run('Succeeded', {}, { 'Run-Mode': mode }))],
    3,
    '0',
  ],
  ['a failure before a success of another plan', [failed, run('Succeeded', {}, { Plan: 'other' })], 2, '0'],
  ['a failure before a start that was refused', [failed, run('Failed', harmless)], 48, '0'],
  ['only the newest revert of a run', [failed, revert('Failed'), revert('Cancelled')], 9999, '2'],
  [
    'nothing after a full revert',
    [failed, revert('Failed'), revert('Succeeded', { 'Fully-Reverted': 'True' })],
    3,
    '',
  ],
  ['a partial revert', [run('Succeeded'), revert('Succeeded', { 'Fully-Reverted': 'False' })], 100, '1'],
  [
    'no partial revert after a week',
    [run('Succeeded'), revert('Succeeded', { 'Fully-Reverted': 'False' })],
    200,
    '',
  ],
])('the Overview shows %s [O10.5]', (_, runs, hours, shown) => {
  expect(select(runs, hours)).toBe(shown);
});
