import { ApplicationFailure } from '@temporalio/common';
import { isObject } from '../../api/core/json.js';
import type { MirrorEnvelope } from '../../workflows/core/contract.js';

/** Writes the updates of one kind's runs to status. Every method is idempotent, and none ever fails a run. */
export interface MirrorRow {
  readonly kind: string;
  /** Converts an update from a run of an earlier release into an envelope. Undefined if it is for another kind. */
  former?(said: object): MirrorEnvelope | undefined;
  /**
   * Verifies that the sender may update the object.
   *
   * @throws ApplicationFailure, which is retryable only if a retry can help
   */
  vouch(said: MirrorEnvelope): Promise<void>;
  /** Called for each verified update, which shows that the run is alive. */
  heard(said: MirrorEnvelope): void;
  /** Merges an update into the status. Returns the response for the sender, such as its update interval. */
  mirror(said: MirrorEnvelope): Promise<unknown>;
  /** Writes the final status. Absent if runs do not write a final status for this kind. */
  finish?(said: MirrorEnvelope): Promise<void>;
  /** Writes metadata and status, and resolves only once they are stored. */
  record?(said: MirrorEnvelope): Promise<void>;
  /** Removes the finalizer. */
  release?(said: MirrorEnvelope): Promise<void>;
}

/** The names of the activities that a run can call on the bridge. */
export type MirrorVerb = 'mirror' | 'finish' | 'record' | 'release';

/** The activities through which runs of all kinds write to their objects. */
export type MirrorEndpoint = Record<MirrorVerb, (said: object) => Promise<unknown>>;

/**
 * Creates one endpoint for all kinds. It finds the handler for an envelope, has it verify the sender, and dispatches.
 *
 * @param options.onUpdate called for every verified update
 * @param options.onDone called with the object's kind after an update was handled
 */
export function createMirrorEndpoint(options: {
  rows: readonly MirrorRow[];
  onUpdate: (verb: MirrorVerb) => void;
  onDone?: (kind: string, verb: MirrorVerb) => void;
}): MirrorEndpoint {
  const byKind = new Map(options.rows.map((row) => [row.kind, row]));

  function open(said: object): { row: MirrorRow; envelope: MirrorEnvelope } {
    if (isEnvelope(said)) {
      const row = byKind.get(said.kind);
      // A newer worker may use a kind that this bridge only supports after its own upgrade.
      if (row === undefined)
        throw ApplicationFailure.retryable(`this bridge does not handle kind "${said.kind}"`, 'UnknownKind');
      return { row, envelope: said };
    }
    for (const row of options.rows) {
      const envelope = row.former?.(said);
      if (envelope !== undefined) return { row, envelope };
    }
    throw ApplicationFailure.nonRetryable(
      'the update is not for any kind that this bridge handles',
      'UnknownKind',
    );
  }

  async function receive(verb: MirrorVerb, said: object): Promise<unknown> {
    const { row, envelope } = open(said);
    const handle = row[verb]?.bind(row);
    if (handle === undefined)
      throw ApplicationFailure.nonRetryable(`kind ${row.kind} does not support "${verb}"`, 'UnknownUpdate');
    await row.vouch(envelope);
    row.heard(envelope);
    options.onUpdate(verb);
    const told = await handle(envelope);
    options.onDone?.(row.kind, verb);
    return told;
  }

  return {
    mirror: (said) => receive('mirror', said),
    finish: (said) => receive('finish', said),
    record: (said) => receive('record', said),
    release: (said) => receive('release', said),
  };
}

function isEnvelope(said: object): said is MirrorEnvelope {
  const { kind, object, epoch, speaker, sequence } = said as Partial<MirrorEnvelope>;
  return (
    typeof kind === 'string' &&
    isObject(object) &&
    typeof epoch === 'number' &&
    typeof speaker === 'string' &&
    typeof sequence === 'number'
  );
}
