import { countOf } from '../../core/text.js';
import type { Tone, ViewTable } from '../../core/view/model.js';
import { isCoverageGap, type Coverage, type CoveredWorkload } from '../schema/coverage.js';

const toneOf = (row: CoveredWorkload): Tone =>
  isCoverageGap(row) ? 'warning' : row.result === 'Covered' ? 'success' : 'idle';

/** The workloads of both clusters side by side (O5.10). */
export function toCoverageTables(coverage: Coverage | undefined): ViewTable[] {
  if (coverage === undefined) return [];
  const { from, to, workloads, omitted, notChecked = [] } = coverage;
  const notes = [
    ...(omitted === undefined ? [] : [`${countOf(omitted, 'further workload')} not listed.`]),
    ...(notChecked.length === 0 ? [] : [`Not checked: ${notChecked.join('; ')}.`]),
  ];
  return [
    {
      id: 'coverage',
      title: 'Coverage',
      columns: ['Workload', from, to, 'Result', 'Details'],
      rows: workloads.map((row) => ({
        cells: [row.workload, row.from, row.to, row.result, row.message ?? ''],
        tone: toneOf(row),
      })),
      note: notes.join(' ') || undefined,
    },
  ];
}
