import type { CoreActivityDeps } from '../core/deps.js';
import type { SlotExemptions } from '../core/slots.js';
import type { CallerCheck } from './attempt/caller-origin.js';
import type { NoteSender } from './attempt/notes.js';
import type { WorkerJournal } from './journal/journaled-activities.js';

/** Dependencies of the activities of DR plans. */
export interface ActivityDeps extends CoreActivityDeps {
  /** Reports what an action is waiting for while it runs. */
  notes: NoteSender;
  /** Absent only in tests that call activities without a workflow. */
  isOwnCaller?: CallerCheck | undefined;
  slots?: SlotExemptions | undefined;
  /** The management cluster runs no containers. */
  simulatesPods?: boolean;
  journal?: WorkerJournal | undefined;
  /** Until this time, runs that a release without seals started may continue. */
  acceptUnsealedUntil?: Date | undefined;
  /** The origin of the web console, to which a plan's notifications link. */
  consoleUrl?: string | undefined;
}
