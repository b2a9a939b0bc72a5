/** Reads what a reviewer needs beyond a run's status. */
import type { RunTaskOutcomes } from '../../../../api/terraform/review.js';
import { RUNS_PATH } from '../../../../api/terraform/run-pin.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { errorMessage } from '../../../../api/core/errors.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { oneLine } from '../../core/render/text.js';
import { resolveServerAccess, type ServerOptions } from './access.js';
import {
  createTfServerClient,
  requireServerSuccess,
  serverErrorMessage,
  type TfServerClient,
} from './client.js';

/** @throws CliError if the server has no text for the run's plan */
export async function fetchPlanText(client: TfServerClient, { metadata }: TerraformRun): Promise<string> {
  const response = await client.request('GET', `${RUNS_PATH}/${metadata.uid}/plan-text`);
  if (response.status === 404)
    throw new CliError(
      `the plan text of run "${metadata.name}" is not available: ${serverErrorMessage(response)}`,
    );
  return requireServerSuccess(response).bytes.toString('utf8');
}

export interface ReviewDetails {
  planText?: string;
  outcomes: RunTaskOutcomes['tasks'];
}

/** These details are optional, so an unreachable server must not delay the command for long. */
const DETAILS_TIMEOUT_MS = 10_000;

/**
 * Fetches a run's task outcomes and, if requested, its plan text. `describe` and `approve` also work without access to
 * the server, so a failure is only a warning.
 */
export async function fetchReviewDetails(
  context: CommandContext,
  { cluster, options }: { cluster: ClusterConnection; options: ServerOptions },
  { run, withPlanText }: { run: TerraformRun; withPlanText: boolean },
): Promise<ReviewDetails> {
  const details: ReviewDetails = { outcomes: [] };
  const hasTasks = (run.status?.taskResults ?? []).length > 0;
  if (!hasTasks && !withPlanText) return details;
  let missing = [...(hasTasks ? ['task outcomes'] : []), ...(withPlanText ? ['plan text'] : [])];
  let client: TfServerClient | undefined;
  try {
    client = createTfServerClient(await resolveServerAccess(context, cluster, options), DETAILS_TIMEOUT_MS);
    if (hasTasks) {
      const response = await client.request('GET', `${RUNS_PATH}/${run.metadata.uid}/task-outcomes`);
      details.outcomes = (requireServerSuccess(response).body as unknown as RunTaskOutcomes).tasks;
      missing = missing.slice(1);
    }
    if (withPlanText) details.planText = await fetchPlanText(client, run);
  } catch (error) {
    const { note, noteStyle } = context.terminal;
    note(
      noteStyle.warn(oneLine(`warning: cannot show the ${missing.join(' and ')}: ${errorMessage(error)}`)),
    );
    for (const hint of error instanceof CliError ? error.hints : []) note(`  ${oneLine(hint)}`);
  } finally {
    await client?.close();
  }
  return details;
}
