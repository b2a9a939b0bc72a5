/** The steps that all steering commands share. */
import { isTerminalExecution } from '../../../api/core/phase.js';
import { printable } from '../../../api/core/text.js';
import type { SteerVerb } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { waitForSteerResult } from '../../shared/steering.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import { confirmAction } from '../core/confirm.js';
import type { CommandContext } from '../core/context.js';
import { EXIT } from '../core/exit-codes.js';
import { parseExecutionArgument } from './name-argument.js';
import { REQUEST_TEXTS } from './request-texts.js';
import { getObject } from './resources.js';

/** Options of every steering command. */
export interface RequestOptions {
  reason?: string;
  wait?: boolean;
  yes?: boolean;
}

/** A running execution that a command steers. */
export interface SteeredRun {
  context: CommandContext;
  cluster: ClusterConnection;
  execution: DRPlanExecution;
  key: { namespace: string; name: string };
  verb: SteerVerb;
}

const RESULT_WAIT_MS = 60_000;

export async function openSteeredRun(
  context: CommandContext,
  verb: SteerVerb,
  text: string,
): Promise<SteeredRun> {
  const name = parseExecutionArgument(text);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const execution = await getObject(kube, 'DRPlanExecution', namespace, name, context.formatCommand);
  const phase = execution.status?.phase;
  if (isTerminalExecution(phase))
    throw new CliError(
      `execution "${name}" has already finished (${phase}), so it accepts no ${verb} request`,
    );
  return { context, cluster, execution, key: { namespace, name }, verb };
}

export const confirmRequest = (
  { context, cluster, execution, key, verb }: SteeredRun,
  facts: readonly (readonly [string, string])[],
  { yes }: RequestOptions,
): Promise<void> =>
  confirmAction(
    context.terminal,
    {
      question: `Send ${verb} to execution ${key.name}?`,
      facts: [
        ['context', `${cluster.context} (${cluster.kube.server})`],
        ['namespace', key.namespace],
        ['plan', execution.spec.planRef],
        ['execution', `${key.name}, ${execution.status?.phase ?? 'Pending'}`],
        ...facts,
        ['effect', REQUEST_TEXTS[verb].effect],
      ],
    },
    yes === true,
  );

export const requestNotRecorded = (verb: SteerVerb): CliError =>
  new CliError(`the ${verb} request was not recorded, because no admission webhook verified it`, {
    hints: [
      "enable the bridge's admission webhook for this namespace, or run the bridge with --unverified-approvals",
    ],
  });

/**
 * Reports that requests were sent and, with --wait, their results.
 *
 * @throws CliError if one is refused or has no result
 */
export async function reportRequests(
  { context, cluster, key, verb }: SteeredRun,
  ids: readonly string[],
  { wait }: RequestOptions,
): Promise<number> {
  const { terminal, formatCommand } = context;
  terminal.note(
    `sent ${verb} to ${key.namespace}/${key.name}${wait === true ? '; waiting for the result' : ''}`,
  );
  const hints = [`to see why: ${formatCommand(`explain ${key.name}`)}`];
  const deadline = Date.now() + RESULT_WAIT_MS;
  for (const id of wait === true ? ids : []) {
    const result = await waitForSteerResult(cluster.kube, key, id, Math.max(1000, deadline - Date.now()));
    if (result === undefined)
      throw new CliError(
        `the ${verb} request has no result after ${RESULT_WAIT_MS / 1000}s; it stays recorded and may still be applied`,
        { hints },
      );
    const message = printable(result.message ?? '');
    if (result.result === 'Refused')
      throw new CliError(`the run refused the request: ${result.refusal}: ${message}`, { hints });
    terminal.note(`applied: ${message}`);
  }
  terminal.note(`next: ${formatCommand(`${verb === 'pause' ? 'resume' : 'watch'} ${key.name}`)}`);
  return EXIT.ok;
}
