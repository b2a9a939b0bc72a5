/**
 * Mirrors workflow updates into a run's status. Updates are merged by section and applied once, and the final status is
 * permanent.
 */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { isObject } from '../../../api/core/json.js';
import type { MirrorEnvelope, ObjectRef } from '../../../workflows/core/contract.js';
import type { TfRunUpdate } from '../../../workflows/terraform/contract-updates.js';
import { createBatches } from '../../core/batches.js';
import type { MirrorRow } from '../../core/mirror-endpoint.js';
import type { CachedRun, IacDeps } from '../types.js';
import { mergeRun, smallerRun } from './merge-run.js';
import { isEnd } from '../../../api/terraform/run-ends.js';
import type { RunVouching } from './vouching.js';

/** An update and the Temporal run that sent it. */
interface Said extends MirrorEnvelope<TfRunUpdate> {
  runId: string;
}

const KIND = 'TerraformRun';

/**
 * @param options.ended called after a run finishes; must be idempotent
 * @param options.gone called instead if the run's object has been deleted
 */
export function createRunMirror(
  deps: Pick<IacDeps, 'caches' | 'events' | 'mutex' | 'now' | 'writer'>,
  options: {
    vouching: RunVouching;
    ended: (run: CachedRun) => Promise<void>;
    gone: (object: ObjectRef) => Promise<void>;
  },
): Omit<MirrorRow, 'heard'> {
  const { caches, events, mutex, writer } = deps;

  /**
   * A workflow that was reset restarts its sequence. Its updates are accepted because it belongs to the recorded chain.
   */
  const isOutdated = ({ status }: CachedRun, { sequence, runId, update }: Said): boolean =>
    (isEnd(status?.phase) && !isAfterEnd(update)) ||
    (status?.mirrored?.runId === runId && status.mirrored.sequence >= sequence);

  function project(run: CachedRun, updates: readonly Said[]): CachedRun['status'] {
    const at = {
      now: deps.now().toISOString(),
      ...(generationOf(run) !== undefined && { generation: generationOf(run) }),
    };
    let current: CachedRun = run;
    for (const said of updates) {
      if (isOutdated(current, said)) continue;
      const { runId, sequence, update } = said;
      const status = { ...mergeRun(current.status, update, at), mirrored: { runId, sequence } };
      current = { ...current, status };
    }
    return current === run ? undefined : current.status;
  }

  async function write(updates: readonly Said[], confirm: boolean): Promise<CachedRun | undefined> {
    const [first] = updates;
    if (first === undefined) return undefined;
    const written = await writer.status(caches.runs, first.object, (run) => project(run, updates), {
      smaller: (status) => smallerRun(status),
      confirm,
      // The cache keeps only a stub of a finished run.
      live: updates.some(({ update }) => isAfterEnd(update)),
    });
    if (written.kind === 'gone') return undefined;
    for (const { update } of updates) tell(written.object, update);
    return written.object;
  }

  function tell(run: CachedRun, { events: notes = [] }: TfRunUpdate): void {
    for (const { key, type, reason, message } of notes)
      events.record(run, { type, reason, action: 'Run', message, key });
  }

  const batch = createBatches<Said>({
    mutex,
    write: async (updates) => {
      await write(updates, false);
    },
  });
  const keyOf = ({ object }: MirrorEnvelope): string => `${KIND} ${object.namespace}/${object.name}`;

  return {
    kind: KIND,
    async vouch({ object }) {
      await options.vouching.vouch(object);
    },
    mirror: (said) => {
      const read = contentOf(said);
      if (isEnd(read.update.progress?.phase))
        throw ApplicationFailure.nonRetryable(
          `a non-final update of ${said.object.name} has a final phase`,
          'NotSealed',
        );
      return batch(keyOf(said), read);
    },
    async finish(said) {
      const read = contentOf(said);
      if (!isEnd(read.update.progress?.phase))
        throw ApplicationFailure.nonRetryable(
          `the final update of ${said.object.name} has no final phase`,
          'NotSealed',
        );
      const run = await mutex.run(keyOf(said), () => write([read], true));
      await (run === undefined ? options.gone(said.object) : options.ended(run));
    },
  };
}

/** Whether this is the update that a run may still send after it finishes: its notification deliveries. */
const isAfterEnd = ({ notifications, ...rest }: TfRunUpdate): boolean =>
  notifications !== undefined && Object.keys(rest).length === 0;

/** @throws ApplicationFailure if the update is malformed */
function contentOf(said: MirrorEnvelope): Said {
  if (!isObject(said.update))
    throw ApplicationFailure.nonRetryable(`malformed update of ${said.object.name}`, 'NotSealed');
  const { runId = '' } = activityInfo().workflowExecution ?? {};
  return { ...said, update: said.update, runId };
}

const generationOf = ({ metadata }: CachedRun): number | undefined => metadata.generation;
