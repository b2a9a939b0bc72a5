import { ActivityFailure, condition, log } from '@temporalio/workflow';
import { MIGRATION } from '../../api/migration/names.js';
import type { MigrationRun } from '../../api/migration/signed-token.js';
import { bridgeActivities } from '../core/bridge-activities.js';
import type { MirrorEnvelope } from '../core/contract.js';
import type { MigrationUpdate } from './contract.js';
import type { MigrationRunPorts } from './ports.js';

/** Sends a run's updates to the bridge, one at a time and in order. */
export interface MigrationReporter extends Pick<MigrationRunPorts, 'mirror' | 'record'> {
  finish(update: MigrationUpdate): Promise<void>;
}

type Verb = keyof MigrationReporter;

/** A progress update within a phase waits this long, in case a newer one replaces it. */
const PROGRESS_DELAY_MS = 2000;

/** Every phase change is sent. Of several progress updates within a phase, only the latest is sent. */
export function createMigrationReporter({
  cluster,
  namespace,
  name,
  uid,
  epoch,
}: MigrationRun): MigrationReporter {
  const waiting: { verb: Verb; update: MigrationUpdate }[] = [];
  let sent = Promise.resolve();
  let sequence = 0;
  let lastSentPhase: string | undefined;

  async function sendNext(): Promise<void> {
    if (waiting[0]?.verb === 'mirror' && waiting[0].update.phase === lastSentPhase)
      await condition(() => waiting.length > 1 || waiting[0]?.verb !== 'mirror', PROGRESS_DELAY_MS);
    const next = waiting.shift();
    if (next === undefined) return;
    const { verb, update } = next;
    lastSentPhase = update.phase;
    sequence += 1;
    const bridge = bridgeActivities<Record<Verb, (envelope: MirrorEnvelope) => Promise<void>>>(
      { cluster },
      update.phase,
    );
    try {
      await bridge[verb]({
        kind: MIGRATION.kind,
        object: { namespace, name, uid },
        epoch,
        speaker: 'run',
        sequence,
        update,
      });
    } catch (error) {
      if (!(error instanceof ActivityFailure)) throw error;
      // A failed status update must not leave clusters partly migrated.
      log.warn('the bridge rejected an update', { phase: update.phase });
    }
  }

  function send(verb: Verb, update: MigrationUpdate): Promise<void> {
    const last = waiting.at(-1);
    if (last?.verb === 'mirror' && last.update.phase === update.phase) {
      last.verb = verb;
      last.update = { ...update, warnings: [...last.update.warnings, ...update.warnings] };
    } else {
      waiting.push({ verb, update });
      sent = sent.then(sendNext);
    }
    return sent;
  }

  return {
    mirror: (update) => void send('mirror', update),
    record: (update) => send('record', update),
    finish: (update) => send('finish', update),
  };
}
