import { findOwningApplication } from '../../../../api/plan/application/moves.js';
import { isAccountName } from '../../../../api/core/service-account.js';
import { countOf } from '../../../../api/core/text.js';
import type { Mode } from '../../../../api/plan/order/hooks.js';
import type { DRPlan, DRPlanExecutionSpec, DRWorkflow, Parameter } from '../../../../api/plan/types.js';
import { describeFence } from '../../../../api/plan/view/facts.js';
import type { KubeClient } from '../../../../kube/client.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { ConfirmationPrompt } from '../../core/confirm.js';
import { type CommandContext, quoteShellWord, temporalAddress } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { generateExecutionName } from '../../../shared/execution-name.js';
import type { NewExecutionOptions } from '../commands/shared.js';
import { checkServiceAccountExists } from '../missing-account.js';
import { parseParams } from '../params.js';
import { buildProposalSpec, type ProposalOptions } from '../proposal-options.js';
import { preflightPlan } from '../preflight.js';
import { fallBackToPreview } from '../preview.js';
import { getCurrentPlan } from '../current-plan.js';
import { listDataFacts } from '../data-at-risk.js';
import { keyFor } from '../resources.js';
import { reportCreatedExecution, confirmAndCreateExecution } from '../start-execution.js';
import { describeProblems } from '../../../../api/core/problem.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { readableWorkflows, readPlanDefinition } from '../../../../api/plan/mistakes/definition.js';
import { checkRunParameters } from '../../../../api/plan/mistakes/parameter-names.js';
import { formatPreflightFindings, formatPreflightSummary } from './preflight.js';
import { parsePlanArgument } from '../name-argument.js';
import { warnBeforeRun } from '../../../../api/plan/effects/attempts.js';
import { describeUnfencedDrill, drillSpecOf } from '../../../../api/plan/drill/fenced.js';
import { listWorkflowReferences } from '../../../../api/plan/workflow-references.js';
import { needsRerun } from '../../../../api/plan/runs/reversal.js';
import { listAcceptFacts, parseAccept } from '../consent.js';

/** Options of `drover run`. */
export interface RunOptions extends ProposalOptions, NewExecutionOptions {
  param?: string[];
  runMode?: 'Planned' | 'Emergency' | 'Drill' | 'Preview';
  previewOf?: 'Planned' | 'Emergency';
  mode?: Mode;
  reason?: string;
  rerun?: boolean;
  preempt?: boolean | undefined;
  preflight?: boolean;
  dryRun?: boolean;
}

/** Creates an execution of a plan. */
export async function executePlanCommand(
  context: CommandContext,
  text: string,
  flags: RunOptions,
): Promise<number> {
  const options = { ...applyDryRun(flags), accept: parseAccept(flags.accept, 'Execute') };
  assertPreemptOptions(options);
  const planName = parsePlanArgument(text);
  const params = parseParams(options.param ?? []);
  const approval = buildProposalSpec(options);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const plan = await getCurrentPlan(context, cluster, planName);
  assertPlanCanStart(plan, options, context);
  await assertParametersAreKnown(kube, plan, params);

  if (options.preflight === true) await runPreflightCheck(context, cluster, plan, params, options);
  const drill = drillSpecOf({ plan, runMode: options.runMode });
  const name = options.name ?? generateExecutionName(planName, 'Execute');
  const prompt: ConfirmationPrompt = {
    question: `${approval === undefined ? 'Execute' : 'Propose a run of'} plan ${planName}?`,
    facts: [
      ['context', `${cluster.context} (${kube.server})`],
      ['namespace', namespace],
      ['plan', `${planName}, ${describeSize(plan)}`],
      [
        'operation',
        ['Execute', options.mode, options.runMode].filter((word) => word !== undefined).join(', '),
      ],
      ...(params.length === 0
        ? []
        : [['parameters', params.map((param) => `${param.name}=${param.value}`).join(' ')] as const]),
      ...(drill === undefined ? [] : [['fence', describeFence(drill.fence)] as const]),
      ...(options.runMode === 'Emergency' ? await listDataFacts(kube, plan) : []),
      ...listAcceptFacts(options),
      ['execution', name],
    ],
    warnings: [
      ...(options.preempt === true ? describePreemption(plan) : []),
      ...(drill === undefined && options.runMode !== 'Preview' ? warnBeforeRun(plan.status) : []),
      ...(await listWarnings(kube, plan)),
    ],
  };
  const spec: DRPlanExecutionSpec = {
    ...(options.reason !== undefined && { reason: options.reason }),
    planRef: planName,
    operationType: 'Execute',
    ...(params.length > 0 && { params }),
    ...(options.mode !== undefined && { mode: options.mode }),
    ...(options.runMode !== undefined && { runMode: options.runMode }),
    ...(approval !== undefined && { approval }),
    ...(options.previewOf !== undefined && { previewOf: options.previewOf }),
    ...(options.rerun === true && { rerun: 'Allowed' as const }),
    ...(options.preempt === true && { preempt: true }),
    ...(options.accept !== undefined && { accept: options.accept }),
  };
  // A preview changes nothing.
  const yes = options.yes === true || options.runMode === 'Preview';
  const execution = await confirmAndCreateExecution(context, kube, {
    wanted: { namespace, name, spec },
    prompt,
    yes,
  });
  return reportCreatedExecution(context, cluster, execution, options);
}

export function assertPreemptOptions({
  preempt = false,
  runMode = 'Planned',
  reason = '',
}: RunOptions): void {
  if (preempt && runMode !== 'Emergency')
    throw usageError(
      `--preempt applies only to an Emergency run, but the run mode is ${runMode}`,
      'add --run-mode Emergency, or remove --preempt',
    );
  if (preempt && reason.trim() === '')
    throw usageError('--preempt needs a reason for the audit trail', 'add --reason');
}

const describePreemption = ({ status }: DRPlan): Warning[] =>
  status?.currentExecution === undefined
    ? []
    : [
        asWarning(
          'StopsOtherRun',
          `execution "${status.currentExecution.name}" is stopped and undoes nothing; what it has sent may still take effect`,
        ),
      ];

/** `--dry-run` previews the run that the other flags describe (O12.10). */
function applyDryRun(options: RunOptions): RunOptions {
  const { dryRun = false, runMode } = options;
  if (!dryRun || runMode === 'Preview') return options;
  if (runMode === 'Drill')
    throw usageError(
      '--dry-run previews only the run modes Planned and Emergency, not Drill',
      'to check a drill, use "preflight PLAN --run-mode Drill"',
    );
  return { ...options, runMode: 'Preview', previewOf: runMode };
}

/** Runs the preflight check, and stops before anything is created if the plan would fail. */
async function runPreflightCheck(
  context: CommandContext,
  cluster: ClusterConnection,
  plan: DRPlan,
  params: readonly Parameter[],
  options: RunOptions,
): Promise<void> {
  const runMode = options.runMode === 'Preview' ? options.previewOf : options.runMode;
  const request = {
    plan,
    params,
    mode: options.mode,
    runMode,
    accept: options.accept && [...options.accept],
    temporal: temporalAddress(context),
  };
  const { note, noteStyle } = context.terminal;
  const { problems } = await preflightPlan(cluster, request).then(
    (report) => {
      for (const line of formatPreflightFindings(report, noteStyle)) note(line);
      note(formatPreflightSummary(report));
      return report;
    },
    (error: unknown) => fallBackToPreview(context, cluster, request, { error, print: note }),
  );
  if (problems === 0) return;
  throw new CliError(`plan "${plan.metadata.name}" failed the preflight check; nothing was started`, {
    hints: ['fix the problems above, or run it without --preflight'],
    exitCode: EXIT.invalid,
  });
}

/** Fails early with the error that the bridge would otherwise report in the execution's status. */
function assertPlanCanStart(plan: DRPlan, options: RunOptions, context: CommandContext): void {
  const { metadata, status } = plan;
  const isFenced = drillSpecOf({ plan, runMode: options.runMode }) !== undefined;
  if (options.runMode === 'Drill' && !isFenced)
    throw new CliError(describeUnfencedDrill(metadata.name, findOwningApplication(plan)).message);
  if (options.runMode === 'Preview') return;
  const holder = status?.currentExecution ?? (isFenced ? status?.currentDrill : undefined);
  if (holder !== undefined && options.preempt !== true && buildProposalSpec(options) === undefined) {
    throw new CliError(`plan "${metadata.name}" is busy with execution "${holder.name}"`, {
      hints: [
        `watch it: ${context.formatCommand(`watch ${holder.name}`)}`,
        `or cancel it: ${context.formatCommand(`cancel ${holder.name}`)}`,
        ...(options.runMode === 'Emergency' ? ['or take the plan from it: add --preempt --reason TEXT'] : []),
      ],
    });
  }
  // A status from an older generation does not describe the current spec.
  if (status?.observedGeneration !== metadata.generation) return;
  if (status?.phase === 'Invalid') {
    const ready = status.conditions?.find(({ type }) => type === 'Ready');
    throw new CliError(
      `plan "${metadata.name}" is Invalid${ready === undefined ? '' : `: ${ready.reason}: ${ready.message}`}`,
      {
        hints: [
          `fix the plan, then try again; details: ${context.formatCommand(`describe plan/${metadata.name}`)}`,
        ],
      },
    );
  }
  const modeAllowsExecuted = isFenced || (options.mode !== undefined && options.mode !== 'Install');
  if (needsRerun(plan, options.runMode) && options.rerun !== true && !modeAllowsExecuted) {
    const last = status?.executedBy?.name ?? status?.lastExecutionRef;
    const rerunArgs = [
      'run',
      metadata.name,
      '--rerun',
      ...(options.runMode === undefined ? [] : [`--run-mode ${options.runMode}`]),
      ...(options.preempt === true ? [`--preempt --reason ${quoteShellWord(options.reason ?? '')}`] : []),
      ...(options.param ?? []).map((param) => `-p ${quoteShellWord(param)}`),
      ...(options.accept ?? []).map((entry) => `--accept ${quoteShellWord(entry)}`),
    ];
    throw new CliError(
      `plan "${metadata.name}" has already been executed${last === undefined ? '' : ` ("${last}")`}`,
      {
        hints: [
          ...(plan.spec.reversedBy ?? []).map(
            (back) => `to move back first: ${context.formatCommand(`run ${back}`)}`,
          ),
          ...(last === undefined
            ? []
            : [`revert that run first: ${context.formatCommand(`revert ${last}`)}`]),
          `or run it again without reverting: ${context.formatCommand(rerunArgs.join(' '))}, or with --mode Upgrade or Delete`,
        ],
      },
    );
  }
}

function describeSize({ spec, status }: DRPlan): string {
  const workflows = spec.stages.reduce((sum, stage) => sum + stage.workflows.length, 0);
  return `${countOf(spec.stages.length, 'stage')}, ${countOf(workflows, 'workflow')} (${status?.phase ?? 'not checked yet'})`;
}

/** Lists the warnings to show in the confirmation prompt. */
async function listWarnings(kube: KubeClient, plan: DRPlan): Promise<Warning[]> {
  const warnings: Warning[] = [];
  if (plan.status?.phase === undefined)
    warnings.push(asWarning('PlanNotValidated', 'the bridge has not validated this plan yet'));
  const { namespace = 'default' } = plan.metadata;
  const name = plan.spec.serviceAccountName ?? '';
  const missing = isAccountName(name)
    ? await checkServiceAccountExists(kube, { namespace, name })
    : undefined;
  if (missing !== undefined) warnings.push(asWarning('ReferenceMissing', missing));
  return warnings;
}

/** A cluster may have no admission webhook, and a person should not be asked to confirm a misspelled request. */
async function assertParametersAreKnown(
  kube: KubeClient,
  plan: DRPlan,
  params: readonly Parameter[],
): Promise<void> {
  if (params.length === 0) return;
  const workflows = await fetchWorkflows(kube, plan);
  const definition = readPlanDefinition(
    plan,
    readableWorkflows((namespace, name) =>
      workflows.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name),
    ),
  );
  const unknown = definition === undefined ? [] : checkRunParameters(params, 'spec.params', definition);
  if (unknown.length > 0) throw new CliError(describeProblems(unknown), { exitCode: EXIT.invalid });
}

async function fetchWorkflows(kube: KubeClient, plan: DRPlan): Promise<DRWorkflow[]> {
  const references = listWorkflowReferences({
    namespace: plan.metadata.namespace ?? 'default',
    spec: plan.spec,
  });
  const found = await Promise.all(
    references.map(({ namespace, name }) => kube.get<DRWorkflow>(keyFor('DRWorkflow', namespace, name))),
  );
  return found.filter((workflow) => workflow !== undefined);
}
