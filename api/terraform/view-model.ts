/** The view models of Terraform runs and workspaces (O10.7). These pure functions load no schema. */
import { UNVERIFIED_USER } from '../core/request-records.js';
import { toFacts, toLinks } from '../core/view/model.js';
import type { AuditEntry, Tone, ViewFact, ViewModel, ViewProblem, ViewWait } from '../core/view/model.js';
import { failuresFirst, oldestFirst, toUrls, type ViewerOptions } from '../core/view/parts.js';
import { IAC_ANNOTATIONS } from './annotations.js';
import { isSuccessfulRunPhase } from './run-ends.js';
import {
  formatChangeCounts,
  formatRunCommit,
  formatTfRunType,
  hasTaskFailed,
  SHORT_DIGEST_LENGTH,
} from './run-summary.js';
import type { TerraformRun, TerraformRunStatus } from './schema/run.js';
import { listTfRunOperations } from './view/operations.js';
import { currentStageOf, listTfRunSteps, taskStepId } from './view/steps.js';
import { listTfRunTables } from './view/tables.js';
import { findRunObstacle, listTfRunWaits } from './view/waits.js';
import { describeKeptVariableUses } from './kept-variable-texts.js';

export { buildWorkspaceView } from './view/workspace.js';

const PHASE_TONES = new Map<string, Tone>([
  ['running', 'running'],
  ['failed', 'failure'],
  ['apply_unknown', 'failure'],
  ['cancelled', 'warning'],
]);

export function buildTerraformRunView(run: TerraformRun, options: ViewerOptions = {}): ViewModel {
  const { spec, status = {} } = run;
  const { phase = 'pending', vcs } = status;
  const obstacle = findRunObstacle(run);
  const waits = listTfRunWaits(run);
  const problems = listTfRunProblems(run, waits);
  const tone = isSuccessfulRunPhase(phase) ? 'success' : (PHASE_TONES.get(phase) ?? 'idle');
  return {
    phase,
    tone: waits.length > 0 ? 'waiting' : tone !== 'failure' && problems.length > 0 ? 'warning' : tone,
    reason: obstacle?.reason ?? status.reason,
    message: obstacle?.message ?? status.message,
    steps: listTfRunSteps(run, waits),
    waits,
    problems,
    operations: listTfRunOperations(run, waits, options),
    audit: listTfRunAudit(status),
    facts: listTfRunFacts(run),
    links: toLinks('Workspace', 'Workspace', spec.workspaceRef.name),
    urls: [
      ...toUrls('Commit', vcs?.commitUrl),
      ...toUrls('Pull request', (vcs ?? spec.vcs)?.pullRequest?.url),
    ],
    tables: listTfRunTables(run),
  };
}

function listTfRunProblems(run: TerraformRun, waits: readonly ViewWait[]): ViewProblem[] {
  const { phase, reason, message = '', partial, completionTime: since, taskResults = [] } = run.status ?? {};
  const problems = taskResults.filter(hasTaskFailed).map((task): ViewProblem => ({
    subject: `${task.enforcementLevel === 'mandatory' ? 'Mandatory' : 'Advisory'} task "${task.name}" did not pass`,
    step: taskStepId(task),
    tone: task.enforcementLevel === 'mandatory' ? 'failure' : 'warning',
    message: task.message ?? `its result is ${task.status}`,
    since: task.completedAt,
  }));
  const step = currentStageOf(run);
  // A task that failed the run is already listed.
  if (phase === 'apply_unknown' || (phase === 'failed' && reason !== 'RunTaskFailed')) {
    const subject = phase === 'failed' ? 'The run failed' : 'The outcome of the apply is unknown';
    problems.unshift({ subject, step, tone: 'failure', reason, message, since });
  }
  if (partial === true) {
    const saved = 'the state was saved, so the next run plans only the remaining changes';
    problems.push({ subject: 'The plan was partially applied', tone: 'warning', message: saved });
  }
  for (const warning of run.status?.warnings ?? [])
    problems.push({ subject: 'The run has a warning', tone: 'warning', ...warning });
  if (reason === 'Drifted')
    problems.push({ subject: 'The infrastructure has drifted', tone: 'warning', message });
  const obstacle = findRunObstacle(run);
  if (obstacle !== undefined && obstacle.reason !== 'Queued' && waits.length === 0)
    problems.push({
      subject: 'The run is not progressing',
      step,
      tone: 'warning',
      reason: obstacle.reason,
      message: obstacle.message,
      since: obstacle.since,
    });
  return failuresFirst(problems);
}

function listTfRunAudit({ answers = [], taskResults = [] }: TerraformRunStatus): AuditEntry[] {
  const by = (user: string) => ({ user, verified: user !== UNVERIFIED_USER, result: 'Applied' as const });
  return oldestFirst([
    ...answers.map(({ user, at, answer, comment }) => ({
      ...by(user),
      time: at,
      verb: answer,
      step: 'apply_pending',
      comment,
    })),
    ...taskResults.flatMap((task) =>
      task.overrideBy === undefined
        ? []
        : { ...by(task.overrideBy), time: task.overrideAt, verb: 'override', step: taskStepId(task) },
    ),
  ]);
}

function listTfRunFacts(run: TerraformRun): ViewFact[] {
  const { metadata, spec, status = {} } = run;
  return toFacts({
    Type: formatTfRunType(run),
    Changes: formatChangeCounts(status),
    'Plan digest': status.planDigest?.slice(0, SHORT_DIGEST_LENGTH),
    Commit: formatRunCommit(run),
    Targets: spec.targets?.join(', '),
    Replace: spec.replace?.join(', '),
    'Kept variables':
      status.keptVariables && `the run ${describeKeptVariableUses(status.keptVariables).join(', and ')}`,
    'Requested by': status.requester ?? metadata.annotations?.[IAC_ANNOTATIONS.requestedBy],
    Description: spec.description,
    Engine: status.engineVersion,
    Host: status.host,
    Started: status.startTime,
    Ended: status.completionTime,
  });
}
