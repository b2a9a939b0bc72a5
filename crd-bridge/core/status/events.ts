import { createHash } from 'node:crypto';
import { truncateWithEllipsis } from '../../../api/core/text.js';
import type { KubeClient } from '../../../kube/client.js';
import { isAlreadyExists } from '../../../kube/error.js';
import type { Cacheable } from '../../../kube/informer.js';
import type { OnWrite } from './writer.js';
import { withoutQuotedOutput } from '../../../api/core/quoted-output.js';
import type { EventType } from '../../../api/core/warning.js';

export interface EventNote {
  type: EventType;
  /** CamelCase, stable. */
  reason: string;
  /** What the bridge was doing: CamelCase. */
  action: string;
  message: string;
  /** Distinguishes Events with the same reason on one object. Each key is recorded once. */
  key?: string;
}

/** Records Kubernetes Events on a best-effort basis: it never rejects and never blocks the caller. */
export interface EventRecorder {
  record(object: Cacheable, note: EventNote): void;
  /** Sends all delayed Events now and waits until they are sent. */
  flush(): Promise<void>;
}

const MAX_NOTE_LENGTH = 1000;
const MAX_NAME_LENGTH = 230;
/** Normal Events are delayed by this much, so that the steps of a run go first. */
const NORMAL_DELAY_MS = 1000;
/**
 * Each concurrent request needs a connection. A run that fails hundreds of actions at once would cause as many TLS
 * handshakes, which delay admission reviews beyond their timeout.
 */
const MAX_CONCURRENT_WRITES = 16;

/**
 * Writes events.k8s.io/v1 Events, one object each and without series. The name is derived from the content, so retries,
 * restarts and other replicas get AlreadyExists instead of writing a duplicate.
 */
export function createEventRecorder(options: {
  kube: KubeClient;
  controller: string;
  instance: string;
  onWrite: OnWrite;
  onError: (error: unknown) => void;
}): EventRecorder {
  const pending = new Set<Promise<void>>();
  const delayed = new Map<NodeJS.Timeout, () => void>();

  const queued: (() => Promise<void>)[] = [];

  function sendQueued(limit = MAX_CONCURRENT_WRITES): void {
    for (const start of queued.splice(0, limit - pending.size)) {
      const sent = start().finally(() => {
        pending.delete(sent);
        sendQueued();
      });
      pending.add(sent);
    }
  }

  return {
    record(object, note) {
      const eventTime = new Date().toISOString().replace('Z', '000Z');
      const sendNow = (): void => {
        queued.push(() => send(object, note, eventTime));
        sendQueued();
      };
      if (note.type !== 'Normal') {
        sendNow();
        return;
      }
      const timer = setTimeout(() => {
        delayed.delete(timer);
        sendNow();
      }, NORMAL_DELAY_MS);
      delayed.set(timer, sendNow);
    },
    async flush() {
      for (const [timer, sendNow] of delayed) {
        clearTimeout(timer);
        sendNow();
      }
      delayed.clear();
      // A shutdown must not wait for one timeout after another.
      sendQueued(Infinity);
      await Promise.all(pending);
    },
  };

  async function send(object: Cacheable, note: EventNote, eventTime: string): Promise<void> {
    const { name, namespace, uid } = object.metadata;
    const id = createHash('sha256')
      .update([uid, note.reason, note.key ?? ''].join('\n'))
      .digest('hex')
      .slice(0, 16);
    try {
      await options.kube.create({
        apiVersion: 'events.k8s.io/v1',
        kind: 'Event',
        metadata: { name: `${name.slice(0, MAX_NAME_LENGTH)}.${id}`, namespace: namespace ?? 'default' },
        eventTime,
        reportingController: options.controller,
        reportingInstance: options.instance.slice(0, 128),
        type: note.type,
        reason: note.reason,
        action: note.action,
        note: truncateWithEllipsis(withoutQuotedOutput(note.message), MAX_NOTE_LENGTH),
        regarding: {
          apiVersion: object.apiVersion,
          kind: object.kind,
          name,
          ...(namespace !== undefined && { namespace }),
          ...(uid !== undefined && { uid }),
        },
      });
      options.onWrite({ kind: 'Event', verb: 'create', result: 'ok' });
    } catch (error) {
      if (isAlreadyExists(error)) return;
      options.onWrite({ kind: 'Event', verb: 'create', result: 'error' });
      options.onError(error);
    }
  }
}
