import type { Registry } from 'prom-client';
import type { JournalReport } from '../../../shared/records/journal-state.js';
import { createCallbackGauge } from '../../core/callback-gauge.js';

export interface JournalMetrics {
  watch(read: () => JournalReport): void;
}

export function createJournalMetrics(registry: Registry): JournalMetrics {
  const lag = createCallbackGauge(registry, {
    name: 'drover_journal_lag_seconds',
    help: 'How far the journal is behind. On the active installation, the age of the oldest change that is not copied; on a standby, the age of the newest record that it could read.',
    labelNames: ['role'],
  });
  const problems = createCallbackGauge(registry, {
    name: 'drover_journal_standby_problems',
    help: 'On a standby, 1 if its bridge cannot read, write or delete in the bucket, or cannot load the keys.',
    labelNames: [],
  });
  const startTime = new Date().toISOString();
  return {
    watch(read) {
      problems.add(() => {
        const { claim, problem, accessProblem } = read();
        return claim === undefined ? [[{}, Number((problem ?? accessProblem) !== undefined)]] : [];
      });
      lag.add(() => {
        const { lagSeconds, newestRecord = startTime } = read();
        return lagSeconds === undefined
          ? [[{ role: 'standby' }, Math.max(0, (Date.now() - Date.parse(newestRecord)) / 1000)]]
          : [[{ role: 'active' }, lagSeconds]];
      });
    },
  };
}
