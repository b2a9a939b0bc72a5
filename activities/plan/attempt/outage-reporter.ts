/** Reports a target that does not answer: to the run's status, and to the worker, which frees the attempt's slot. */
import { cutText } from '../../../api/core/text.js';
import { describeTarget, describeUnreachable, SILENCE_MS } from '../../../api/plan/outage.js';
import type { Unreachable } from '../../../api/plan/types.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import type { AttemptMonitor } from '../../core/attempt-monitor.js';
import type { SlotExemptions } from '../../core/slots.js';
import { NO_RESPONSE } from './contact.js';
import type { Contact, Silence } from './contact.js';
import type { NoteSender } from './notes.js';
import type { AttemptSeries } from './series.js';

/** A broken watch is opened again within this time, and is then not worth a note. */
const RECONNECT_MS = 1_500;
/** Each note adds to the workflow history, so a target that comes and goes is reported less and less often. */
const NOTE_GAP_GROWTH = 1.5;
const FIRST_NOTE_GAP_MS = 500;
const MAX_CAUSE = 200;

export interface OutageReporter {
  /** What does not answer now. */
  current: () => Unreachable | undefined;
  /** Call it several times a second. */
  poll: () => void;
  /** Reports the current state at once. Call it at the end of an attempt after which the action goes on. */
  flush: () => void;
  stop: () => void;
}

interface ReporterSetup {
  task: ActionTask;
  contact: Contact;
  series: AttemptSeries;
  monitor: AttemptMonitor;
  notes: NoteSender;
  slots: SlotExemptions | undefined;
}

const hasLasted = ({ since, failure }: Silence): boolean =>
  Date.now() - since >= SILENCE_MS && Date.now() - (failure?.at ?? 0) >= RECONNECT_MS;

export function createOutageReporter(setup: ReporterSetup): OutageReporter {
  const { task, contact, series, notes } = setup;
  const inherited = series.progress.unreachable;
  const slot = createSlotSwitch(setup);
  let shown = inherited;
  let next = { at: 0, gapMs: FIRST_NOTE_GAP_MS };

  function current(): Unreachable | undefined {
    const outage = contact.outage();
    if (outage === undefined) return undefined;
    const continues = inherited?.name === outage.peer.name && contact.answeredBy() === undefined;
    return {
      ...outage.peer,
      since: continues ? inherited.since : new Date(outage.since).toISOString(),
      cause: cutText(outage.failure?.cause ?? NO_RESPONSE, MAX_CAUSE, '…'),
    };
  }

  function flush(): void {
    const [before, now] = [shown, current()];
    const changed = now ?? (contact.answeredBy() && before);
    if (changed === undefined || before?.since === now?.since) return;
    const show = (target: Unreachable | undefined): void => {
      shown = target;
      series.setUnreachable(target);
    };
    show(now);
    next = { at: Date.now() + next.gapMs, gapMs: next.gapMs * NOTE_GAP_GROWTH };
    const message = now === undefined ? `${describeTarget(changed)} answers again` : describeUnreachable(now);
    notes.send({ at: task.at, message, unreachable: now ?? null }, () => shown === now && show(before));
  }

  return {
    current,
    flush,
    poll() {
      const outage = contact.outage();
      slot.update(contact.silence());
      if (Date.now() >= next.at && (outage === undefined || hasLasted(outage))) flush();
    },
    stop: () => slot.update(undefined),
  };
}

/** An attempt gives up its slot without the usual wait if others already hang on the same target. */
function createSlotSwitch({ slots, monitor }: ReporterSetup): {
  update: (silence: Silence | undefined) => void;
} {
  let end: (() => void) | undefined;
  return {
    update(silence) {
      const isStalled =
        silence !== undefined &&
        (Date.now() - silence.since >= SILENCE_MS || slots?.isAwaited(silence.peer.name) === true);
      monitor.isStalled = isStalled;
      if (isStalled) end ??= slots?.exempt(silence.peer.name);
      else {
        end?.();
        end = undefined;
      }
    },
  };
}
