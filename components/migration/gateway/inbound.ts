import { cutText } from '../../../api/core/text.js';
import {
  decodeMigrationEvent,
  isClusterName,
  type EventFields,
} from '../../../api/migration/event-codecs.js';
import type { HubRole, StageFindings, StageReport } from '../../../api/migration/messages.js';
import { formatFirstFive } from '../../../api/migration/stages.js';
import type { HubReport } from '../../../workflows/migration/contract-events.js';
import {
  listLiveMigrationRuns,
  migrationIdsByRound,
  type GlobalHubReader,
  type LiveMigrationRun,
} from './live-runs.js';

/** The outcome of an inbound event. Every value except the first two means that the event was dropped. */
export type InboundEventOutcome =
  | 'signalled'
  | 'relayed'
  | 'malformed'
  | 'wrong_sender'
  | 'unknown_migration';

/** The destinations of inbound events. */
export interface InboundEventDeps extends GlobalHubReader {
  signal(run: LiveMigrationRun, report: HubReport): Promise<unknown>;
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
export async function routeInboundEvent(
  inbound: InboundEventDeps,
  event: EventFields | undefined,
  sender: unknown,
): Promise<InboundEventOutcome> {
  const message = event && decodeMigrationEvent(event);
  if (message === undefined || typeof event?.id !== 'string') return 'malformed';
  if (message.sender !== sender || message.kind === 'order') return 'wrong_sender';
  const isResync = message.kind === 'report' && message.findings.resync === true;
  const isParty = ({ from, to }: LiveMigrationRun): boolean =>
    message.kind === 'bundle' ? from === sender && to === message.receiver : from === sender || to === sender;
  const runs = (await listLiveMigrationRuns(inbound)).filter((run) =>
    isResync ? isParty(run) : migrationIdsByRound(run).includes(message.migrationId),
  );
  if (runs.length === 0) return 'unknown_migration';
  if (!runs.every(isParty)) return 'wrong_sender';
  if (message.kind === 'bundle') {
    await inbound.relay(event);
    return 'relayed';
  }
  for (const run of runs) {
    const role = run.from === sender ? 'source' : 'target';
    await inbound.signal(run, {
      ...truncateFindings(dropOutdatedErrors(message, role)),
      eventId: `${message.sender}/${cutText(event.id, 100)}`,
      role,
      ...(!isResync && {
        stage: message.stage,
        round: migrationIdsByRound(run).indexOf(message.migrationId),
      }),
    });
  }
  return 'signalled';
}

/** When Global Hub's source agent has had to wait for a cluster's return, its success still lists that cluster (M9.13). */
const dropOutdatedErrors = ({ stage, findings }: StageReport, role: HubRole): StageFindings =>
  stage === 'Rollbacking' && role === 'source' && findings.errMessage === undefined
    ? { ...findings, clusterErrors: undefined }
    : findings;

/**
 * Truncates messages, which end up in workflow history and status (M11.5). The cluster lists drive decisions and are
 * kept whole.
 */
function truncateFindings({ errMessage, clusterErrors = {}, ...lists }: StageFindings): StageFindings {
  const errors = Object.entries(clusterErrors);
  // Global Hub's agent only counts the errors in its message, and has their causes in the map (M9.13).
  const causes = errors.some(([, text]) => errMessage?.includes(text))
    ? []
    : errors.map(([key, text]) => `${key}: ${text}`);
  const summary = [errMessage, formatFirstFive(causes, '; ')].filter(Boolean).join(': ');
  return {
    ...lists,
    errMessage: summary === '' ? undefined : cutText(summary, MAX_TEXT),
    clusterErrors: Object.fromEntries(
      errors
        .filter(([key]) => isClusterName(key))
        .slice(0, MAX_ERRORS)
        .map(([name, text]) => [name, cutText(text, MAX_TEXT)]),
    ),
  };
}
