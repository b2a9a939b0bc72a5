import { listActionStatuses } from '../../../../api/plan/status-actions.js';
import { listAgeFacts } from '../../../../api/plan/steering/kept-results.js';
import { submitSteerRequest } from '../../../shared/steering.js';
import type { CommandContext } from '../../core/context.js';
import type { RunRequest } from '../request-texts.js';
import { confirmRequest, openSteeredRun, reportRequests, requestNotRecorded } from '../requests.js';
import type { RequestOptions } from '../requests.js';

/** Pauses or resumes a run, or ends the hold of a drill. */
export async function requestForRun(
  context: CommandContext,
  verb: RunRequest,
  text: string,
  options: RequestOptions,
): Promise<number> {
  const run = await openSteeredRun(context, verb, text);
  const { status = {} } = run.execution;
  const facts =
    verb === 'resume' ? listAgeFacts(status, listActionStatuses(status.stageStatuses), Date.now()) : [];
  // A pause is urgent, and a resume undoes it.
  if (verb !== 'pause') await confirmRequest(run, facts, options);
  const id = await submitSteerRequest(run.cluster.kube, run.key, verb, { reason: options.reason });
  if (id === undefined) throw requestNotRecorded(verb);
  return reportRequests(run, [id], options);
}
