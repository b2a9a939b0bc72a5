import { cutText } from '../../../api/core/text.js';
import { decodeEvent, type EventFields } from '../../../api/migration/event-codecs.js';
import type { Findings } from '../../../api/migration/messages.js';
import type { HubReport } from '../../../workflows/migration/contract-events.js';
import { liveRuns, migrationIds, type GlobalHub, type LiveRun } from './live-runs.js';

/** What became of an event that came in. All but the first two mean that it was dropped. */
export type Fate = 'signalled' | 'relayed' | 'malformed' | 'wrong_sender' | 'unknown_migration';

/** Where events go on to. */
export interface Inbound extends GlobalHub {
  signal(run: LiveRun, report: HubReport): Promise<unknown>;
  /** Hands a bundle to its target, where hubs do not reach each other. */
  relay(event: EventFields): Promise<void>;
}

const MAX_ERRORS = 100;
const MAX_TEXT = 500;

/**
 * Hands an event to the run that it is for (M9.1). Rejects when that could not be done, so that it comes again.
 *
 * @param sender whom the transport vouches for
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

/** Texts go into history and status (M11.5). The lists that decide are kept whole. */
function bounded({ errMessage, clusterErrors = {}, ...lists }: Findings): Findings {
  const errors = Object.entries(clusterErrors).slice(0, MAX_ERRORS);
  return {
    ...lists,
    errMessage: errMessage && cutText(errMessage, MAX_TEXT),
    clusterErrors: Object.fromEntries(errors.map(([name, text]) => [name, cutText(text, MAX_TEXT)])),
  };
}
