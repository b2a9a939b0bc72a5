/** What the full descriptions of runs and workspaces add to their views. */
import type { ViewTable } from '../../../api/core/view/model.js';
import { toFacts } from '../../../api/core/view/model.js';
import { toPlainTables, joinParts } from '../../../api/core/view/parts.js';
import type { RunTaskOutcomes } from '../../../api/terraform/review.js';
import {
  SHORT_DIGEST_LENGTH,
  formatTfRunType,
  formatChangeCounts,
} from '../../../api/terraform/run-summary.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { KindDetails } from '../core/kind-support.js';
import { age } from '../core/render/time.js';
import { listRunCommands, listWorkspaceCommands } from './next-steps.js';
import { formatTfRunPhase } from './plan-summary.js';
import { formatWithheldOutput } from './render/outputs.js';
import { listAdvisoryWarnings, taskDetailLines } from './render/run-review.js';

const MAX_RUNS = 10;

/** @param workspace undefined if it no longer exists */
export function buildTfRunDetails(
  run: TerraformRun,
  workspace: Workspace | undefined,
  outcomes: RunTaskOutcomes['tasks'] = [],
): KindDetails {
  const {
    planDigest,
    commitStatus: sent,
    taskResults = [],
    notifications = [],
    outputs = {},
    withheldOutputs = [],
  } = run.status ?? {};
  const toLines = (title: string, lines: string[]): ViewTable[] =>
    toPlainTables(
      title,
      [],
      lines.map((line) => [line]),
    );
  return {
    facts: toFacts({
      'Plan digest': planDigest && `${planDigest.slice(0, SHORT_DIGEST_LENGTH)} (${planDigest})`,
      'Commit status': sent && `${sent.state} (${joinParts(': ', sent.delivery, sent.errorMessage)})`,
    }),
    tables: [
      ...toLines('Warnings', listAdvisoryWarnings(run)),
      ...taskResults.flatMap((task) =>
        toLines(`Task ${task.name}, ${task.stage}`, taskDetailLines(task, outcomes)),
      ),
      ...toLines('Outputs', [
        ...Object.entries(outputs).map((pair) => pair.join(' = ')),
        ...withheldOutputs.map(formatWithheldOutput),
      ]),
      ...toPlainTables(
        'Deliveries',
        ['Target', 'Event', 'Status', 'HTTP', 'Retries', 'Ended', 'Message'],
        notifications.map((one) => [
          one.name,
          one.event,
          one.status,
          one.responseStatusCode?.toString(),
          String(one.retryCount ?? 0),
          one.completedAt,
          one.errorMessage,
        ]),
      ),
      ...toLines('Approval', describeApproval(run, workspace)),
    ],
    next: { commands: listRunCommands(run) },
  };
}

function describeApproval({ status }: TerraformRun, workspace: Workspace | undefined): string[] {
  if (status?.phase !== 'apply_pending') return [];
  const { approvers, quorum = 1, excludeRequester } = workspace?.spec.approval ?? {};
  const named = [...(approvers?.users ?? []), ...(approvers?.groups ?? []).map((group) => `group ${group}`)];
  const who = named.join(', ') || 'any user with the approve verb on the workspace';
  return [
    `needs ${quorum} of: ${who}${excludeRequester === true ? '; excluding the requester' : ''}`,
    ...(status.acknowledge ?? []).map(({ word, why }) => `must acknowledge ${word}: ${why}`),
  ];
}

/** @param runs the workspace's runs, newest first */
export const buildWorkspaceDetails = (
  workspace: Workspace,
  runs: readonly TerraformRun[],
  now: number,
): KindDetails => ({
  facts: toFacts({ Lineage: workspace.status?.stateVersion?.lineage }),
  tables: toPlainTables(
    'Runs',
    ['Run', 'Type', 'Phase', 'Plan', 'Age'],
    runs
      .slice(0, MAX_RUNS)
      .map((run) => [
        run.metadata.name,
        formatTfRunType(run),
        formatTfRunPhase(run),
        formatChangeCounts(run.status),
        age(run.metadata.creationTimestamp, now),
      ]),
  ),
  next: { commands: listWorkspaceCommands(workspace, runs) },
});
