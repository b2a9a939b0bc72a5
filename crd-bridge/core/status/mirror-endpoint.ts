import { ApplicationFailure } from '@temporalio/common';
import { isObject } from '../../../api/core/json.js';
import type { MirrorEnvelope } from '../../../workflows/core/contract.js';

/** Writes the updates of one kind's runs to status. Every method is idempotent, and none ever fails a run. */
export interface MirrorHandler {
  readonly kind: string;
  /** Converts an update from a run of an earlier release into an envelope. Undefined if it is for another kind. */
  fromLegacy?(message: object): MirrorEnvelope | undefined;
  /**
   * Verifies that the sender may update the object.
   *
   * @throws ApplicationFailure, which is retryable only if a retry can help
   */
  verify(message: MirrorEnvelope): Promise<void>;
  /** Called for each verified update, which shows that the run is alive. */
  noteUpdate(message: MirrorEnvelope): void;
  /** Merges an update into the status. Returns the response for the sender, such as its update interval. */
  mirror(message: MirrorEnvelope): Promise<unknown>;
  /** Writes the final status. Absent if runs do not write a final status for this kind. */
  finish?(message: MirrorEnvelope): Promise<unknown>;
  /** Writes metadata and status, and resolves only once they are stored. */
  record?(message: MirrorEnvelope): Promise<void>;
  /** Removes the finalizer. */
  release?(message: MirrorEnvelope): Promise<void>;
}

/** The names of the activities that a run can call on the bridge. */
export type MirrorVerb = 'mirror' | 'finish' | 'record' | 'release';

/** The activities through which runs of all kinds write to their objects. */
export type MirrorEndpoint = Record<MirrorVerb, (message: object) => Promise<unknown>>;

/**
 * Creates one endpoint for all kinds. It finds the handler for an envelope, has it verify the sender, and dispatches.
 *
 * @param options.onUpdate called for every verified update
 * @param options.onDone called with the object's kind after an update was handled
 */
export function createMirrorEndpoint(options: {
  handlers: readonly MirrorHandler[];
  onUpdate: (verb: MirrorVerb) => void;
  onDone?: (kind: string, verb: MirrorVerb) => void;
}): MirrorEndpoint {
  const byKind = new Map(options.handlers.map((handler) => [handler.kind, handler]));

  function route(message: object): { row: MirrorHandler; envelope: MirrorEnvelope } {
    if (isEnvelope(message)) {
      const handler = byKind.get(message.kind);
      // While a change of --systems rolls out, another replica may handle the kind.
      if (handler === undefined)
        throw ApplicationFailure.retryable(
          `this bridge does not handle kind "${message.kind}"`,
          'UnknownKind',
        );
      return { row: handler, envelope: message };
    }
    for (const handler of options.handlers) {
      const envelope = handler.fromLegacy?.(message);
      if (envelope !== undefined) return { row: handler, envelope };
    }
    throw ApplicationFailure.nonRetryable(
      'the update is not for any kind that this bridge handles',
      'UnknownKind',
    );
  }

  async function receive(verb: MirrorVerb, message: object): Promise<unknown> {
    const { row: handler, envelope } = route(message);
    const handle = handler[verb]?.bind(handler);
    if (handle === undefined)
      throw ApplicationFailure.nonRetryable(
        `kind ${handler.kind} does not support "${verb}"`,
        'UnknownUpdate',
      );
    await handler.verify(envelope);
    handler.noteUpdate(envelope);
    options.onUpdate(verb);
    const response = await handle(envelope);
    options.onDone?.(handler.kind, verb);
    return response;
  }

  return {
    mirror: (message) => receive('mirror', message),
    finish: (message) => receive('finish', message),
    record: (message) => receive('record', message),
    release: (message) => receive('release', message),
  };
}

function isEnvelope(message: object): message is MirrorEnvelope {
  const { kind, object, epoch, speaker, sequence } = message as Partial<MirrorEnvelope>;
  return (
    typeof kind === 'string' &&
    isObject(object) &&
    typeof epoch === 'number' &&
    typeof speaker === 'string' &&
    typeof sequence === 'number'
  );
}
