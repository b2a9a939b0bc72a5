/** The handler of Exec actions (S11.1). */
import { isRepeatable } from '../../../../api/plan/actions/exec.js';
import { createDrain } from '../../../../kube/pods/drain.js';
import type { EgressPolicy } from '../../../core/egress.js';
import { untriedFinding } from '../../../core/finding.js';
import { refuseAction } from '../../attempt/failure.js';
import type { PreflightHandler } from '../../attempt/handler.js';
import { toPodFinding } from '../../pods/pod-access.js';
import { FOLLOW_TIMES, runAtMostOnce, settleCommand } from './at-most-once.js';
import { prepareCommand } from './command.js';
import { runRepeatable } from './repeatable.js';

const NO_BLOCK = refuseAction('InvalidAction', 'the action has no "exec" block');

export function createExecHandler(egress: EgressPolicy, times = FOLLOW_TIMES): PreflightHandler {
  const drain = createDrain();
  return {
    async run(attempt) {
      const { exec } = attempt.action;
      if (exec === undefined) return NO_BLOCK;
      const own = { ...attempt, egress, drain };
      return isRepeatable(exec) ? runRepeatable(exec, own) : runAtMostOnce(exec, own, times);
    },
    async settle(attempt) {
      const { exec } = attempt.action;
      if (exec === undefined) return NO_BLOCK;
      if (!isRepeatable(exec)) return settleCommand(attempt);
      return {
        kind: 'failed',
        reason: 'Interrupted',
        message: 'it is unknown whether the command ran',
        effect: exec.readOnly === true ? 'None' : 'Unknown',
      };
    },
    undo: () =>
      Promise.resolve({
        kind: 'skipped',
        reason: 'NoRollback',
        message: 'an Exec action without a rollback cannot be undone; add a rollback to the action',
      }),
    async inspect(attempt) {
      const { exec } = attempt.action;
      const prepared = exec === undefined ? NO_BLOCK : await prepareCommand(exec, { ...attempt, egress });
      if ('kind' in prepared) return toPodFinding(prepared);
      const [refused] = prepared.unreached;
      return refused === undefined
        ? untriedFinding('the command is not run during preflight; its container is running')
        : toPodFinding(refused.result);
    },
  };
}
