/** Reads what a reviewer needs beyond a run's status. */
import type { RunTaskOutcomes } from '../../../../api/terraform/review.js';
import { RUNS_PATH } from '../../../../api/terraform/run-pin.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { errorMessage } from '../../../../api/core/errors.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { oneLine } from '../../core/render/text.js';
import { resolveLogAccess, type ServerOptions } from './access.js';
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

async function fetchTaskOutcomes(
  client: TfServerClient,
  run: TerraformRun,
): Promise<RunTaskOutcomes['tasks']> {
  const response = await client.request('GET', `${RUNS_PATH}/${run.metadata.uid}/task-outcomes`);
  return (requireServerSuccess(response).body as unknown as RunTaskOutcomes).tasks;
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
    client = createTfServerClient(await resolveLogAccess(context, cluster, options), DETAILS_TIMEOUT_MS);
    // Each is shown even if the other is refused, as task outcomes are for a kubeconfig's token.
    const [outcomes, planText] = await Promise.allSettled([
      hasTasks ? fetchTaskOutcomes(client, run) : [],
      withPlanText ? fetchPlanText(client, run) : undefined,
    ]);
    missing = [];
    if (outcomes.status === 'fulfilled') details.outcomes = outcomes.value;
    else missing.push('task outcomes');
    if (planText.status === 'fulfilled') details.planText = planText.value;
    else missing.push('plan text');
    for (const result of [outcomes, planText]) if (result.status === 'rejected') throw result.reason;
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
