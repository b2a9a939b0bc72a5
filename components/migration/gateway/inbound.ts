import { cutText } from '../../../api/core/text.js';
import { decodeEvent, type EventFields } from '../../../api/migration/event-codecs.js';
import type { Findings } from '../../../api/migration/messages.js';
import type { HubReport } from '../../../workflows/migration/contract-events.js';
import { liveRuns, migrationIds, type GlobalHub, type LiveRun } from './live-runs.js';

/** The outcome of an inbound event. Every value except the first two means that the event was dropped. */
export type Fate = 'signalled' | 'relayed' | 'malformed' | 'wrong_sender' | 'unknown_migration';

/** The destinations of inbound events. */
export interface Inbound extends GlobalHub {
  signal(run: LiveRun, report: HubReport): Promise<unknown>;
  /** Forwards a bundle to its target when the hubs cannot reach each other. */
  relay(event: EventFields): Promise<void>;
}

const MAX_ERRORS = 100;
const MAX_TEXT = 500;

/**
 * Delivers an event to its run (M9.1). Rejects if delivery fails, so that the event is redelivered.
 *
 * @param sender the hub that the transport authenticated
 */
export async function takeEvent(
  inbound: Inbound,
  event: EventFields | undefined,
  sender: unknown,
): Promise<Fate> {
  const message = event && decodeEvent(event);
  if (message === undefined || typeof event?.id !== 'string') return 'malformed';
  if (message.sender !== sender || message.kind === 'order') return 'wrong_sender';
  const isResync = message.kind === 'report' && message.findings.resync === true;
  const isParty = ({ from, to }: LiveRun): boolean =>
    message.kind === 'bundle' ? from === sender && to === message.receiver : from === sender || to === sender;
  const runs = (await liveRuns(inbound)).filter((run) =>
    isResync ? isParty(run) : migrationIds(run).includes(message.migrationId),
  );
  if (runs.length === 0) return 'unknown_migration';
  if (!runs.every(isParty)) return 'wrong_sender';
  if (message.kind === 'bundle') {
    await inbound.relay(event);
    return 'relayed';
  }
  for (const run of runs) {
    await inbound.signal(run, {
      ...bounded(message.findings),
      eventId: `${message.sender}/${cutText(event.id, 100)}`,
      role: run.from === sender ? 'source' : 'target',
      ...(!isResync && { stage: message.stage, round: migrationIds(run).indexOf(message.migrationId) }),
    });
  }
  return 'signalled';
}

/**
 * Truncates messages, which end up in workflow history and status (M11.5). The cluster lists drive decisions and are
 * kept whole.
 */
function bounded({ errMessage, clusterErrors = {}, ...lists }: Findings): Findings {
  const errors = Object.entries(clusterErrors).slice(0, MAX_ERRORS);
  return {
    ...lists,
    errMessage: errMessage && cutText(errMessage, MAX_TEXT),
    clusterErrors: Object.fromEntries(errors.map(([name, text]) => [name, cutText(text, MAX_TEXT)])),
  };
}
