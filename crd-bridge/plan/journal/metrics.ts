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
  const startTime = new Date().toISOString();
  return {
    watch: (read) =>
      lag.add(() => {
        const { lagSeconds, newestRecord = startTime } = read();
        return lagSeconds === undefined
          ? [[{ role: 'standby' }, Math.max(0, (Date.now() - Date.parse(newestRecord)) / 1000)]]
          : [[{ role: 'active' }, lagSeconds]];
      }),
  };
}
