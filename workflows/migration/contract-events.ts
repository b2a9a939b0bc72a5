/** The contract between a run and the gateway, for agents that use CloudEvents (M9.1). */
import type { AgentStage, StageFindings, StageOrder, HubRole } from '../../api/migration/messages.js';
import type { MigrationSpec } from '../../api/migration/schema.js';
import type { SignedStatement } from '../../api/migration/signed-token.js';

/** Maximum number of rounds in one epoch. Each round has its own migration ID (M9.7). */
export const MAX_EVENT_ROUNDS = 6;

/** Input of `sendEvent`. It contains no secrets, because the gateway reads the token itself. */
export interface SendEventInput extends Pick<
  StageOrder,
  'role' | 'stage' | 'clusters' | 'placement' | 'rollbackStage' | 'dependencies' | 'time' | 'expires'
> {
  spec: MigrationSpec;
  /** Zero-based. */
  round: number;
  /** Supplies the namespace of the ServiceAccount on the target. */
  credential?: SignedStatement<'credential'>;
}

/** The signal that the gateway uses to deliver a report to its run. */
export const HUB_REPORT = 'hubReport';

/** Argument of {@link HUB_REPORT}. A resync report has no stage or round. */
export interface HubReport extends StageFindings {
  eventId: string;
  role: HubRole;
  stage?: AgentStage;
  round?: number;
}
