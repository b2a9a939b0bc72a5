/** Generates `docs/reference/limits.md`. The figures are imported from the code that enforces them. */
import { STOP_WAIT_MS } from '../../activities/plan/actions/job/job-pods.js';
import { MAX_RECENT_COPIES } from '../../crd-bridge/plan/deleted/rules.js';
import { MAX_BODY_BYTES } from '../../activities/core/http-body.js';
import { MAX_REDIRECTS } from '../../activities/plan/actions/http/http-send.js';
import { MAX_EXCERPT_CHARACTERS } from '../../api/plan/snapshot/body-excerpt.js';
import {
  MAX_STAGE_BODY_BYTES,
  MAX_STORED_BODY_BYTES,
  MAX_TASK_BODY_BYTES,
  MAX_WHOLE_BODY_BYTES,
} from '../../api/plan/snapshot/kept-bodies.js';
import { MAX_CLUSTERS } from '../../activities/plan/actions/clusternet/subscription-clusters.js';
import { TEXT_CHARACTERS } from '../../activities/plan/actions/notify/notify-message.js';
import { MAX_OBJECTS } from '../../activities/plan/actions/objects/documents.js';
import { MAX_PRIOR_BYTES } from '../../activities/plan/objects/prior-secret.js';
import { MAX_CONDITION_LENGTH } from '../../api/core/expressions/cel.js';
import { DEFAULT_TIMEOUT_MS, MAX_TIMEOUT_MS } from '../../api/plan/actions/action-defaults.js';
import { MAX_COMMENT } from '../../api/plan/actions/approval-answers.js';
import { MAX_NESTING } from '../../api/plan/order/nesting.js';
import { MAX_STORED_REPORT_BYTES } from '../../api/plan/report/names.js';
import { MAX_HISTORY } from '../../api/plan/schema/plan.js';
import { MAX_STAGES } from '../../api/plan/snapshot/compile.js';
import { MAX_ACTIONS } from '../../api/plan/snapshot/parts.js';
import { MAX_SNAPSHOT_BYTES } from '../../api/plan/snapshot/snapshot.js';
import { MAX_START_DEADLINE_SECONDS } from '../../api/plan/validate/execution.js';
import { MAX_VALUE_CHARACTERS } from '../../shared/lookups/look-up-value.js';
import { START_DEADLINE_SECONDS } from '../../api/core/start-deadline.js';
import { MAX_INPUT_BYTES } from '../../crd-bridge/plan/start/work.js';
import { MAX_STATUS_BYTES, MAX_STATUS_BYTES_WITH_OUTPUTS } from '../../crd-bridge/plan/status/size-guard.js';
import {
  REVIEW_TIMEOUT_MS,
  MAX_BODY_BYTES as MAX_REVIEW_BYTES,
} from '../../crd-bridge/webhook/review-handler.js';
import { MAX_CLUSTERS_AT_ONCE } from '../../workflows/plan/action/cluster-part.js';
import { HEARTBEAT_TIMEOUT_MS } from '../../workflows/plan/options.js';
import { WORKER } from '../../worker/config.js';
import { POLL_REQUEST_TIMEOUT_MS } from '../../activities/plan/actions/http/http-poll.js';
import { MAX_OUTPUTS } from '../../api/plan/schema/actions/step-fields.js';
import {
  MAX_ACTION_VALUE_BYTES,
  MAX_KEPT_VALUE_BYTES,
  MAX_RUN_VALUE_BYTES,
  MAX_VALUE_BYTES,
} from '../../api/plan/snapshot/kept-values.js';
import { MAX_HOLD_MS } from '../../api/plan/drill/fenced.js';
import { MAX_CONCURRENT_PREVIEWS } from '../../crd-bridge/plan/start/run-mode-checks.js';
import { MAX_ANSWERED_REQUESTS, MAX_OPEN_REQUESTS } from '../../crd-bridge/plan/steering/review.js';

export const LIMITS_PAGE = 'docs/reference/limits.md';

type Row = readonly [subject: string, limit: string, whenExceeded: string];

export const renderLimitsPage = (): string =>
  [
    HEAD,
    '## Sizes and counts\n',
    table(['Plans and runs', 'Limit', 'When exceeded'], RUN),
    table(['Actions', 'Limit', 'When exceeded'], ACTION),
    table(['Components', 'Limit', 'When exceeded'], COMPONENTS),
    TEXT,
  ].join('\n');

const number = (value: number): string => value.toLocaleString('en');
const formatBytes = (value: number): string =>
  value >= 1024 ** 2 ? `${(value / 1024 ** 2).toFixed(2).replace(/\.?0+$/, '')} MiB` : `${value / 1024} KiB`;

/** Uses the largest unit that gives a whole number, or else seconds. */
function formatDuration(ms: number): string {
  const units = [
    ['days', 86_400_000],
    ['hours', 3_600_000],
    ['minutes', 60_000],
  ] as const;
  const [name, size] = units.find(([, each]) => ms % each === 0) ?? ['s', 1000];
  return `${ms / size} ${ms === size && name !== 's' ? name.slice(0, -1) : name}`;
}

const RUN: readonly Row[] = [
  ['stages', number(MAX_STAGES), 'the plan is rejected'],
  [
    'actions (a `PerCluster` action counts once per cluster)',
    number(MAX_ACTIONS),
    'the plan is rejected with `PlanTooLarge`; clusters are counted at run time, and the run fails with `TooManyClusters` before it changes anything',
  ],
  [
    'clusters of one `PerCluster` action: in total; concurrently',
    `${MAX_CLUSTERS}; ${MAX_CLUSTERS_AT_ONCE}`,
    'the action fails; the remaining clusters wait',
  ],
  [
    'workflow input sent to Temporal to start a run',
    formatBytes(MAX_INPUT_BYTES),
    'rejected at admission with `PlanTooLarge` and the actual size',
  ],
  [
    'snapshot of the plan, its workflows and its parameters',
    formatBytes(MAX_SNAPSHOT_BYTES),
    'the execution fails to start with `SnapshotTooLarge`',
  ],
  [
    'status of an execution',
    `${formatBytes(MAX_STATUS_BYTES)}; ${formatBytes(MAX_STATUS_BYTES_WITH_OUTPUTS)} including the outputs that a revert needs`,
    'responses are dropped first, then messages are truncated, then dropped; phases and effects are always kept',
  ],
  ['nesting depth of plans', number(MAX_NESTING), 'the plan is Invalid with `NestingTooDeep`'],
  [
    'deleted runs of a plan that are kept for a revert',
    `the oldest, and the ${number(MAX_RECENT_COPIES)} newest`,
    'the others can no longer be reverted',
  ],
  ["entries in a plan's `executionHistory`", number(MAX_HISTORY), 'the oldest entry is removed'],
  [
    'start deadline',
    `${formatDuration(MAX_START_DEADLINE_SECONDS * 1000)}; ${formatDuration(START_DEADLINE_SECONDS * 1000)} by default`,
    'rejected',
  ],
  ['concurrent runs of one plan', '1', 'the new execution fails with `PlanBusy`; it is not queued'],
  ['concurrent previews of one plan', number(MAX_CONCURRENT_PREVIEWS), 'rejected with `PreviewBusy`'],
  ['hold of a drill', formatDuration(MAX_HOLD_MS), 'rejected'],
  [
    'steering requests of one execution',
    `${number(MAX_OPEN_REQUESTS)} without a result; ${number(MAX_ANSWERED_REQUESTS)} in total, except for resume, abort and clean-up`,
    'rejected with `TooManyRequests`',
  ],
  [
    'a signed report, compressed',
    formatBytes(MAX_STORED_REPORT_BYTES),
    'messages are omitted, and then the report is not stored (`TooLarge`)',
  ],
];

const ACTION: readonly Row[] = [
  [
    'timeout of an attempt, or duration of a `Wait`',
    `${formatDuration(MAX_TIMEOUT_MS)}; ${formatDuration(DEFAULT_TIMEOUT_MS)} by default`,
    'rejected',
  ],
  ['length of a condition', `${number(MAX_CONDITION_LENGTH)} characters`, 'rejected'],
  [
    'objects in one manifest, or that its selector matches',
    number(MAX_OBJECTS),
    'the action fails before the first write',
  ],
  [
    'prior state saved for reverting an action',
    formatBytes(MAX_PRIOR_BYTES),
    'the action fails with `PriorStateTooLarge` before it changes anything',
  ],
  [
    'HTTP response body: read; shown in status; passed to later steps',
    `${formatBytes(MAX_BODY_BYTES)}; ${number(MAX_EXCERPT_CHARACTERS)} characters; ${formatBytes(MAX_WHOLE_BODY_BYTES)}`,
    'the rest is not read; it is marked `truncated`; the step that reads it fails with `OutputTruncated`',
  ],
  [
    'HTTP response bodies in total: read by one action; by the actions of a stage; by the undos of a run',
    [MAX_TASK_BODY_BYTES, MAX_STAGE_BODY_BYTES, MAX_STORED_BODY_BYTES].map(formatBytes).join('; '),
    'each body gets an equal share as its limit',
  ],
  [
    'declared outputs of an action: number; size of one; size of all',
    `${MAX_OUTPUTS}; ${formatBytes(MAX_VALUE_BYTES)}; ${formatBytes(MAX_ACTION_VALUE_BYTES)}`,
    'rejected; the action fails with `OutputFailed`',
  ],
  [
    'declared outputs of a run, each counted at its limit: all; those that a revert reads',
    `${formatBytes(MAX_RUN_VALUE_BYTES)}; ${formatBytes(MAX_KEPT_VALUE_BYTES)}`,
    'each gets an equal share as its limit, with a warning; the plan is rejected with `PlanTooLarge`',
  ],
  [
    'one request of a poll',
    formatDuration(POLL_REQUEST_TIMEOUT_MS),
    'the poll continues with the next request',
  ],
  ['redirects', number(MAX_REDIRECTS), 'the action fails with `TooManyRedirects`'],
  ['message text', `${number(TEXT_CHARACTERS)} characters`, 'truncated'],
  [
    'value resolved by `valueFrom`',
    `${number(MAX_VALUE_CHARACTERS)} characters`,
    'the execution fails to start',
  ],
  ['approval comment', `${number(MAX_COMMENT)} characters`, 'truncated'],
  [
    'wait for the pods of a stopped Job, after their grace period',
    `${formatDuration(STOP_WAIT_MS)}, \`--stop-wait\``,
    'the run continues with `StopUnconfirmed`',
  ],
];

const COMPONENTS: readonly Row[] = [
  [
    'concurrent actions per worker',
    `${WORKER.options['max-activities'].absentText}, \`--max-activities\``,
    'further actions wait with `WorkersBusy`',
  ],
  [
    'concurrent waits for objects per worker',
    `${number(Number(WORKER.options['max-waits'].absentText))}, \`--max-waits\``,
    'further waits are queued with `WorkersBusy`',
  ],
  [
    'time to detect a crashed worker',
    formatDuration(HEARTBEAT_TIMEOUT_MS),
    'another worker retries the attempt',
  ],
  [
    'admission request: size, duration',
    `${formatBytes(MAX_REVIEW_BYTES)}, ${formatDuration(REVIEW_TIMEOUT_MS)}`,
    'the webhook does not respond, and the API server rejects the object',
  ],
];

const table = (head: readonly string[], rows: readonly Row[]): string =>
  [`| ${head.join(' | ')} |`, '| --- | --- | --- |', ...rows.map((row) => `| ${row.join(' | ')} |`), ''].join(
    '\n',
  );

const HEAD = `<!-- Generated by \`npm run generate\` from scripts/generate/limits.ts. Do not edit. -->

# Limits

This page lists the size limits of DR plans, what Drover does not guarantee, and what it does not support. For untested environments and
integrations, see [What has been tested](../start/tested.md).
`;

const TEXT = `The admission webhook applies further [input limits](../dev/contracts/plans/15-details.md#input-limits-of-admission). For measured capacity, see
[Performance](../operate/performance.md) and [Sizing](../operate/sizing.md).

## What is not guaranteed

- **An HTTP call happens at least once.** It takes effect exactly once only if the endpoint honors \`Idempotency-Key\`. An email may arrive
  twice. [Guarantees](../plans/guarantees.md#what-is-not-guaranteed) has the full list.
- **The \`stdin\` of an Exec needs a shell in the container.** With \`directStdin\` it does not, but a command can then succeed with a part of its input.
  [Commands](../plans/commands.md#send-input-to-a-command) lists what the container needs.
- **A revert is not a restore.** It restores the fields that the run changed, and overwrites later edits of them only if you ask it to.
  It deletes the objects that the run created, but [keeps](../plans/deletions.md) bound claims and what others have edited or added. An HTTP action is undone
  only by the \`rollback\` that you write, and deleting a Job does not undo its work. Drover does not back up data or compare replicas.
- **Executions are not queued.** An execution fails if its plan is in use or its start deadline has passed. Create a new one to try again.
- **Schedules need a [DRTrigger](../plans/triggers.md).** The \`trigger\` annotation of bcs-drplan-controller starts nothing, and Drover emits an Event when it is set.
- **Drover does not monitor sites.** It does not detect an outage or decide to fail over. A user or a pipeline creates the execution,
  or an alert proposes it.
- **There is no automatic takeover.** If Drover's own site is lost, a person [takes over](../operate/takeover.md) at a standby, which needs
  an S3 bucket and covers DR plans only. Without one, [restore from a backup](../operate/backup.md).
- **The [console](../operate/console.md) shows the last 1,000 lines of a Job's log**, only for its own cluster, and only while the pod exists.
- **Payloads are readable in Temporal** unless you enable [encryption](../operate/encryption.md). See
  [what access to Temporal allows](../operate/security.md#what-access-to-temporal-allows).
- **A single short run is slower** than with a controller that does not persist its progress. See the
  [comparison](../operate/performance.md#comparison-with-other-controllers).

## Unsupported features

- **Argo Workflows.** \`executor.type: Argo\` is accepted with a warning, and Drover runs the workflow itself.
- **JSON Patch.** \`Patch\` is a strategic merge patch for built-in kinds, and a merge patch for custom resources.
- **Secrets as parameters.** \`valueFrom\` rejects Secrets, because parameters are stored in snapshots and workflow histories. Use an
  action's [\`secrets\`](../plans/commands.md#pass-a-secret-between-actions), \`headersFrom\`, or a notification's \`urlFrom\`.
- **Windows.** \`drover up\` needs Linux or macOS.
`;
