/** Executes the moves from `switch-table.ts`. Each attempt reads both sides and makes one move. */
import { builders, goTo, pending, TaskError } from 'drover/operator';
import type { Attempt, ReadContext, Pending, Step } from 'drover/operator';
import { Database } from '../database/client.js';
import { SLOW_STATEMENT } from '../database/session.js';
import { isDefiniteFailure } from '../failures.js';
import { OBTenant, OBTenantOperation } from '../kinds/tenant.js';
import { ensureLogSource } from '../tenant/log-source.js';
import { findTenant } from '../tenant/lookup.js';
import { checkStandbyPair, operationTenants } from './checks.js';
import { isSwitching, nextRevertMove, nextSwitchoverMove } from './switch-table.js';
import type { ObservedRole } from './switch-table.js';
import { isClusterGone } from '../protection.js';

type Operation = typeof OBTenantOperation;
type Side = 'primary' | 'standby';
const { task } = builders(OBTenantOperation);

const STATEMENTS = {
  demote: { side: 'primary', statement: 'switchover to standby' },
  promote: { side: 'standby', statement: 'switchover to primary' },
  restore: { side: 'primary', statement: 'switchover to primary' },
} as const;

const TAKE_OVER = '; if the primary is lost, a FAILOVER with spec.force takes over';

/** State that must survive between attempts (F8.3). Times are Unix timestamps in milliseconds. */
interface Notes {
  /** Recorded before a statement is sent, so that the next attempt knows that a lost attempt may have sent it. */
  sending?: keyof typeof STATEMENTS;
  /** When each side was last sent a statement that may still take effect. */
  sent: Partial<Record<Side, number>>;
  /** When the switchover was first found to be blocked. Downtime of the operator itself is not a reason to revert. */
  hinderedSince?: number;
  /** True only if it is certain that no statement was ever sent. */
  untouched?: boolean;
  /** The last error from a rejected statement. */
  cause?: string;
}

const tenantOf = ({ spec }: Pick<ReadContext<Operation>, 'spec'>, side: Side): string =>
  spec.switchover?.[`${side}Tenant`] ?? '';

function currentNotes(c: Pick<Step, 'notes' | 'interrupted' | 'inherited' | 'status'>, now: number): Notes {
  // If the operation was resumed from another workflow or operator, it is unknown what was sent before.
  const notes = (c.notes as Notes | undefined) ?? {
    untouched: !c.inherited && c.status === 'RUNNING',
    sent: c.inherited ? { primary: now, standby: now } : {},
  };
  const possiblySent = c.interrupted &&
    notes.sending !== undefined && { [STATEMENTS[notes.sending].side]: now };
  return { ...notes, sent: { ...notes.sent, ...possiblySent } };
}

/** Cancellation or deletion reverts a switchover, unless the promotion may already have been sent (F8.5). */
export const onSwitchoverCut = (
  c: Pick<Step, 'notes' | 'interrupted' | 'inherited' | 'status'>,
): 'REVERTING' | 'finish' =>
  currentNotes(c, Date.now()).sent.standby === undefined ? 'REVERTING' : 'finish';

/** What a failover that takes over cannot know from the database, because the primary is lost (F8.9). */
export function describeStatementsInDoubt(
  c: Pick<Step<Operation>, 'notes' | 'interrupted' | 'inherited' | 'status' | 'spec'>,
): string {
  const { sent, untouched } = currentNotes(c, Date.now());
  if (untouched === true) return 'it had sent no statement';
  const primary = c.status === 'REVERTING' ? 'SWITCHOVER TO STANDBY or PRIMARY' : 'SWITCHOVER TO STANDBY';
  const doubts = [
    ...(sent.primary === undefined ? [] : [`${primary} on OBTenant "${tenantOf(c, 'primary')}"`]),
    ...(sent.standby === undefined ? [] : [`SWITCHOVER TO PRIMARY on OBTenant "${tenantOf(c, 'standby')}"`]),
  ];
  return doubts.length === 0
    ? 'each of its statements had a response'
    : `${doubts.join(' and ')} may have taken effect`;
}

async function readRole(c: ReadContext<Operation>, side: Side): Promise<ObservedRole> {
  try {
    const { row } = await findTenant(c, tenantOf(c, side));
    const { role, switchoverStatus } = row;
    if (switchoverStatus !== 'NORMAL')
      return switchoverStatus.endsWith('TO STANDBY') ? 'demoting' : 'promoting';
    return role === 'PRIMARY' || role === 'STANDBY' ? role : 'silent';
  } catch (error) {
    if (!(error instanceof TaskError)) throw error;
    c.log.warn(`cannot read the role of ${tenantOf(c, side)}: ${error.message}`);
    return 'silent';
  }
}

/** This happens when the namespace is deleted, at which point a rescue can no longer be created. */
async function areClustersGone(c: ReadContext<Operation>): Promise<boolean> {
  for (const name of operationTenants(c.spec)) {
    const tenant = await c.get(OBTenant, name);
    if (tenant === undefined || !(await isClusterGone(c, tenant.spec.obcluster))) return false;
  }
  return true;
}

export const switchRoles = task('switch tenants role', {
  ...SLOW_STATEMENT,
  skippable: false,
  // The task must not give up while there is no primary.
  deadline: '87600h',
  async run(c) {
    const { switchoverTimeoutMs, statementMs } = c.use(Database);
    const now = Date.now();
    const notes = currentNotes(c, now);
    const [primary, standby] = await Promise.all([readRole(c, 'primary'), readRole(c, 'standby')]);
    if (primary === 'PRIMARY' && now - (notes.sent.primary ?? now) >= statementMs) delete notes.sent.primary;
    if (standby === 'STANDBY' && now - (notes.sent.standby ?? now) >= statementMs) delete notes.sent.standby;
    const isBlocked =
      notes.cause !== undefined || [primary, standby].some((side) => side === 'silent' || isSwitching(side));
    const isOverdue = isBlocked && now - (notes.hinderedSince ?? now) >= switchoverTimeoutMs;
    const isReverting = c.status === 'REVERTING';
    const move = (isReverting ? nextRevertMove : nextSwitchoverMove)({
      primary,
      standby,
      isOverdue,
      sent: { primary: 'primary' in notes.sent, standby: 'standby' in notes.sent },
    });
    const roles = `${tenantOf(c, 'primary')} is ${primary} and ${tenantOf(c, 'standby')} is ${standby}`;
    const message = notes.cause === undefined ? roles : `${roles}; ${notes.cause}`;
    const reason = isOverdue && primary !== 'PRIMARY' && standby !== 'PRIMARY' ? 'NoPrimary' : undefined;
    const idleNotes = { ...notes, sending: undefined };
    switch (move) {
      case 'demote':
      case 'promote':
      case 'restore':
        return notes.sending === move
          ? sendStatement(c, move, notes, reason)
          : pending(roles, { notes: { ...notes, sending: move, untouched: false } });
      case 'wait':
        // Waiting would keep the tenants locked and block the failover that is needed.
        if (notes.untouched === true && primary === 'silent' && (isOverdue || isReverting))
          return goTo('FAILED', {
            reason: 'PrimaryUnreachable',
            message: `${roles}; nothing was changed. If the primary is lost, use FAILOVER`,
          });
        if (await areClustersGone(c))
          return goTo('FAILED', { reason: 'ClusterNotFound', message: 'both clusters were deleted' });
        return pending(primary === 'silent' ? `${message}${TAKE_OVER}` : message, {
          reason,
          notes: { hinderedSince: now, ...idleNotes },
        });
      case 'switched':
        return isReverting
          ? goTo('RUNNING', { reason: 'TooLateToRevert', message: roles, notes: { sent: { standby: now } } })
          : undefined;
      case 'revert':
        return goTo('REVERTING', { reason: 'SwitchTimedOut', message, notes: idleNotes });
      case 'unchanged':
        return goTo('FAILED', { reason: isReverting ? 'Reverted' : 'StandbyUnreachable', message });
      case 'two primaries':
        return goTo('FAILED', {
          reason: 'TwoPrimaries',
          message: `${roles}; decide which of them holds the data`,
        });
    }
  },
});

/** If the statement gets no response, this throws, and the next attempt sees `interrupted`. */
async function sendStatement(
  c: Attempt<Operation>,
  move: keyof typeof STATEMENTS,
  notes: Notes,
  reason: string | undefined,
): Promise<Pending> {
  const { side, statement } = STATEMENTS[move];
  try {
    const tenant = await findTenant(c, tenantOf(c, side));
    // A side may have been unreachable when the operation was first checked. A change that has begun must finish.
    if (tenant.row.switchoverStatus === 'NORMAL') {
      if (move === 'demote') await checkStandbyPair(c, tenant, await findTenant(c, tenantOf(c, 'standby')));
      if (move === 'promote') await checkStandbyPair(c, await findTenant(c, tenantOf(c, 'primary')), tenant);
    }
    await tenant.db.run(c, statement, { name: tenant.row.name });
  } catch (error) {
    if (!isDefiniteFailure(error)) throw error;
    return pending(error.message, {
      reason,
      notes: { hinderedSince: Date.now(), ...notes, cause: error.message },
    });
  }
  const sent = move === 'promote' ? { ...notes.sent, standby: Date.now() } : notes.sent;
  return pending(`verifying the new role of ${tenantOf(c, side)}`, {
    notes: { sent, cause: move === 'restore' ? notes.cause : undefined },
  });
}

export const setLogSource = task('set tenant log restore source', {
  async run(c) {
    if (await areClustersGone(c)) return;
    const [demoted, promoted] = await Promise.all([
      findTenant(c, tenantOf(c, 'primary')),
      findTenant(c, tenantOf(c, 'standby')),
    ]);
    await ensureLogSource(c, demoted, promoted);
  },
});
