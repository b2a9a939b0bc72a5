/** What run and gateway agree on, where agents are reached by CloudEvents (M9.1). */
import type { AgentStage, Findings, Order, Role } from '../../api/migration/messages.js';
import type { MigrationSpec } from '../../api/migration/schema.js';
import type { Statement } from '../../api/migration/voucher.js';

/** Most rounds of one epoch. Each has a migration id of its own (M9.7). */
export const MAX_ROUNDS = 6;

/** Input of `sendEvent`. It holds no secret: the gateway reads the token itself. */
export interface Dispatch extends Pick<
  Order,
  'role' | 'stage' | 'clusters' | 'placement' | 'rollbackStage' | 'time' | 'expires'
> {
  spec: MigrationSpec;
  /** From 0. */
  round: number;
  /** Says in which namespace of the target the ServiceAccount is. */
  credential?: Statement<'credential'>;
}

/** The signal by which the gateway hands a report to its run. */
export const HUB_REPORT = 'hubReport';

/** Argument of {@link HUB_REPORT}. A resync has neither stage nor round. */
export interface HubReport extends Findings {
  eventId: string;
  role: Role;
  stage?: AgentStage;
  round?: number;
}
