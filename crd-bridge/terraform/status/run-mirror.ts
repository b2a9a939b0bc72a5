/**
 * Mirrors workflow updates into a run's status. Updates are merged by section and applied once, and the final status is
 * permanent.
 */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { isObject } from '../../../api/core/json.js';
import type { MirrorEnvelope, ObjectRef } from '../../../workflows/core/contract.js';
import type { TfRunUpdate } from '../../../workflows/terraform/contract/updates.js';
import { createWriteBatcher } from '../../core/status/batches.js';
import type { MirrorHandler } from '../../core/status/mirror-endpoint.js';
import type { CachedRun, IacDeps } from '../types.js';
import { mergeTfRunStatus, shrinkTfRunStatus } from './merge-run.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TfRunCallerVerifier } from './caller-verifier.js';

/** An update and the Temporal run that sent it. */
interface ReceivedUpdate extends MirrorEnvelope<TfRunUpdate> {
  runId: string;
}

const KIND = 'TerraformRun';

/**
 * @param options.ended called after a run finishes; must be idempotent
 * @param options.gone called instead if the run's object has been deleted
 */
export function createTfRunMirror(
  deps: Pick<IacDeps, 'caches' | 'events' | 'mutex' | 'now' | 'writer'>,
  options: {
    verifier: TfRunCallerVerifier;
    ended: (run: CachedRun) => Promise<void>;
    gone: (object: ObjectRef) => Promise<void>;
  },
): Omit<MirrorHandler, 'noteUpdate'> {
  const { caches, events, mutex, writer } = deps;

  /**
   * A workflow that was reset restarts its sequence. Its updates are accepted because it belongs to the recorded chain.
   */
  const isOutdated = ({ status }: CachedRun, { sequence, runId, update }: ReceivedUpdate): boolean =>
    (isTerminalRunPhase(status?.phase) && !isAfterEnd(update)) ||
    (status?.mirrored?.runId === runId && status.mirrored.sequence >= sequence);

  function project(run: CachedRun, updates: readonly ReceivedUpdate[]): CachedRun['status'] {
    const at = {
      now: deps.now().toISOString(),
      ...(generationOf(run) !== undefined && { generation: generationOf(run) }),
    };
    let current: CachedRun = run;
    for (const envelope of updates) {
      if (isOutdated(current, envelope)) continue;
      const { runId, sequence, update } = envelope;
      const status = { ...mergeTfRunStatus(current.status, update, at), mirrored: { runId, sequence } };
      current = { ...current, status };
    }
    return current === run ? undefined : current.status;
  }

  async function write(updates: readonly ReceivedUpdate[], confirm: boolean): Promise<CachedRun | undefined> {
    const [first] = updates;
    if (first === undefined) return undefined;
    const written = await writer.status(caches.runs, first.object, (run) => project(run, updates), {
      smaller: (status) => shrinkTfRunStatus(status),
      confirm,
      // The cache keeps only a stub of a finished run.
      live: updates.some(({ update }) => isAfterEnd(update)),
    });
    if (written.kind === 'gone') return undefined;
    for (const { update } of updates) recordEvents(written.object, update);
    return written.object;
  }

  function recordEvents(run: CachedRun, { events: notes = [] }: TfRunUpdate): void {
    for (const { key, type, reason, message } of notes)
      events.record(run, { type, reason, action: 'Run', message, key });
  }

  const batch = createWriteBatcher<ReceivedUpdate>({
    mutex,
    write: async (updates) => {
      await write(updates, false);
    },
  });
  const keyOf = ({ object }: MirrorEnvelope): string => `${KIND} ${object.namespace}/${object.name}`;

  return {
    kind: KIND,
    async verify({ object }) {
      await options.verifier.verify(object);
    },
    mirror: (envelope) => {
      const received = parseEnvelope(envelope);
      if (isTerminalRunPhase(received.update.progress?.phase))
        throw ApplicationFailure.nonRetryable(
          `a non-final update of ${envelope.object.name} has a final phase`,
          'NotSealed',
        );
      return batch(keyOf(envelope), received);
    },
    async finish(envelope) {
      const received = parseEnvelope(envelope);
      if (!isTerminalRunPhase(received.update.progress?.phase))
        throw ApplicationFailure.nonRetryable(
          `the final update of ${envelope.object.name} has no final phase`,
          'NotSealed',
        );
      const run = await mutex.run(keyOf(envelope), () => write([received], true));
      await (run === undefined ? options.gone(envelope.object) : options.ended(run));
    },
  };
}

/** Whether this is the update that a run may still send after it finishes: its notification deliveries. */
const isAfterEnd = ({ notifications, ...rest }: TfRunUpdate): boolean =>
  notifications !== undefined && Object.keys(rest).length === 0;

/** @throws ApplicationFailure if the update is malformed */
function parseEnvelope(envelope: MirrorEnvelope): ReceivedUpdate {
  if (!isObject(envelope.update))
    throw ApplicationFailure.nonRetryable(`malformed update of ${envelope.object.name}`, 'NotSealed');
  const { runId = '' } = activityInfo().workflowExecution ?? {};
  return { ...envelope, update: envelope.update, runId };
}

const generationOf = ({ metadata }: CachedRun): number | undefined => metadata.generation;
